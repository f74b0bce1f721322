import Foundation
import Testing

@Suite("The command line of gridsim")
struct GridsimTests {
    private func gridsim(_ line: String, in folder: String = "/") async throws -> FinishedProgram {
        try await FinishedProgram(
            Built.program("gridsim"), line.split(separator: " ").map(String.init), in: folder)
    }

    @Test("Outside the checkout, list names every file of configs/simulator")
    func list() async throws {
        let folder = Built.repository.appendingPathComponent("configs/simulator").path
        let files = try FileManager.default.contentsOfDirectory(atPath: folder).filter {
            $0.hasSuffix(".yaml")
        }

        let listed = try await gridsim("list").output.split(separator: "\n").map {
            "\($0.prefix { $0 != " " }).yaml"
        }

        #expect(
            listed.sorted() == files.sorted(),
            "Simulator/CGridScenarios/scenarios.c needs a line for each file")
    }

    @Test("A shipped scenario is the same by name anywhere as by its path in the checkout")
    func shipped() async throws {
        let byName = try await gridsim("explain split-brain")
        let byPath = try await gridsim(
            "explain configs/simulator/split-brain.yaml", in: Built.repository.path)

        #expect(byName.status == 0)
        #expect(byName.output == byPath.output)
    }

    @Test("A file in ./configs/simulator takes precedence over the shipped scenario of its name")
    func precedence() async throws {
        let root = FileManager.default.temporaryDirectory.appendingPathComponent(
            "gridsim-\(UUID().uuidString)")
        let folder = root.appendingPathComponent("configs/simulator")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: root) }
        try Data("name: healthy\ndescription: Edited.\n".utf8).write(
            to: folder.appendingPathComponent("healthy.yaml"))

        let lines = try await gridsim("list", in: root.path).output.split(separator: "\n")

        #expect(lines.filter { $0.hasPrefix("healthy ") } == ["healthy                 Edited."])
        #expect(lines.contains { $0.hasPrefix("split-brain ") })
    }

    @Test(
        "The help of a command shows that command only, and each option in it is accepted",
        arguments: [
            "run", "swarm", "replay", "repeat", "shrink", "check", "digest", "explain", "measure", "list",
        ])
    func help(command: String) async throws {
        let help = try await gridsim("\(command) --help")
        let options = help.output.matches(of: /\n  (--[a-z-]+)( [A-Z-]+)?/).map { match in
            let value = ["--time": "1s", "--html-window": "1s-2s"][match.output.1] ?? "1"
            return match.output.2 == nil ? "\(match.output.1)" : "\(match.output.1) \(value)"
        }

        // The arguments are read in full before anything runs, and an option that is left over is reported first.
        let surplus = try await gridsim("\(command) one two \(options.joined(separator: " "))")

        #expect(help.status == 0)
        #expect(help.output.hasPrefix("Usage: gridsim \(command)"))
        #expect(help.output.contains("--collect") == (command == "swarm"))
        #expect(help.output == (try await gridsim("help \(command)").output))
        #expect(surplus.output.hasPrefix("gridsim: unexpected argument"), "\(surplus.output)")
    }

    @Test(
        "Invalid arguments are one line that names the cause, and the exit status is 2",
        arguments: [
            ("", "missing command; commands: run, plan"), ("rn --help", "unknown command 'rn'"),
            ("run", "missing argument SCENARIO"), ("run split", "unknown scenario 'split'"),
            ("run healthy --sed 4", "unknown option '--sed'; options: --seed,"),
            ("run healthy --seed 1 --seed 2", "--seed is repeated"),
            ("run healthy --seed x", "--seed must be an integer"),
            ("run configs/simulator/chaos.yaml", "write 'chaos' for the shipped scenario"),
            ("swarm", "--seeds N or --time DURATION is required"), ("completion csh", "unknown shell 'csh'"),
        ])
    func invalid(line: String, cause: String) async throws {
        let result = try await gridsim(line)

        #expect(result.status == 2)
        #expect(result.output.contains(cause), "\(result.output)")
        #expect(result.output.count { $0 == "\n" } == 1)
    }
}
