/// What an operator can have the program do that runs the node.
package struct ProgramControls: Sendable {
    /// The least important messages that are written, as the setting `log.level` names them.
    let logLevel: @Sendable () -> String
    /// Takes the name of another level; returns whether there is one of that name.
    let setLogLevel: @Sendable (String) -> Bool
    /// Has the program hand over what the node owns, leave the cluster and end, as SIGTERM does, or as SIGUSR2 does for a restart.
    let end: @Sendable (_ isRestart: Bool) -> Void

    package init(
        logLevel: @escaping @Sendable () -> String, setLogLevel: @escaping @Sendable (String) -> Bool,
        end: @escaping @Sendable (_ isRestart: Bool) -> Void
    ) {
        self.logLevel = logLevel
        self.setLogLevel = setLogLevel
        self.end = end
    }
}
