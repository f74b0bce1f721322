import GridDocument
import GridReplication

extension Workload {
    static let valueByteCounts = 1...1 << 20
    static let timesToLive: ClosedRange<Duration> = .milliseconds(1) ... .seconds(86_400)

    static let fields: [Field<Workload>] = [
        Field(
            "clients", \.clientCount, .count(in: 0...100_000),
            "Number of clients, assigned to the nodes round-robin."),
        Field(
            "operations_per_second", \.operationsPerSecond, .count(in: 1...1_000_000),
            "Total request rate of all clients."),
        Field(
            "schedule", \.rateChanges, .rateChanges,
            "Changes of the total request rate over time."),
        Field(
            "from", \.beginning, .duration(in: .zero ... .seconds(86_400)),
            "When the clients start."),
        Field(
            "until", \.end, .optional(.duration(in: .zero ... .seconds(86_400))),
            "When the clients stop (default: at the end of `duration`)."),
        Field(
            "fill", \.fillTime, .duration(in: .zero ... .seconds(86_400)),
            "Time in which the clients first write every key once; 0 skips this."),
        Field(map: "keys", \.self, keys),
        Field(
            optionalMap: "bursts", \.bursts, KeyBursts.fields, standard: KeyBursts(),
            "Periods in which many requests go to a few keys."),
        Field(
            "write_percent", \.writePercentage, .percentage,
            "Percentage of requests that are writes; requests of no other kind are reads."),
        Field(
            "delete_percent", \.deletePercentage, .percentage, "Percentage of requests that are deletes."
        ),
        Field(
            "conditional_percent", \.conditionalPercentage, .percentage,
            "Percentage of requests that are conditional on the key's presence or absence."),
        Field(
            "cache_aside", \.isCacheAside, .boolean,
            "Whether a client writes a key after a miss, as an application with a database behind "
                + "the cache does."
        ),
        Field("value_size", \.valueSizes, .valueSizes, "Size of the values."),
        Field(
            "expiring_percent", \.expiringPercentage, .percentage,
            "Percentage of writes with their own TTL; the others use the setting `ttl`."),
        Field("ttl", \.timeToLive, .timeToLive, "TTL of those writes."),
        Field(
            "write_concern", \.writeConcern,
            .choice(["any": nil, "local": .local, "one": .one, "quorum": .quorum, "all": .all]),
            "How many owners must hold a write; `any` chooses at random. The node setting of that name "
                + "takes precedence if given."
        ),
        Field(
            "read_level", \.readLevel, .choice(["any": nil, "one": .one, "quorum": .quorum, "all": .all]),
            "How many owners must answer a read; `any` chooses at random. The node setting of that name "
                + "takes precedence if given."
        ),
        Field(
            "bounded_percent", \.boundedPercentage, .percentage,
            "Percentage of reads with a staleness bound of a few seconds."),
        Field(
            "token_percent", \.tokenPercentage, .percentage,
            "Percentage of the other reads that require at least the latest acknowledged version "
                + "of their key."
        ),
        Field(
            "embedded_percent", \.embeddedPercentage, .percentage,
            "Percentage of requests made in-process, as through the library."
        ),
        Field(
            "failover", \.failsOver, .boolean,
            "Whether the clients of a stopped node fail over to the next one, as behind a load balancer; "
                + "otherwise they send nothing meanwhile."
        ),
        Field(
            optionalMap: "sequences", \.sequences, Sequences.fields, standard: Sequences(),
            "Further clients that make several requests about one key back to back through different nodes: counters, appends, conditional changes, expiry changes and transactions."
        ),
        Field(
            optionalMap: "loaders", \.loaders, Loaders.fields, standard: Loaders(),
            "Further clients that load values under leases, delete them, invalidate their tags and watch their changes."
        ),
        Field(
            optionalMap: "collections", \.collections, CollectionWorkload.fields,
            standard: CollectionWorkload(),
            "Further clients that use hashes, sets, sorted sets and lists, and transfer between keys of different primaries."
        ),
        Field(
            "trace", \.trace, .trace,
            "File of recorded requests to replay instead; the path is relative to the working directory."),
        Field(
            "only", \.selection, .selection,
            "Requests to keep, as zero-based positions per client; all others are skipped."),
    ]

    private static let keys: [Field<Workload>] = [
        Field("count", \.keyCount, .count(in: 1...1_000_000), "Number of distinct keys."),
        Field(
            "distribution", \.keyChoice.distribution, .word,
            "Key popularity: uniform, a hot spot, Zipf (the n-th key in proportion to 1 / n^skew), or "
                + "latest written."
        ),
        Field(
            "skew", \.keyChoice.skewPartsPerMillion, .fraction(upTo: 3_000_000),
            "The exponent of `zipf` and `latest`."),
        Field(
            "hot_part", \.keyChoice.hotPartsPerMillion, .fraction(),
            "Share of the keys that are hot with `hotspot`."),
        Field(
            "hot_share", \.keyChoice.hotSharePartsPerMillion, .fraction(),
            "Share of requests that go to the hot keys; the others go to all keys."),
    ]

    /// Reports what does not go together.
    func check(_ map: DocumentMapReader, duration: Duration) {
        let sum = writePercentage + deletePercentage + conditionalPercentage
        if sum > 100 { map.report("write_percent", "the percentages of changes add up to \(sum)") }
        if let bursts, bursts.length > bursts.interval {
            map.report("bursts", "a burst is longer than the interval between bursts")
        }
        if let bursts, bursts.keyCount > keyCount {
            map.report("bursts", "a burst has more keys than the workload's \(keyCount)")
        }
        if let end, end > duration {
            map.report("until", "the scenario ends earlier, at \(ScalarSpelling.duration(duration))")
        } else if beginning >= end ?? duration {
            map.report("from", "the clients stop earlier, at \(ScalarSpelling.duration(end ?? duration))")
        }
        if rateChanges.map(\.at) != rateChanges.map(\.at).sorted() {
            map.report("schedule", "the changes must be in time order")
        }
    }
}

extension KeyBursts {
    fileprivate static let fields: [Field<KeyBursts>] = [
        Field(
            "every", \.interval, .duration(in: .milliseconds(10) ... .seconds(86_400)),
            "Interval between bursts; each burst comes at the end of its interval."),
        Field(
            "for", \.length, .duration(in: .milliseconds(1) ... .seconds(86_400)), "Duration of a burst."),
        Field(
            "share", \.sharePartsPerMillion, .fraction(), "Share of requests that go to the hot keys."),
        Field(
            "keys", \.keyCount, .count(in: 1...1_000_000),
            "Number of hot keys; each burst has different ones."),
    ]
}

// MARK: Kinds

extension FieldKind where Value == ClosedRange<Duration> {
    /// `10s`, or `5s to 60s`.
    static var timeToLive: FieldKind {
        FieldKind(.span(.duration(in: Workload.timesToLive))) { range in
            .text(range.spelling(ScalarSpelling.duration))
        }
    }
}

extension FieldKind where Value == ValueSizes {
    /// `100B`, `16B to 1KiB`, or several of these with their shares.
    static var valueSizes: FieldKind {
        FieldKind(
            expectation:
                "a size or a span such as '16B to 1KiB', or a list such as [90% of 100B, 10% of 4KiB to 64KiB]"
        ) { map, key in
            guard let node = map.node(key) else { return nil }
            guard case .list = node.content else {
                let sizes = ScalarKind.span(.byteCount(in: Workload.valueByteCounts))
                return map.value(key, as: sizes).map { ValueSizes($0) }
            }
            guard let choices = map.values(key, of: .sizeChoice) else { return nil }
            let sum = choices.reduce(0) { $0 + $1.percentage }
            guard sum == 100 else {
                map.report(key, "the shares add up to \(sum)%, not to 100%")
                return nil
            }
            return ValueSizes(choices)
        } write: { sizes in
            let texts = sizes.choices.map { $0.byteCounts.spelling(ScalarSpelling.byteCount) }
            guard sizes.choices.count > 1 else { return .text(texts[0]) }
            return .list(zip(sizes.choices, texts).map { .text("\($0.percentage)% of \($1)") })
        }
    }
}

extension FieldKind where Value == [RateChange] {
    /// Sentences such as `50 from 10s`.
    static var rateChanges: FieldKind {
        FieldKind(listOf: .rateChange) { change in
            .text("\(change.operationsPerSecond) from \(ScalarSpelling.duration(change.at))")
        }
    }
}

extension FieldKind where Value == RequestTrace? {
    /// The path of a file.
    static var trace: FieldKind {
        FieldKind(
            expectation: "the path of a file",
            read: { map, key in map.text(key).map { RequestTrace(path: $0) } },
            write: { $0.map { .text($0.path) } })
    }
}

extension FieldKind where Value == RequestSelection? {
    /// Spans such as `0:3-5`.
    static var selection: FieldKind {
        .optional(
            FieldKind<RequestSelection>(
                expectation: "a list, each item \(ScalarKind.requestSpan.expected)",
                read: { map, key in map.values(key, of: .requestSpan).map { RequestSelection($0) } },
                write: { .list($0.spans.map { .text($0.spelling) }) }))
    }
}

extension RequestSelection.Span {
    fileprivate var spelling: String {
        let (first, last) = (numbers.lowerBound, numbers.upperBound)
        return first == last ? "\(client):\(first)" : "\(client):\(first)-\(last)"
    }
}
