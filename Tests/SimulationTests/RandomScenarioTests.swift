import GridConfiguration
import GridSimulator
import Testing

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
            #expect((kind == .flap ? 5...25 : 40...160).contains(count), "\(kind) is in \(count) of 200")
        }
        #expect(scenarios.contains { $0.randomFaults == nil })
        #expect((100...180).contains(scenarios.count { $0.nodeCount <= 5 }))
        #expect(scenarios.allSatisfy { $0.replicaCount <= $0.nodeCount })
        #expect(scenarios.contains { !$0.zones.isEmpty } && scenarios.contains { $0.zones.isEmpty })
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
            (30...70).contains(
                scenarios.count { (.seconds(60) ... .seconds(80)).contains($0.tombstoneGracePeriod) }))
        #expect(scenarios.count { $0.duration > $0.tombstoneGracePeriod * 3 } == 28)
        #expect((10...60).contains(scenarios.count { $0.configuration.storage.memoryLimitInMebibytes == 2 }))
        #expect((5...60).contains(scenarios.count { $0.outboxByteCount != nil }))
        #expect((30...100).contains(scenarios.count { $0.network.maximumDatagramByteCount != nil }))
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
