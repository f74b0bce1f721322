import Foundation
import GridIdentity
import Testing

@Suite("Versions, manual pages and completions of the programs")
struct SelfDescriptionTests {
    private static let programs = ["gridcached", "gridctl", "gridsim"]

    private func run(_ program: String, _ arguments: String...) async throws -> FinishedProgram {
        try await FinishedProgram(Built.program(program), arguments)
    }

    @Test("Every program prints the same version", arguments: programs)
    func version(program: String) async throws {
        #expect(try await run(program, "--version").output == "\(program) \(programVersion)\n")
    }

    @Test("The manual page has an entry for every option that the help lists", arguments: programs)
    func manual(program: String) async throws {
        let request = ["gridcached": ["--help-all"], "gridctl": ["help", "snapshot"]][program] ?? ["--help"]
        let options = try await FinishedProgram(Built.program(program), request).output.matches(
            of: /\n {0,2}(--[a-z0-9-]+)( [A-Za-z\[]|  |\n)/)
        let manual = try await run(program, "manual").output.replacing("\\-", with: "-")

        #expect(options.count >= 2)
        #expect(options.map(\.output.1).filter { !manual.contains("\n.B \($0)") } == [])
    }

    @Test(
        "bash completes commands, options, values and paths",
        arguments: [
            ("gridcached c", "check config completion"), ("gridcached config s", "show"),
            ("gridcached config show --or", "--origin"),
            ("gridcached --zone a --network-ty", "--network-type"),
            ("gridcached check --network-type q", "quic"), ("gridcached --insecure --wei", "--weight"),
            ("gridcached --config /pro", "/proc"), ("gridcached completion z", "zsh"),
            ("gridsim sw", "swarm"), ("gridsim run split", "split-brain"), ("gridsim run /pro", "/proc"),
            ("gridsim run --verbose --ht", "--html --html-window"), ("gridsim run --seed s", ""),
        ])
    func completion(line: String, expected: String) async throws {
        let program = String(line.prefix { $0 != " " })
        let script = """
            \(try await run(program, "completion", "bash").output)
            COMP_WORDS=(\(line)); COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
            _\(program)
            echo "${COMPREPLY[@]}"
            """

        let shell = try await FinishedProgram(URL(fileURLWithPath: "/bin/bash"), ["-c", script])

        #expect(shell.output == expected + "\n")
    }

    @Test("An unknown shell is invalid input", arguments: programs)
    func unknownShell(program: String) async throws {
        let result = try await run(program, "completion", "csh")

        #expect(result.status == 2)
        #expect(result.output.contains("zsh"))
    }
}
