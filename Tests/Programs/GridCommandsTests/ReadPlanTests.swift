import Testing

@testable import GridCommands

@Suite("The keys that a script is found to use")
struct ReadPlanTests {
    @Test("A script that finds one key in each run is seldom given models, until a run finds many")
    func backoff() {
        var plan = ReadPlan(of: [], wholeKeyCount: 0)

        let count = (0..<1_000).count { number in
            plan.add([Array("link:\(number)".utf8)])
            return plan.usesModels
        }
        plan.add((0..<5).map { Array("item:\($0)".utf8) })

        #expect(count == 11)
        #expect(plan.usesModels)
    }
}
