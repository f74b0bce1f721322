import GridCommandLine
import GridConfiguration

extension ProgramDescription {
    /// The command line of `gridcached`, from its help text.
    static var gridcached: ProgramDescription {
        ProgramDescription(
            name: "gridcached", summary: "run a node of a GridCache cluster", helpText: FullHelp.text)
    }
}
