/// A program's command line: the one source of its parser, its help, its manual page and its shell completions.
package struct ProgramDescription: Equatable, Sendable {
    /// Options that the manual page lists together.
    package struct OptionGroup: Equatable, Sendable {
        /// Empty for a group without a heading.
        package let title: String
        package var options: [CommandOption]

        package init(title: String = "", _ options: [CommandOption]) {
            self.title = title
            self.options = options
        }
    }

    package let name: String
    /// A phrase in lower case without a full stop, as `whatis` shows it.
    package let summary: String
    /// The forms of the command line, each without the program's name.
    package var synopses: [String] = []
    package var paragraphs: [String] = []
    package var commands: [CommandDescription] = []
    /// The options that need no command.
    package var options: [CommandOption] = []
    /// The options that the manual page documents once; any other is documented below its command.
    package var optionGroups: [OptionGroup] = []
    /// Whether the program's help lists the `optionGroups`; if not, only the help of each command lists options.
    package var listsOptionsInHelp = true
    /// The description of the exit status, in complete sentences; empty to omit the section.
    package var exitStatus = ""
    /// Whether an option may be given more than once.
    package var allowsRepeatedOptions = false
    /// Whether the argument after an option is its value even if it starts with `--`, unless it is a known option.
    package var allowsDashedValues = false

    package init(name: String, summary: String) {
        self.name = name
        self.summary = summary
    }

    /// Every option of a command, once and in the order of the commands.
    package var commandOptions: [CommandOption] { commands.flatMap(\.options).withoutRepeats }

    /// The first word of every command, once and in order.
    var firstWords: [String] { commands.map { $0.words[0] }.withoutRepeats }

    /// The words that complete `first` to the name of a command.
    func secondWords(after first: String) -> [String] {
        commands.filter { $0.words.count > 1 && $0.words[0] == first }.map { $0.words[1] }
    }
}

extension Array where Element: Equatable {
    /// The first occurrence of each element.
    var withoutRepeats: [Element] {
        reduce(into: []) { kept, element in
            if !kept.contains(element) { kept.append(element) }
        }
    }
}
