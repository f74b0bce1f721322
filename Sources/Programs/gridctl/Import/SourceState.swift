import GridCommandLine

/// Checks that a server's keys are current, since it answers reads even when they are not.
struct SourceState {
    let connection: RedisConnection

    /// Returns whether the server is a replica.
    ///
    /// - Throws: a problem if it is a replica that is not known to be in sync with its primary.
    @discardableResult
    func requireLink() throws(CommandProblem) -> Bool {
        let (role, isLinked) = try replication()
        guard role == "slave" || role == "replica" else { return false }
        guard let isLinked else {
            throw CommandProblem(
                message: "\(connection.name) is a replica and does not tell whether it is in sync; "
                    + "allow the user INFO, or import from the primary")
        }
        guard isLinked else {
            throw CommandProblem(
                message:
                    "\(connection.name) is a replica that is not in sync with its primary; import from the "
                    + "primary, or wait for master_link_status:up, and pass --replace if keys were imported")
        }
        return true
    }

    /// Waits until the server has loaded its keys; a node of GridCache must also have joined its cluster.
    func awaitLoading() throws(CommandProblem) {
        var backoff = Backoff()
        while try connection.facts(of: "persistence")?["loading"] == "1" {
            guard try backoff.pause() else {
                throw CommandProblem(
                    message: "\(connection.name) is still loading; import again when it is ready")
            }
        }
    }

    private func replication() throws(CommandProblem) -> (role: String?, isLinked: Bool?) {
        if let facts = try connection.facts(of: "replication"), let role = facts["role"] {
            return (String(role), facts["master_link_status"].map { $0 == "up" })
        }
        if case let items = try connection.call("ROLE").items.map(\.text), let role = items.first {
            return (role, items.contains("connected"))
        }
        // Every user may call HELLO.
        let words = try connection.call("HELLO", "2").items.compactMap(\.text)
        return (words.drop { $0 != "role" }.dropFirst().first, nil)
    }
}
