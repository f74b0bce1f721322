/// The operations that an operator can trigger in the program that runs the node.
package struct ProgramControls: Sendable {
    /// Returns the current log level, as the setting `log.level` spells it.
    let logLevel: @Sendable () -> String
    /// Sets the log level by name; returns `false` if the name is unknown.
    let setLogLevel: @Sendable (String) -> Bool
    /// Has the program hand over what the node owns, leave the cluster and end, as SIGTERM does, or as SIGUSR2 does for a restart.
    let end: @Sendable (_ isRestart: Bool) -> Void
    /// Has the program send the clients that it can direct to other nodes, or stop doing so.
    let setDrained: @Sendable (Bool) -> Void

    package init(
        logLevel: @escaping @Sendable () -> String, setLogLevel: @escaping @Sendable (String) -> Bool,
        end: @escaping @Sendable (_ isRestart: Bool) -> Void,
        setDrained: @escaping @Sendable (Bool) -> Void = { _ in }
    ) {
        self.logLevel = logLevel
        self.setLogLevel = setLogLevel
        self.end = end
        self.setDrained = setDrained
    }
}
