import GridConfiguration
import GridMembership
import GridSimulator
import Testing

@testable import GridSimulatedCluster

@Suite("Random scenarios")
struct RandomScenarioTests {
    @Test("A seed chooses the same scenario each time, and different seeds choose different ones")
    func choice() {
        let scenarios = (0..<100).map { Scenario.random(seed: $0) }

        #expect(scenarios == (0..<100).map { Scenario.random(seed: $0) })
        #expect(Set(scenarios).count == 100)
    }

    @Test("Every kind of fault is in some scenarios and left out of others, and most clusters are small")
    func features() {
        let scenarios = (0..<200).map { Scenario.random(seed: $0) }

        for kind in RandomFaults.Kind.allCases {
            let count = scenarios.count { $0.randomFaults?.kinds.contains(kind) ?? false }
            #expect((20...100).contains(count), "\(kind) is in \(count) of 200")
        }
        #expect(scenarios.contains { $0.randomFaults == nil })
        #expect((100...180).contains(scenarios.count { $0.nodeCount <= 5 }))
        #expect(scenarios.allSatisfy { $0.replicaCount <= $0.nodeCount })
        #expect(scenarios.contains { !$0.zones.isEmpty } && scenarios.contains { $0.zones.isEmpty })
    }

    @Test("About a third of the scenarios with zones have delays between them, and long ones the profile wan")
    func zoneDelays() {
        let zoned = (0..<600).map { Scenario.random(seed: $0) }.filter { !$0.zones.isEmpty }
        let delayed = zoned.filter { $0.zoneDelays.longest(among: $0.zones) > .zero }

        #expect((25...42).contains(delayed.count * 100 / zoned.count))
        #expect(Set(delayed.map(\.configuration.membership.profile)) == [.lan, .wan])
        for scenario in delayed {
            let isWide = scenario.configuration.membership.profile == .wan
            #expect(scenario.zoneDelays.longest(among: scenario.zones) <= .milliseconds(isWide ? 75 : 20))
        }
    }

    @Test("Suspends take the place of some pauses, and leave all other faults as they were")
    func suspends() {
        var scenario = Scenario(name: "x")
        scenario.duration = .seconds(3_000)
        scenario.randomFaults = RandomFaults()
        let before = scenario.materialized(seed: 1).timeline
        scenario.randomFaults?.suspendPercentage = 70

        var kinds: Set<Bool> = []
        let restored = scenario.materialized(seed: 1).timeline.map { timed in
            guard case .suspend(let members, let length, let byHypervisor) = timed.fault else { return timed }
            kinds.insert(byHypervisor)
            return TimedFault(at: timed.at, .pause(members, length))
        }

        #expect(restored == before)
        #expect(kinds == [false, true])
    }

    @Test("Links that flap take the place of some faults, and leave all others as they were")
    func flaps() {
        var scenario = Scenario(name: "x")
        scenario.duration = .seconds(600)
        scenario.randomFaults = RandomFaults()
        let timeline = World(scenario, seed: 1).timeline
        scenario.randomFaults?.kinds.removeAll { $0 == .flap }
        let older = World(scenario, seed: 1).timeline

        let flaps = timeline.filter { if case .flap = $0.fault { true } else { false } }
        let others = timeline.filter { !flaps.contains($0) && $0.fault != .heal }
        #expect((3...30).contains(flaps.count))
        #expect(others.allSatisfy(older.contains))
    }

    @Test("Limits that are met within a minute are in some scenarios")
    func limits() {
        let scenarios = (0..<200).map { Scenario.random(seed: $0) }

        #expect(
            (15...50).contains(
                scenarios.count { (.seconds(60) ... .seconds(80)).contains($0.tombstoneGracePeriod) }))
        #expect((8...30).contains(scenarios.count { $0.duration > $0.tombstoneGracePeriod * 3 }))
        #expect((30...90).contains(scenarios.count { $0.configuration.storage.memoryLimitInMebibytes == 2 }))
        #expect((5...60).contains(scenarios.count { $0.outboxByteCount != nil && $0.replicaCount > 1 }))
        #expect((20...70).contains(scenarios.count { $0.network.maximumDatagramByteCount != nil }))
    }

    @Test(
        "Many scenarios are healthy, with more nodes than copies, full memory, clock offsets, joins and leaves"
    )
    func healthy() {
        let scenarios = (0..<200).map { Scenario.random(seed: $0) }
        let healthy = scenarios.filter { $0.workload.beginning > .zero }
        func leaves(_ scenario: Scenario) -> Bool {
            scenario.timeline.contains { if case .leave = $0.fault { true } else { false } }
        }

        #expect((60...100).contains(healthy.count))
        #expect(healthy.allSatisfy { $0.nodeCount > $0.replicaCount && $0.workload.sequences != nil })
        #expect(healthy.count { $0.configuration.storage.memoryLimitInMebibytes == 2 } >= 20)
        #expect(healthy.count { $0.clockSpread > .milliseconds(100) } >= 10)
        #expect(healthy.count { !$0.lateNodes.isEmpty && leaves($0) } >= 10)
        #expect(scenarios.contains { $0.workload.failsOver && $0.randomFaults != nil })
    }

    @Test("A brief scenario is the random one of its seed with few members and little time")
    func brief() {
        for seed in 0..<100 as Range<UInt64> {
            let (whole, brief) = (Scenario.random(seed: seed), Scenario.brief(seed: seed))

            #expect(brief.nodeCount <= 4 && brief.replicaCount <= brief.nodeCount)
            #expect(brief.duration == .seconds(6))
            #expect(brief.randomFaults?.kinds == whole.randomFaults?.kinds)
            #expect(brief.workload.valueSizes == whole.workload.valueSizes)
            #expect(brief.network == whole.network)
        }
    }
}
