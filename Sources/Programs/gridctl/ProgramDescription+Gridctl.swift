import GridCommandLine

extension ProgramDescription {
    /// The command line of `gridctl`, from its table of commands.
    static var gridctl: ProgramDescription {
        var program = ProgramDescription(name: "gridctl", summary: "inspect and operate GridCache nodes")
        program.synopses = ["COMMAND [OPTION VALUE]..."]
        program.commands = CommandSpecification.all.map(\.description)
        program.optionGroups = [OptionGroup(program.commandOptions)]
        program.listsOptionsInHelp = false
        program.exitStatus =
            "Exit status: 0 on success, 1 if the command or its check fails, 2 for invalid arguments."
        return program
    }
}
