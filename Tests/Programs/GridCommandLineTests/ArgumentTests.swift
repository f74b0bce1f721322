import GridCommandLine
import Testing

@Suite("Parsing a command line")
struct ArgumentTests {
    static let program = {
        var program = ProgramDescription(name: "tool", summary: "do things")
        program.commands = [
            CommandDescription(
                "key get", followedBy: CommandOperand(placeholder: "KEY"),
                [
                    CommandOption("--count", "N", ""), CommandOption("-o", "FILE", ""),
                    CommandOption("--all", "", ""),
                ],
                ""),
            CommandDescription(
                "key list", followedBy: CommandOperand(placeholder: "PREFIX", isRequired: false), [], ""),
            CommandDescription("stop", [], ""),
        ]
        return program
    }()

    private func parse(_ line: String, by program: ProgramDescription = program) throws -> ParsedCommand {
        try program.parse(line.split(separator: " ").map(String.init))
    }

    @Test(
        "Options stand anywhere, with a blank or an equals sign",
        arguments: [
            "key get k --count 3 --all -o a=b", "--all key --count=3 get -o a=b k",
            "-o a=b --count 3 key get --all -- k",
        ])
    func options(line: String) throws {
        let command = try parse(line)

        #expect(command.description.name == "key get")
        #expect(command.operand == "k")
        #expect(try command.number("--count", in: 1...3) == 3)
        #expect(command.contains("--all"))
        #expect(command["-o"] == "a=b")
    }

    @Test("What is not given is absent, and after two dashes an option is a word")
    func absent() throws {
        let command = try parse("key get -- --all")

        #expect(command.operand == "--all")
        #expect(!command.contains("--all"))
        #expect(try command.number("--count", in: 1...3) == nil)
        #expect(throws: CommandProblem.misuse("-o is required")) { try command.required("-o") }
        #expect(try parse("key list").operand == nil)
    }

    @Test(
        "A mistake is named",
        arguments: [
            ("", "missing command; commands: key, stop"), ("go", "unknown command 'go'; commands: key, stop"),
            ("key put", "'key' must be followed by get or list, not 'put'"),
            ("key get", "missing argument KEY"), ("key get a b", "unexpected argument 'b'"),
            ("stop now", "unexpected argument 'now'"),
            ("stop --all", "unknown option '--all'; this command has none"),
            ("key get --al k", "unknown option '--al'; options: --count, -o, --all"),
            ("key get k -o=a", "unknown option '-o=a'; options: --count, -o, --all"),
            ("key get k --count", "--count requires a value"), ("key get k -o --file", "-o requires a value"),
            ("key get k --all=1", "--all takes no value"), ("key get k --all --all", "--all is repeated"),
            ("key get k --count 4", "--count must be an integer from 1 to 3, not '4'"),
            ("key get k --count -1", "--count must be an integer from 1 to 3, not '-1'"),
        ])
    func mistake(line: String, message: String) {
        #expect(throws: CommandProblem.misuse(message)) { try parse(line).number("--count", in: 1...3) }
    }

    @Test("Where options may be repeated, every value is checked and the last one counts")
    func repeats() throws {
        var program = Self.program
        program.allowsRepeatedOptions = true

        let command = try parse("key get k --count 3 --count 1", by: program)

        #expect(command.values(of: "--count") == ["3", "1"])
        #expect(try command.number("--count", in: 1...3) == 1)
        #expect(throws: CommandProblem.self) { try command.number("--count", in: 1...2) }
    }

    @Test("Where a value may start with two dashes, a known option is still not a value")
    func dashedValues() throws {
        var program = Self.program
        program.allowsDashedValues = true

        #expect(try parse("key get k -o --file", by: program)["-o"] == "--file")
        #expect(throws: CommandProblem.misuse("-o requires a value")) {
            try parse("key get k -o --count=1", by: program)
        }
    }

    @Test("Reading an option that the help does not list is a programmer error")
    func undocumented() async {
        await #expect(processExitsWith: .failure) { _ = try ArgumentTests.program.parse(["stop"])["--all"] }
    }
}
