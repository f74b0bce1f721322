import GridSimulator
import Testing

@Suite("Scenarios with collections")
struct CollectionScenarioTests {
    @Test("Some clusters stay healthy, some are partitioned, and all have more nodes than copies")
    func variety() {
        let scenarios = (0..<100).map { CollectionsScenario.make(seed: $0) }

        let partitionedCount = scenarios.count { scenario in
            scenario.timeline.contains { if case .partition = $0.fault { true } else { false } }
        }
        #expect((20...70).contains(partitionedCount))
        #expect(scenarios.allSatisfy { $0.workload.collections != nil && $0.replicaCount < $0.nodeCount })
    }
}
