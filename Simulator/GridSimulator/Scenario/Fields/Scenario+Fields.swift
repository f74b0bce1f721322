import GridConfiguration
import GridDocument
import GridSimulatedCluster

// The table: what a scenario may say, where it is kept, what is permitted, and what it means. Reading, writing and the
// reference follow from it.

extension Scenario {
    /// Every field of a scenario, in the order of the reference; a field may depend on those above it.
    package static let fields: [Field<Scenario>] = [
        Field("name", \.name, .text, "Name of the scenario, and of its file."),
        Field("description", \.summary, .text, "One sentence, shown by `gridsim list`."),
        Field(
            "seed", \.seed, .optional(.count(in: 0...UInt64(Int.max))),
            "Seed to use when the command gives none."),
        Field(
            "duration", \.duration, .duration(in: .seconds(1) ... .seconds(86_400)),
            "Duration of the workload and the faults."),
        Field(
            "settle", \.settleTime, .duration(in: .zero ... .seconds(86_400)),
            "Minimum time for the cluster to settle afterwards; the run continues until every convergence "
                + "rule can be checked. 0 ends the run with the faults."
        ),
        Field(
            "heal", \.healing, .word,
            "Which nodes are repaired when the faults end: `everybody` (stopped nodes stay down), or a "
                + "`core` chosen by the seed, while the others stay faulty."
        ),
        Field(map: "nodes", \.self, nodes) { map, scenario in
            if scenario.presentNodes.isEmpty { map.report("absent", "all nodes are absent") }
        },
        Field(
            "planes", \.planeCount, .count(in: 1...8), "Data planes (threads) per node."),
        Field(
            "outbox_keys", \.outboxKeyCount, .optional(.count(in: 1...1_000_000)),
            "Changed keys that an outbox holds before it marks whole slots (default: as in production)."
        ),
        Field(
            "outbox_bytes", \.outboxByteCount, .optional(.byteCount(in: 1_000...1 << 30)),
            "Bytes of hints (entries that a node does not own) kept for an owner before further ones are "
                + "refused (default: as in production)."
        ),
        Field(
            "compare_copies", \.comparesCopies, .boolean,
            "Whether anti-entropy runs, as in production; without it, only replication delivers changes."
        ),
        .configuration,
        Field(map: "network", \.network, NetworkConditions.fields) { map, scenario in
            scenario.network.check(map)
        },
        Field(map: "between_zones", \.self, ZoneDelays.fields) { map, scenario in
            scenario.zoneDelays.check(map, zones: scenario.zones)
        },
        Field(map: "workload", \.workload, Workload.fields) { map, scenario in
            scenario.workload.check(map, duration: scenario.duration)
        },
        .timeline,
        Field(
            optionalMap: "random_faults", \.randomFaults, RandomFaults.fields, standard: RandomFaults(),
            "Faults chosen by the seed, in addition to the timeline."),
        Field(map: "expect", \.expectations, Expectations.fields),
        Field(map: "recorded", \.recording, RunRecording.fields),
    ]

    private static let nodes: [Field<Scenario>] = [
        Field(
            "count", \.nodeCount, .count(in: 1...maximumNodeCount),
            "Number of nodes; they are named a to z, then n26 and so on."),
        Field(
            "absent", \.absentNodes, .members,
            "Nodes to omit without changing the random choices for the others; written by `gridsim shrink`."
        ),
        Field(
            "late", \.lateNodes, .members,
            "Nodes that do not start with the others; they join when the timeline restarts them."),
        Field("zones", \.zones, .texts, "Zones, assigned to the nodes round-robin."),
        Field(
            "start_interval", \.startInterval, .duration(in: .zero ... .seconds(60)),
            "Delay between the starts of consecutive nodes."),
        Field(
            "clock_spread", \.clockSpread, .duration(in: .zero ... .seconds(60)),
            "Maximum skew between wall clocks."),
        Field(
            "throughput", \.threadBytesPerSecond, .optional(.byteRate(in: 1_000...1 << 40)),
            "Bytes of messages that each thread sends or receives per second; other messages wait meanwhile. "
                + "Unlike `network.bandwidth` it is not a fault (default: unlimited)."
        ),
        Field(
            "capacity", \.capacity, .optional(.count(in: 100...100_000_000)),
            "CPU capacity of each node, in units of work per second. A client's request, a message that is sent or "
                + "received, and each KiB of these are one unit. Clients wait while a node is busy (default: unlimited)."
        ),
    ]
}

extension NetworkConditions {
    static let fields: [Field<NetworkConditions>] = [
        Field(
            "delay_min", \.minimumDelay, .duration(in: .zero ... .seconds(60)),
            "Minimum one-way delay."),
        Field(
            "delay_mean", \.meanDelay, .duration(in: .zero ... .seconds(60)),
            "Mean one-way delay."),
        Field(
            "delay_distribution", \.delayDistribution, .word,
            "Distribution of the delay above the minimum."),
        Field(
            "loss", \.lossPartsPerMillion, .fraction(),
            "Packet loss rate; lost segments are retransmitted, lost datagrams are not."),
        Field(
            "reordering", \.reorderingPartsPerMillion, .fraction(),
            "Share of segments and datagrams delayed by up to twenty mean delays; later segments wait "
                + "behind a delayed one."
        ),
        Field(
            "corruption", \.corruptionPartsPerMillion, .fraction(),
            "Share of segments and datagrams that arrive with a corrupt byte."),
        Field(
            "bandwidth", \.bytesPerSecond, .optional(.byteRate(in: 1_000...1 << 40)),
            "How many bytes a second pass from one node to another, over all their connections; unlimited unless given."
        ),
        Field(
            "datagrams", \.maximumDatagramByteCount, .optional(.byteCount(in: 100...65_535)),
            "Maximum size of the datagrams that carry membership messages (default: 1100B when "
                + "`network.type` is `quic`, otherwise no datagrams)."
        ),
        Field(
            "duplication", \.duplicationPartsPerMillion, .fraction(),
            "Share of datagrams that arrive twice."),
    ]

    /// Reads how the network behaves; what is not said stays as it is.
    mutating func read(_ map: DocumentMapReader) {
        Self.fields.read(map, into: &self)
        check(map)
    }

    /// Reports what does not go together.
    func check(_ map: DocumentMapReader) {
        guard meanDelay < minimumDelay else { return }
        map.report("delay_mean", "the mean is below delay_min, \(ScalarSpelling.duration(minimumDelay))")
    }
}

extension RandomFaults {
    static let fields: [Field<RandomFaults>] = [
        Field(
            "every", \.interval, .duration(in: .milliseconds(100) ... .seconds(3_600)),
            "Average interval between faults."),
        Field(
            "until", \.end, .optional(.duration(in: .zero ... .seconds(86_400))),
            "When the faults end (default: at the end of `duration`)."),
        Field("kinds", \.kinds, .words(), "Kinds of fault to choose from."),
        Field(
            "maximum_clock_step", \.maximumClockStep, .duration(in: .zero ... .seconds(3_600)),
            "Maximum step of a wall clock."),
        Field(
            "suspend_percent", \.suspendPercentage, .percentage,
            "Percentage of the pauses that are a `suspend` or `suspend_vm` instead."),
    ]
}

extension Field<Scenario> {
    /// The settings of `gridcached`.
    fileprivate static let configuration = Field(
        custom: "config", expectation: "the settings of a gridcached file",
        "Node settings, in the format of a `gridcached` configuration file."
    ) { map, scenario in
        scenario.readConfiguration(map)
    } write: { scenario, standard in
        let document = scenario.configuration.document(
            comparedWith: standard?.configuration ?? .simulated)
        return document == .map([]) ? nil : document
    }

    /// What goes wrong, and when.
    fileprivate static let timeline = Field(
        custom: "timeline", expectation: "a list of maps",
        "Scheduled faults: each element has the key `at` and one of the faults below."
    ) { map, scenario in
        scenario.readTimeline(map)
    } write: { scenario, _ in
        guard !scenario.timeline.isEmpty else { return nil }
        return .list(
            scenario.timeline.map { $0.fault.document(at: $0.at) })
    }
}
