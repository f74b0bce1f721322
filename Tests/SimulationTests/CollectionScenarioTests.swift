import GridSimulator
import Testing

@testable import GridSimulatedCluster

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

    @Test("Both swarms have large collections during joins, and churn")
    func heavyCollections() {
        for choose in [CollectionsScenario.make, Scenario.random] {
            let scenarios = (0..<200).map { choose($0, true) }

            #expect(scenarios.count { $0.workload.collections?.large != nil && !$0.lateNodes.isEmpty } >= 4)
            #expect(scenarios.count { $0.workload.collections?.churn != nil } >= 4)
        }
    }

    @Test("Large collections and churn give their rules cases on a healthy cluster")
    func rules() throws {
        let report = try run("large: {keys: 2, size: 20KB}, churn: {members: 2, member_size: 16B}")

        #expect(report.violations == [])
        #expect(report.coverage[.collectionChanges].checked > 100)
        #expect(report.coverage[.removalRecords].checked > 100)
    }

    @Test("Messages that take their threads longer than the timeout fail a healthy cluster")
    func throughput() throws {
        let large = "large: {keys: 1, size: 64KiB, clients: 1}"

        #expect(try run(large, nodes: "throughput: 100MB/s").violations == [])
        #expect(try run(large, nodes: "throughput: 50KB/s").violations.first?.rule == .service)
    }

    private func run(_ collections: String, nodes: String = "") throws -> SimulationReport {
        let text = """
            name: x
            nodes: {\(nodes)}
            duration: 8s
            settle: 0s
            config: {replica_count: 2}
            workload:
              from: 6s
              operations_per_second: 10
              write_concern: one
              collections: {clients: 0, transfer_clients: 0, \(collections)}
            """
        return World(try ScenarioDocumentTests.read(text), seed: 1).run()
    }
}
