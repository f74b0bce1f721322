/// The keyspace events of a command whose requests to the cache do not tell what it has done.
package enum CommandEvents: Sendable {
    /// Its changes have events of other names.
    case named(KeyEventNames)
    /// Its requests commit the result of a ``OptimisticTransaction``, in which these have happened.
    case recorded([KeyEvent])
}

extension ClientState {
    /// Those of the command in progress, which may be one of a transaction.
    var eventNames: KeyEventNames? {
        let table = CommandTable.standard
        guard configuration.dialect == .redis else { return nil }
        let name =
            transaction.current.map { table.specification(of: $0)?.name } ?? table.name(at: latestCommand)
        return name.flatMap(KeyEventNames.init)
    }
}

extension CommandSession {
    /// Those of the command in progress.
    package var events: CommandEvents? {
        client.transactionEvents.map { .recorded($0) } ?? client.eventNames.map { .named($0) }
    }
}
