package import GridSimulatedCluster

/// How many cases each rule has checked, and how many it has excused.
///
/// A rule that is never violated may be one that never applies. These counts tell the two apart.
package struct RuleCoverage: Hashable, Sendable {
    package struct Count: Hashable, Sendable {
        package var checked = 0
        package var excused = 0

        fileprivate mutating func add(_ other: Count) {
            checked += other.checked
            excused += other.excused
        }
    }

    /// The rules about misses and resurrection, which must excuse less than ``excuseLimitInPercent`` while healthy.
    package static let strictRules: [Violation.Rule] = [.miss, .presence, .comeback, .olderValue]
    package static let excuseLimitInPercent = 5
    /// From how many random runs on the counts are judged: fewer may lack a kind of scenario.
    package static let leastRunCount = 50

    private var healthy: [Violation.Rule: Count] = [:]
    private var faulty: [Violation.Rule: Count] = [:]

    package init() {}

    /// The cases outside fault windows, or those inside.
    package subscript(rule: Violation.Rule, isHealthy isHealthy: Bool) -> Count {
        get { (isHealthy ? healthy : faulty)[rule] ?? Count() }
        set { if isHealthy { healthy[rule] = newValue } else { faulty[rule] = newValue } }
    }

    /// All cases of a rule.
    package subscript(rule: Violation.Rule) -> Count {
        var count = self[rule, isHealthy: true]
        count.add(self[rule, isHealthy: false])
        return count
    }

    package mutating func add(_ other: RuleCoverage) {
        for rule in Violation.Rule.allCases {
            for isHealthy in [true, false] {
                self[rule, isHealthy: isHealthy].add(other[rule, isHealthy: isHealthy])
            }
        }
    }

    /// What is wrong with the counts of `runCount` random runs, a sentence each.
    package func shortcomings(ofRunCount runCount: Int) -> [String] {
        guard runCount >= Self.leastRunCount else { return [] }
        let sparse = Violation.Rule.allCases.compactMap { rule -> String? in
            let (checked, minimum) = (self[rule].checked, rule.leastCasesPerRun * runCount)
            return checked < minimum ? "\(rule) checked \(checked) cases, fewer than \(minimum)" : nil
        }
        let lenient = Self.strictRules.compactMap { rule -> String? in
            let count = self[rule, isHealthy: true]
            let total = count.checked + count.excused
            guard count.excused * 100 >= total * Self.excuseLimitInPercent else { return nil }
            return "\(rule) excused \(count.excused) of \(total) cases outside fault windows, "
                + "not less than \(Self.excuseLimitInPercent)%"
        }
        return sparse + lenient
    }

    /// All rules together in a line.
    package var summary: String {
        let counts = Violation.Rule.allCases.map { self[$0] }
        let (checked, excused) = (counts.reduce(0) { $0 + $1.checked }, counts.reduce(0) { $0 + $1.excused })
        return "\(counts.count { $0.checked > 0 }) rules checked \(checked) cases and excused \(excused)"
    }

    /// A table with a row for each rule that had a case.
    package var table: String {
        let rows = Violation.Rule.allCases.filter { self[$0] != Count() }.map { rule in
            let (healthy, faulty) = (self[rule, isHealthy: true], self[rule, isHealthy: false])
            return ["  \(rule)"]
                + [healthy.checked, healthy.excused, faulty.checked, faulty.excused].map { "\($0)" }
        }
        return OperationTable.aligned(
            [["rules", "healthy: checked", "excused", "faults: checked", "excused"]] + rows)
    }
}

extension Violation.Rule {
    /// How many cases the rule must check in a random run, on average: about a tenth of what it does.
    fileprivate var leastCasesPerRun: Int {
        switch self {
        case .order, .conditional, .ownWrites, .existence, .olderValue, .content, .presence, .service, .miss,
            .comeback, .value, .expiry, .deadline, .clock, .monotony, .flood, .bounded:
            100
        case .provenance, .survival, .recency, .copies, .convergence: 10
        case .flush, .primaryRead, .standIn, .staleness, .token, .falseDeath, .incarnation, .leftover,
            .repair:
            1
        // These have one case in a run at most, or only count when they are violated.
        case .majority, .unknownAnswer, .agreement, .digest, .availability, .drained, .forgotten, .stability,
            .expectation, .endlessRun:
            0
        // Only scenarios with a near cache have these.
        case .nearCopy: 0
        // Only scenarios with a capacity have these.
        case .recovery: 0
        // Only scenarios with loaders have these.
        case .singleFlight, .overtakenLoad, .changes, .notice, .messages: 0
        // Only scenarios with collections have these.
        case .collectionOrder, .collectionMerge, .collectionTraffic, .collectionChanges, .removalRecords,
            .transfers, .locks:
            0
        }
    }
}
