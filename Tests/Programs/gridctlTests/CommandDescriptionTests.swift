import Foundation
import GridCommandLine
import Testing

@testable import gridctl

@Suite("Help, manual and completion of gridctl")
struct CommandDescriptionTests {
    private let program = ProgramDescription.gridctl

    @Test("The help lists the commands, that of a command its options, and the manual both")
    func complete() {
        let (commands, manual) = (program.commands, program.manualPage)
        for command in commands {
            #expect(program.helpText.contains("\n  \(command.name)  "))
            #expect(program.helpText(about: command.name).contains("gridctl \(command.synopsis)"))
            #expect(
                command.options.allSatisfy { program.helpText(of: command).contains("\n  \($0.synopsis)  ") })
            #expect(manual.contains("\n.B \(command.synopsis.replacing("-", with: "\\-"))\n"))
        }
        for option in commands.flatMap(\.options) {
            #expect(!program.helpText.contains("\n  \(option.synopsis)  "))
            #expect(
                manual.contains("\n.B \(option.synopsis.replacing("-", with: "\\-"))\n"))
        }
        #expect(Set(commands.map(\.name)).count == commands.count)
    }

    @Test(
        "bash completes commands, their second words, their options and the values of these",
        arguments: [
            (["st"], ["status", "stats"]), (["pki", ""], ["init", "issue", "show"]),
            (["key", "ex"], ["explain"]), (["ring", "--t"], ["--token-file"]),
            (["pki", "issue", "--n"], ["--node"]), (["status", "-o", ""], ["table", "json"]),
            (["log-level", "d"], ["debug"]), (["completion", "f"], ["fish"]), (["frob", ""], []),
        ])
    func bash(words: [String], expected: [String]) throws {
        let quoted = (["gridctl"] + words).map { "'\($0)'" }.joined(separator: " ")
        let script = """
            \(Shell.bash.completionScript(for: .gridctl))
            COMP_WORDS=(\(quoted)); COMP_CWORD=\(words.count)
            _gridctl
            echo "${COMPREPLY[@]}"
            """
        let (process, output) = (Process(), Pipe())
        process.executableURL = URL(fileURLWithPath: "/bin/bash")
        process.arguments = ["-c", script]
        process.standardOutput = output
        try process.run()
        let text = String(decoding: output.fileHandleForReading.readDataToEndOfFile(), as: UTF8.self)
        process.waitUntilExit()

        #expect(text.split(whereSeparator: \.isWhitespace).map(String.init) == expected)
    }
}
