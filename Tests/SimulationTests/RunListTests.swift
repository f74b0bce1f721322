import GridDocument
import GridScenarioFiles
import GridSimulator
import Testing

@Suite("Lists of runs")
struct RunListTests {
    private func read(_ text: String) throws -> RunList {
        try RunList([UInt8](text.utf8), fileName: "runs.yaml")
    }

    @Test("A list names scenarios, seeds and what once broke")
    func entries() throws {
        let list = try read(
            "runs: [{scenario: random, seed: 7, cause: a lost hint}, {scenario: chaos, seed: 0}]")

        #expect(list.entries.map(\.scenario) == ["random", "chaos"])
        #expect(list.entries.map(\.seed) == [7, 0])
        #expect(list.entries.map(\.cause) == ["a lost hint", ""])
    }

    @Test("Further seeds are run once for each listed scenario")
    func furtherSeeds() throws {
        let list = try read("runs: [{scenario: a, seed: 2}, {scenario: b, seed: 9}, {scenario: a, seed: 7}]")

        let runs = list.entries(withSeedsUpTo: 2).map { "\($0.scenario)\($0.seed)" }

        #expect(runs == ["a2", "b9", "a7", "a1", "b1", "b2"])
        #expect(list.entries(withSeedsUpTo: 0).count == 3)
    }

    @Test(
        "What is wrong is named with its line",
        arguments: [
            ("{}", "runs.yaml:1:1: the key 'runs' is missing"),
            ("runs:\n  - seed: 1\n", "runs.yaml:2:5: runs[0]: the key 'scenario' is missing"),
            ("runs:\n  - scenario: x\n    sed: 1\n", "did you mean 'seed'?"),
            ("runs: [{scenario: x, seed: -1}]", "runs.yaml:1:28: runs[0].seed: "),
        ])
    func mistakes(text: String, message: String) {
        let error = #expect(throws: DocumentProblems.self) { try read(text) }

        #expect(error?.description.contains(message) == true, "\(error?.description ?? "")")
    }
}
