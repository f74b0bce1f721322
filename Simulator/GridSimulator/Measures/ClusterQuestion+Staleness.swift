import GridDeterminism
import GridNode
import GridReplication
import GridSimulatedCluster
import GridVersioning

/// How often a read from one owner misses a write that was acknowledged before.
extension ClusterQuestion {
    /// How long after the acknowledgement the reads began, in milliseconds.
    private static let ages: [Range<UInt64>] = [0..<2, 2..<5, 5..<10, 10..<20, 20..<40]

    static let staleness = ClusterQuestion(
        name: "staleness",
        title: "stale single-owner reads, compared with a model that has the same delays"
    ) { seed in
        let scenario = quietCluster
        let world = World(scenario, seed: seed)
        let report = world.run()
        precondition(report.hasPassed, "\(report.violations[0].details)")
        let found = missedWrites(in: world.history.operations)
        let expected = ExpectedStaleness(scenario, seed: seed)
        return ages.enumerated().map { index, age in
            let (missed, count) = found[index]
            let share = count == 0 ? 0 : missed * 1_000 / count
            let calculated = expected.share(after: age)
            return Finding(
                about: "\(age.lowerBound) to \(age.upperBound) ms after the acknowledgement",
                figure: "\(percent(share)) of \(count) reads",
                target: "\(percent(calculated)) ± 10 points",
                isReached: count >= 100 && share.distance(to: calculated).magnitude <= 100)
        }
    }

    private static func percent(_ thousandths: Int) -> String {
        "\(fixedPoint(UInt64(thousandths), decimals: 1)) %"
    }

    /// Nothing breaks, and few requests are under way at once, so that writes and messages do not overtake each other.
    private static var quietCluster: Scenario {
        var scenario = Scenario(name: "staleness")
        scenario.nodeCount = 5
        scenario.planeCount = 1
        scenario.duration = .seconds(600)
        scenario.settleTime = .seconds(20)
        scenario.network.minimumDelay = .milliseconds(1)
        scenario.network.meanDelay = .milliseconds(5)
        scenario.workload.clientCount = 20
        scenario.workload.operationsPerSecond = 300
        scenario.workload.keyCount = 50
        scenario.workload.keyChoice.distribution = .uniform
        scenario.workload.writePercentage = 10
        scenario.workload.deletePercentage = 0
        scenario.workload.conditionalPercentage = 0
        scenario.workload.expiringPercentage = 0
        scenario.workload.embeddedPercentage = 0
        scenario.workload.writeConcern = .one
        scenario.workload.readLevel = .one
        return scenario
    }

    /// For each range of ``ages`` how many reads there were, and how many of them answered with less than the latest write that
    /// had been acknowledged.
    private static func missedWrites(in operations: [OperationRecord]) -> [(missed: Int, count: Int)] {
        var counts = Array(repeating: (missed: 0, count: 0), count: ages.count)
        var latest: [Int: (version: Version, at: Instant)] = [:]
        for moment in KnownMoment.all(in: operations) {
            switch moment.event {
            case .acknowledged(let version):
                if let known = latest[moment.key], known.version > version { continue }
                latest[moment.key] = (version, moment.instant)
            case .read(let version):
                guard let write = latest[moment.key] else { continue }
                let age = moment.instant.elapsed(since: write.at).wholeMilliseconds
                guard let index = ages.firstIndex(where: { $0.contains(age) }) else { continue }
                counts[index].count += 1
                if version.map({ $0 < write.version }) ?? true { counts[index].missed += 1 }
            }
        }
        return counts
    }
}

/// When a write became known as done, or a read began.
private struct KnownMoment {
    enum Event {
        case acknowledged(Version)
        /// What the read answered with in the end; `nil` for nothing.
        case read(Version?)
    }

    let instant: Instant
    let key: Int
    let event: Event

    /// All of them, in the order of time.
    static func all(in operations: [OperationRecord]) -> [KnownMoment] {
        operations.compactMap { operation -> KnownMoment? in
            switch operation.answer {
            case .updated(let result):
                guard let version = result.version, let instant = operation.answeredAt else { return nil }
                return KnownMoment(instant: instant, key: operation.key, event: .acknowledged(version))
            case .found(let entry):
                return KnownMoment(
                    instant: operation.begunAt, key: operation.key, event: .read(entry.version))
            case .missing:
                return KnownMoment(instant: operation.begunAt, key: operation.key, event: .read(nil))
            case .decided, .failed, nil:
                return nil
            }
        }.sorted { $0.instant < $1.instant }
    }
}

/// How many reads miss a write according to the delays alone.
///
/// The primary acknowledges the write, and sends it to the other owners after the batch window. Only they can miss it: a reader that
/// is no owner asks the primary, and the writer gets its copy with the acknowledgement. Nothing else is known of the cluster here.
///
/// Source: Bailis, Venkataraman, Franklin, Hellerstein, Stoica, "Probabilistically Bounded Staleness for Practical Partial
/// Quorums" (VLDB 2012), section 5.1, for the method.
private struct ExpectedStaleness {
    private static let trialCount = 100_000

    private let network: NetworkConditions
    private let batchWindow: Duration
    private let memberCount: Int
    private let ownerCount: Int
    private let random: KeyedRandom

    init(_ scenario: Scenario, seed: UInt64) {
        network = scenario.network
        batchWindow = scenario.dataPlane.batchWindow
        memberCount = scenario.nodeCount
        ownerCount = scenario.replicaCount
        random = KeyedRandom(seed: seed)
    }

    /// Which part of the reads misses the write that begin that many milliseconds after its acknowledgement, in thousandths.
    func share(after age: Range<UInt64>) -> Int {
        var chance = random.stream(.staleness, age.lowerBound)
        let ages = Duration.milliseconds(Int64(age.lowerBound)) ... .milliseconds(Int64(age.upperBound))
        let missedCount = (0..<Self.trialCount).count { _ in
            missesWrite(after: chance.duration(in: ages), &chance)
        }
        return missedCount * 1_000 / Self.trialCount
    }

    /// The owners are the first members, and time counts from when the primary stores the write.
    private func missesWrite(after age: Duration, _ chance: inout RandomStream) -> Bool {
        let (writer, reader) = (chance.next(below: memberCount), chance.next(below: memberCount))
        guard 1..<ownerCount ~= reader, reader != writer else { return false }
        let acknowledgement = writer == 0 ? .zero : network.delay(&chance)
        return batchWindow + network.delay(&chance) > acknowledgement + age
    }
}
