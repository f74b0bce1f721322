import GridCommandLine
import Testing

@Suite("Descriptions of programs")
struct ProgramDescriptionTests {
    private let parsed = ProgramDescription(
        name: "kettle", summary: "boil water",
        helpText: """
            Usage: kettle [--NAME VALUE]...
                   kettle level show [--raw] [--NAME VALUE]...
                   kettle pour cup|pot

            Boils water.
            Mind the steam.

            .5 litres fit.

            Commands
              level show   Print the level.

            Heating
              --recipe FILE
                  Read a recipe, such as
                  'C:\\tea'.
              --keep-warm DURATION|off
                  How long.
              --quiet [true|false]
                  No whistle.

            """)

    @Test("A help text yields its options, with completions that follow from their placeholders")
    func parsedOptions() {
        #expect(
            parsed.options == [
                CommandOption("--recipe", "FILE", #"Read a recipe, such as 'C:\tea'."#, completedBy: .file),
                CommandOption("--keep-warm", "DURATION|off", "How long.", completedBy: .words(["off"])),
                CommandOption(
                    "--quiet", "[true|false]", "No whistle.", completedBy: .words(["true", "false"])),
            ])
    }

    @Test("The usage lines of a help text yield its commands")
    func parsedCommands() {
        #expect(parsed.commands.map(\.synopsis) == ["level show", "pour cup|pot"])
        #expect(parsed.commands.map(\.documentation) == ["Print the level.", ""])
        #expect(
            parsed.commands.map { $0.options.map(\.name) } == [
                ["--raw", "--recipe", "--keep-warm", "--quiet"], [],
            ])
        #expect(parsed.commands.last?.operand?.completion == .words(["cup", "pot"]))
    }

    @Test("The manual page escapes what roff would interpret, and omits empty sections")
    func manualPage() {
        let lines = parsed.manualPage.split(separator: "\n")

        #expect(
            lines.filter { $0.hasPrefix(".SH") } == [
                ".SH NAME", ".SH SYNOPSIS", ".SH DESCRIPTION", ".SH COMMANDS", ".SH OPTIONS",
            ])
        #expect(lines.contains("Boils water. Mind the steam."))
        #expect(lines.contains(#"\&.5 litres fit."#))
        #expect(lines.contains(#".B \-\-recipe FILE"#))
        #expect(lines.contains(#"Read a recipe, such as \(aqC:\etea\(aq."#))
    }

    @Test("The help of a command aligns its options and wraps at 100 columns")
    func helpOfCommand() {
        let words = { (count: Int) in Array(repeating: "very", count: count).joined(separator: " ") }
        let command = CommandDescription(
            "boil", followedBy: CommandOperand(placeholder: "LITRES", isRequired: false),
            [CommandOption("--fast", "", "Hurry."), CommandOption("--to", "DEGREES", "\(words(18)) hot.")],
            "Boil water.")

        #expect(
            parsed.helpText(of: command) == """
                Usage: kettle boil [LITRES] [OPTION]...

                Boil water.

                Options:
                  --fast        Hurry.
                  --to DEGREES  \(words(17))
                                very hot.
                """)
    }
}
