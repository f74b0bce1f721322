import GridConfiguration
import GridDeterminism
import GridSimulatedCluster

/// A random scenario whose clients use collections and make transfers, in the cluster of a ``HealthyScenario``.
///
/// Half of them get random faults after a few healthy seconds. Two in three of those with enough memory have large
/// collections or churn.
package enum CollectionsScenario {
    /// The name by which a person asks for such a scenario.
    package static let name = "collections"

    /// The one that `seed` chooses; see ``Scenario/random(seed:hasLimits:)``.
    package static func make(seed: UInt64, hasLimits: Bool = true) -> Scenario {
        let random = KeyedRandom(seed: seed)
        var chance = random.stream(.collections)
        let hasFaults = chance.next(below: 2) == 0
        // Little can be said of a merge where memory is full.
        let mayFillMemory = hasLimits && (!hasFaults || chance.next(below: 4) == 0)
        var scenario = HealthyScenario(random.stream(.scenario), hasLimits: mayFillMemory).scenario
        scenario.name = name
        scenario.summary = "Collections and transfers in a cluster chosen by the seed."
        scenario.duration = .seconds(22)
        scenario.workload.sequences = nil
        // The other clients are there to fill the memory.
        scenario.workload.operationsPerSecond = scenario.workload.isCacheAside ? 150 : 20
        if scenario.workload.isCacheAside { scenario.workload.clientCount = scenario.nodeCount }
        var workload = CollectionWorkload()
        workload.clientCount = 2 + chance.next(below: 7)
        workload.keyCount = [3, 12, 48][chance.next(below: 3)]
        workload.transferClientCount = 2 + chance.next(below: 3)
        workload.accountCount = 2 + chance.next(below: 6)
        workload.pause = .milliseconds(10) * workload.clientCount
        // Under faults most of them wait for a timeout.
        if hasFaults {
            (workload.clientCount, workload.pause) = (workload.clientCount * 8, workload.pause * 8)
        }
        scenario.workload.collections = workload
        if hasFaults { chooseFaults(for: &scenario, &chance, random) }
        if chance.next(below: 3) > 0 { HeavyCollections.add(to: &scenario, random.stream(.scenario, 11)) }
        return scenario
    }

    /// Replaces the joins and leaves by faults between the ninth and the twenty-first second.
    private static func chooseFaults(
        for scenario: inout Scenario, _ chance: inout RandomStream, _ random: KeyedRandom
    ) {
        var faults = RandomFaults()
        faults.interval = chance.duration(in: .seconds(2) ... .seconds(6))
        faults.end = .seconds(12)
        faults.kinds = [.partition] + RandomFaults.Kind.allCases.filter { _ in chance.next(below: 3) == 0 }
        scenario.lateNodes = []
        scenario.timeline = faults.timeline(of: scenario, random: random).map {
            TimedFault(at: $0.at + .seconds(9), $0.fault)
        }
        let healing = chance.duration(in: .seconds(15) ... .seconds(21))
        if chance.next(below: 2) == 0 {
            // Long enough for both sides to place all slots on their own members.
            let first = chance.next(below: scenario.nodeCount)
            let side = (first...first + chance.next(below: scenario.nodeCount - 1)).map {
                $0 % scenario.nodeCount
            }
            let split = Fault.partition([side, (0..<scenario.nodeCount).filter { !side.contains($0) }])
            let others = chance.next(below: 2) == 0 ? scenario.timeline : []
            scenario.timeline =
                (others + [TimedFault(at: .seconds(9), split), TimedFault(at: healing, .heal)]).sortedByTime
        }
        // If the clients stop early, no later change covers up what a merge has lost.
        scenario.workload.end = healing + .seconds(chance.next(below: 2) * 2)
        scenario.duration = .seconds(30)
        scenario.settleTime = .seconds(60)
    }
}
