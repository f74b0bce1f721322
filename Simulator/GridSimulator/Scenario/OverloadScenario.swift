import GridConfiguration
import GridDeterminism
import GridNode
import GridReplication
import GridSimulatedCluster

/// A cluster of limited CPU capacity that gets a burst of several times as many requests, and later a stall, perhaps with another burst.
package enum OverloadScenario {
    package static let name = "overload"

    /// The units of work that a node does in a second, and the requests per second that take about a quarter of them.
    private static let capacity = 6_000
    private static let usualRate = 120

    static func make(seed: UInt64, hasLimits: Bool) -> Scenario {
        var chance = KeyedRandom(seed: seed).stream(.scenario, 15)
        var scenario = Scenario(name: name)
        scenario.summary = "Bursts and a stall on nodes of limited capacity, chosen by the seed."
        scenario.nodeCount = 3 + chance.next(below: 3)
        scenario.replicaCount = 2 + chance.next(below: scenario.nodeCount == 3 ? 1 : 2)
        scenario.virtualNodeCount = 16
        scenario.planeCount = 1 + chance.next(below: 2)
        scenario.capacity = capacity
        scenario.configuration.member.readsFromPrimary = chance.next(below: 4) == 0
        (scenario.duration, scenario.settleTime) = (.seconds(28), .seconds(35))
        scenario.workload = workload(&chance, nodeCount: scenario.nodeCount)
        if chance.next(below: 2) == 0 {
            scenario.workload.valueSizes = ValueSizes([
                .init(percentage: 90, byteCounts: 16...256),
                .init(percentage: 10, byteCounts: 4_096...(24 << 10)),
            ])
            if chance.next(below: 2) == 0, hasLimits { scenario.limitMemory() }
        }
        let (member, length) = (
            [chance.next(below: scenario.nodeCount)], chance.duration(in: .milliseconds(100) ... .seconds(2))
        )
        let stall: Fault = chance.next(below: 2) == 0 ? .pause(member, length) : .clog(member, length)
        scenario.timeline = [TimedFault(at: .seconds(20), stall)]
        return scenario
    }

    private static func workload(_ chance: inout RandomStream, nodeCount: Int) -> Workload {
        var workload = Workload()
        workload.beginning = .seconds(6)
        workload.clientCount = nodeCount * [8, 40, 100][chance.next(below: 3)]
        workload.operationsPerSecond = usualRate * nodeCount
        workload.keyCount = 5_000
        workload.keyChoice.distribution = chance.next(below: 2) == 0 ? .uniform : .zipf
        workload.writeConcern = chance.next(below: 4) == 0 ? .quorum : .one
        workload.readLevel = chance.next(below: 4) == 0 ? .quorum : .one
        for second in chance.next(below: 2) == 0 ? [11] : [11, 19] {
            let rate = workload.operationsPerSecond * (4 + chance.next(below: 37))
            workload.rateChanges += [
                RateChange(at: .seconds(second), operationsPerSecond: rate),
                RateChange(at: .seconds(second + 2), operationsPerSecond: workload.operationsPerSecond),
            ]
        }
        return workload
    }
}
