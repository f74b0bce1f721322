import GridDocument

/// What is measured in every run, and may be expected of it.
package enum Measure: String, Hashable, Sendable, CaseIterable {
    case hitRatio = "hit_ratio"
    case databaseLoad = "database_load"
    case faultHitRatio = "fault_hit_ratio"
    case faultDatabaseLoad = "fault_database_load"
    case readAvailability = "read_availability"
    case writeAvailability = "write_availability"
    case medianLag = "lag_p50"
    case highLag = "lag_p99"
    case greatestLag = "lag_max"
    case lostKeys = "lost_keys"
    case deaths
    case falseDeaths = "false_deaths"
    case verdicts
    case convergence
    case repairs
    case movedSlots = "moved_slots"
    case warmUp = "warm_up"
    case warmUpAvailability = "warm_up_availability"
    case crossZoneBytes = "cross_zone_bytes"
    case crossZoneReads = "cross_zone_reads"
    case crossZoneWrites = "cross_zone_writes"

    /// What a measured number means.
    package enum Unit: Hashable, Sendable {
        /// Parts per million.
        case share
        /// Nanoseconds.
        case duration
        case count
        case bytes
    }

    package var unit: Unit {
        switch self {
        case .hitRatio, .databaseLoad, .faultHitRatio, .faultDatabaseLoad, .readAvailability,
            .writeAvailability, .warmUpAvailability, .crossZoneReads, .crossZoneWrites:
            .share
        case .medianLag, .highLag, .greatestLag, .convergence, .warmUp: .duration
        case .lostKeys, .deaths, .falseDeaths, .verdicts, .repairs, .movedSlots: .count
        case .crossZoneBytes: .bytes
        }
    }

    var needsZones: Bool { [.crossZoneBytes, .crossZoneReads, .crossZoneWrites].contains(self) }

    /// A sentence for people.
    package var documentation: String {
        switch self {
        case .hitRatio:
            "Share of reads that found a value, among answered reads after the warm-up of keys written before."
        case .databaseLoad:
            "Share of reads after the warm-up that missed or failed, so that the application would query its database."
        case .faultHitRatio: "Hit ratio from the first fault until the end of the last."
        case .faultDatabaseLoad: "Database load in the same period."
        case .readAvailability:
            "Share of reads after the warm-up that succeeded; requests lost with an exiting process do not count."
        case .writeAvailability: "Share of writes that succeeded, counted the same way."
        case .medianLag:
            "Median time from a write's acknowledgement until every live owner holds it, over sampled writes."
        case .highLag: "The p99 of that time."
        case .greatestLag: "The maximum of that time."
        case .lostKeys:
            "Keys whose last acknowledged write no live node holds, although they were neither deleted nor "
                + "expired; evicted keys count."
        case .deaths: "Processes declared dead."
        case .falseDeaths: "Processes declared dead while running, partitioned or not."
        case .verdicts:
            "Death declarations seen by the median node; a member counts again each time it has returned."
        case .convergence: "Time from the last fault until all nodes and replicas agreed."
        case .repairs:
            "Missing or outdated entries found by anti-entropy; handoffs to new owners do not count."
        case .movedSlots:
            "Total slots newly acquired by members, including those at startup."
        case .warmUp:
            "Time until all starting nodes have joined and synced their slots; the first fault ends it, too."
        case .warmUpAvailability: "Share of the requests begun during the warm-up that succeeded."
        case .crossZoneBytes:
            "Bytes sent from one zone to another in the whole run, without packet headers and retransmissions."
        case .crossZoneReads:
            "Share of the reads on a healthy cluster that took at least a round trip to the nearest other "
                + "zone; needs `between_zones`."
        case .crossZoneWrites: "The same share of writes."
        }
    }

    /// A measured number with its unit, rounded down to what people want to know.
    package func text(of value: Int) -> String {
        switch unit {
        case .share: ScalarSpelling.fraction(partsPerMillion: value / 100 * 10_000) + "%"
        case .duration where value >= 1_000_000_000:
            ScalarSpelling.fraction(partsPerMillion: value / 1_000_000 * 1_000) + "s"
        case .duration: ScalarSpelling.fraction(partsPerMillion: value / 1_000 * 1_000) + "ms"
        case .count: "\(value)"
        case .bytes where value >= 1 << 20:
            ScalarSpelling.fraction(partsPerMillion: ((value * 100) >> 20) * 10_000) + "MiB"
        case .bytes: value >= 1 << 10 ? "\(value >> 10)KiB" : "\(value)B"
        }
    }
}
