import GridSimulator
import Testing

@testable import GridSimulatedCluster

@Suite("Scenarios with loaders")
struct LoadingScenarioTests {
    @Test("Renewals, takeovers and failures of loads break no rule", arguments: UInt64(0)..<2)
    func rules(seed: UInt64) {
        let report = World(Scenario.loading(seed: seed), seed: seed).run()

        #expect(report.violations == [])
        #expect(report.coverage[.singleFlight].checked > 0)
        #expect(report.coverage[.overtakenLoad].checked > 0)
        #expect(report.coverage[.notice].checked > 0)
    }
}
