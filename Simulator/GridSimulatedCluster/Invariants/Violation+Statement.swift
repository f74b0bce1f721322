extension Violation.Rule {
    /// The rule as reports print it.
    ///
    /// The raw value identifies the rule in replay files, traces, JUnit reports and `TestClusterError`, so it
    /// never changes; this wording may.
    package var statement: String {
        switch self {
        case .clock: "a node's timestamps only increase and stay near its wall clock"
        case .provenance: "an entry keeps its version on every replica"
        case .survival: "an acknowledged write survives while a node that held it survives"
        case .comeback: "a value that all owners replaced or deleted is not resurrected"
        case .recency: "in a stable cluster, overlapping quorums see acknowledged writes"
        case .copies: "an acknowledged write is held by as many owners as its write concern requires"
        case .staleness: "a bounded-staleness read misses no write older than its bound"
        case .token: "a read with a minimum version returns nothing older"
        case .majority: "a node that stayed with the majority discards no entries"
        case .miss: "an unreachable owner never causes a miss"
        case .unknownAnswer: "every reply belongs to exactly one operation"
        case .falseDeath: "no reachable member is declared dead"
        case .agreement: "all members converge on the same view and placement"
        case .convergence: "all owners of a key converge on the same version"
        case .digest: "all owners of a slot converge on the same digest"
        case .repair: "identical replicas cause no repairs"
        case .leftover: "a former owner eventually drops the key"
        case .availability: "once the cluster has settled, every node answers correctly"
        case .forgotten: "an outbox loses no change that an owner lacks"
        case .flood: "no message causes a message storm"
        case .stability: "connections stay open while the network is healthy"
        case .expectation: "the scenario's expectations"
        case .endlessRun: "the simulation becomes idle"
        case .existence: "a key that any owner can serve is visible to conditional changes and listings"
        case .standIn: "one unresponsive owner does not fail a write that another owner can take"
        case .value, .expiry, .monotony, .deadline, .incarnation, .drained, .bounded, .order, .conditional,
            .ownWrites, .olderValue, .presence, .content, .flush, .primaryRead, .service, .singleFlight,
            .overtakenLoad, .changes, .collectionOrder, .collectionMerge, .collectionTraffic,
            .collectionChanges, .removalRecords, .transfers, .locks, .nearCopy, .notice, .messages, .recovery:
            rawValue
        }
    }
}
