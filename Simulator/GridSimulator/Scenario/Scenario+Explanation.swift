import GridConfiguration
import GridDocument
import GridSimulatedCluster

extension Scenario {
    /// What will happen, in plain words.
    package var explanation: String {
        ([heading] + paragraphs.map { "\($0.title)\n" + $0.lines.map { "  \($0)" }.joined(separator: "\n") })
            .joined(separator: "\n\n") + "\n"
    }

    private var heading: String { summary.isEmpty ? name : "\(name): \(summary)" }

    private var paragraphs: [(title: String, lines: [String])] {
        [
            ("Cluster", clusterLines),
            ("Network", ["Links have \(network.account)."] + zoneDelays.accountLines),
            ("Clients", workload.accountLines(until: workload.end ?? duration)),
            ("Sequences", workload.sequences?.accountLines ?? []),
            ("Loaders", workload.loaders?.accountLines ?? []),
            ("Collections", workload.collections?.accountLines ?? []),
            ("Timeline", timelineLines),
            ("Expectations", expectations.sentences),
        ].filter { !$0.1.isEmpty }
    }

    private var clusterLines: [String] {
        let names =
            nodeCount == 1
            ? "a" : "\(ClusterLayout.memberName(0)) to \(ClusterLayout.memberName(nodeCount - 1))"
        var lines = [
            "\(nodeCount) nodes, \(names), that start \(startInterval.spelling) apart; each has \(planeCount) data planes.",
            "Their wall clocks are up to \(clockSpread.spelling) apart.",
        ]
        if let rate = threadBytesPerSecond {
            lines.append("Each thread sends or receives \(ScalarSpelling.byteCount(rate))/s at most.")
        }
        if let capacity { lines.append("Each node does \(capacity) units of work per second at most.") }
        if !lateNodes.isEmpty {
            lines.append(
                "Only the timeline starts \(lateNodes.map(ClusterLayout.memberName).joined(separator: ", "))."
            )
        }
        if !zones.isEmpty {
            lines.append("They are assigned round-robin to the zones \(zones.joined(separator: ", ")).")
        }
        let differences = configuration.differences(from: .simulated)
        lines +=
            differences.isEmpty
            ? ["They use the default settings."] : ["They use the default settings, except:"]
        lines += differences.map { "  \($0)" }
        if !comparesCopies { lines.append("Anti-entropy is off.") }
        if let outboxKeyCount {
            lines.append(
                "Each outbox holds \(outboxKeyCount) changed keys before it marks whole slots.")
        }
        return lines
    }

    private var timelineLines: [String] {
        var lines = timeline.map { "at \($0.at.spelling): \($0.fault.account)" }
        if let randomFaults {
            let kinds = randomFaults.kinds.map(\.rawValue).joined(separator: ", ")
            let end = randomFaults.end.map { " until \($0.spelling)" } ?? ""
            lines.append(
                "about every \(randomFaults.interval.spelling)\(end), chosen by the seed: \(kinds.isEmpty ? "nothing" : kinds)"
            )
        }
        if lines.isEmpty { lines.append("no faults") }
        let end = "at \(duration.spelling): the clients stop"
        guard settleTime > .zero else { return lines + ["\(end), and so does the run"] }
        lines.append("\(end); \(healing.account)")
        lines.append("until \((duration + settleTime).spelling), or longer: the cluster settles")
        return lines
    }
}

extension Scenario.Healing {
    fileprivate var account: String {
        switch self {
        case .everybody: "the network and the clocks are repaired; stopped nodes stay down"
        case .core:
            "a subset of the nodes, chosen by the seed, is repaired; the others stay faulty"
        }
    }
}

extension Fault {
    /// The fault in words, with the conditions that a network changes to.
    package var account: String {
        guard case .network(let conditions) = self else { return summary }
        return "\(summary) to \(conditions.account)"
    }
}

extension NetworkConditions {
    /// The conditions, as they follow the words "bytes take".
    var account: String {
        var parts = ["a delay of at least \(minimumDelay.spelling) and \(meanDelay.spelling) on average"]
        if lossPartsPerMillion > 0 { parts.append("\(lossPartsPerMillion.percent) packet loss") }
        if reorderingPartsPerMillion > 0 {
            parts.append("\(reorderingPartsPerMillion.percent) reordering")
        }
        if corruptionPartsPerMillion > 0 {
            parts.append("\(corruptionPartsPerMillion.percent) corruption")
        }
        if let bytesPerSecond {
            parts.append("a bandwidth of \(ScalarSpelling.byteCount(bytesPerSecond))/s")
        }
        if let maximumDatagramByteCount {
            let size = ScalarSpelling.byteCount(maximumDatagramByteCount)
            parts.append("gossip in datagrams of up to \(size)")
            if duplicationPartsPerMillion > 0 {
                parts.append("\(duplicationPartsPerMillion.percent) datagram duplication")
            }
        }
        return parts.joined(separator: "; ")
    }
}

extension Workload {
    /// What clients do, in sentences.
    fileprivate func accountLines(until end: Duration) -> [String] {
        guard clientCount > 0 else { return ["None."] }
        if let trace {
            return ["\(clientCount) clients make the \(trace.requests.count) requests of \(trace.path)."]
                + trace.notes
        }
        var lines = [
            "\(clientCount) clients make \(operationsPerSecond) requests per second in total, "
                + "from \(beginning.spelling) to \(end.spelling)."
        ]
        lines += rateChanges.map {
            "From \($0.at.spelling) on, they make \($0.operationsPerSecond) per second."
        }
        if fillTime > .zero {
            lines.append("First they write each of the keys once, within \(fillTime.spelling).")
        }
        lines.append(mixAccount)
        lines.append(keyChoice.account(of: keyCount))
        if let bursts {
            lines.append(
                "At the end of every \(bursts.interval.spelling), for \(bursts.length.spelling), "
                    + "\(bursts.sharePartsPerMillion.percent) of them go to \(bursts.keyCount) hot keys.")
        }
        if isCacheAside { lines.append("After a miss, a client writes the key (cache-aside).") }
        let sizes = valueSizes.choices.map { choice in
            let size = choice.byteCounts.spelling(ScalarSpelling.byteCount)
            return valueSizes.choices.count == 1 ? size : "\(choice.percentage)% \(size)"
        }
        lines.append("Values have \(sizes.joined(separator: ", ")).")
        if expiringPercentage > 0 {
            lines.append(
                "\(expiringPercentage)% of the writes expire after \(timeToLive.spelling(ScalarSpelling.duration))."
            )
        }
        return lines
    }

    private var mixAccount: String {
        let changes = [
            (writePercentage, "writes"), (deletePercentage, "deletes"),
            (conditionalPercentage, "conditional changes"),
        ]
        let reads = 100 - changes.reduce(0) { $0 + $1.0 }
        let parts = ([(reads, "reads")] + changes).filter { $0.0 > 0 }.map { "\($0.0)% \($0.1)" }
        return parts.joined(separator: ", ")
            + "; \(embeddedPercentage)% are made in-process, through the library."
    }
}

extension Sequences {
    fileprivate var accountLines: [String] {
        [
            "\(clientCount) clients change one of \(keyCount) keys through several nodes in a row, "
                + "each about every \(pause.spelling).",
            localPercentage > 0
                ? "\(localPercentage)% of their requests are local writes that they read back." : nil,
            pipelineClientCount > 0
                ? "\(pipelineClientCount) further clients send pipelines on one key." : nil,
            flushInterval.map { "They flush about every \($0.spelling)." },
            listingInterval.map { "They list all keys about every \($0.spelling)." },
        ].compactMap(\.self)
    }
}

extension KeyChoice {
    fileprivate func account(of count: Int) -> String {
        switch distribution {
        case .uniform: "Requests are uniform over \(count) keys."
        case .hotspot:
            "\(hotSharePartsPerMillion.percent) of the requests go to the first \(hotPartsPerMillion.percent) "
                + "of \(count) keys, the others to all."
        case .zipf: "Requests follow a Zipf distribution over \(count) keys, with exponent \(skewText)."
        case .latest:
            "Of \(count) keys, the most recently written are read most (Zipf, exponent \(skewText))."
        }
    }

    private var skewText: String { ScalarSpelling.fraction(partsPerMillion: skewPartsPerMillion) }
}

extension Duration {
    fileprivate var spelling: String { ScalarSpelling.duration(self) }
}

extension Int {
    /// Parts per million as a percentage.
    fileprivate var percent: String { ScalarSpelling.fraction(partsPerMillion: self * 100) + "%" }
}
