import GridCommandLine

extension ProgramDescription {
    /// The command line of `gridctl`, from its table of commands.
    static var gridctl: ProgramDescription {
        var program = ProgramDescription(name: "gridctl", summary: "inspect and operate GridCache nodes")
        program.synopses = ["COMMAND [OPTION VALUE]..."]
        program.commands = CommandSpecification.all.map {
            CommandDescription($0.name, followedBy: $0.operand, $0.options, $0.documentation)
        }
        program.optionGroups = [OptionGroup(CommandSpecification.allOptions)]
        program.exitStatus = CommandSpecification.exitStatus
        return program
    }
}
