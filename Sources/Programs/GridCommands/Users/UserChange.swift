/// What reloaded users mean for a connection that has logged in before.
struct UserChange {
    /// Whether the connection is blocked or monitors, by a command whose rules were checked when it arrived.
    let isWaiting: Bool

    /// Gives the client its user's current rules; returns `false` if it has lost its user, or may have lost what it has asked for.
    ///
    /// A connection stays logged in when a password goes, so that passwords can be rotated.
    func apply(to client: inout ClientState) -> Bool {
        guard let former = client.user, let users = client.facilities.users else { return true }
        guard let user = users.user(named: former.name), user.isEnabled,
            user.needsNoPassword || !former.needsNoPassword
        else { return false }
        client.become(user)
        guard user.permissions != former.permissions else { return true }
        return !isWaiting && !client.transaction.isQueueing
            && client.subscriptions.topics.allSatisfy { topic in user.permissions.contains { $0.cover(topic) }
            }
    }
}
