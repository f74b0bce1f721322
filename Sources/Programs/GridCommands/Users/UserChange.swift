/// What reloaded users mean for a connection that has logged in before.
enum UserChange: Hashable, Sendable {
    case none
    /// The connection goes on as this user.
    case rules(User)
    /// The connection has lost the right to exist, or to what it is listening to or waiting for.
    case end

    /// A connection stays logged in when a password goes, so that passwords can be rotated.
    init(of client: borrowing ClientState, isWaiting: Bool) {
        guard let former = client.user, let users = client.facilities.users else {
            self = .none
            return
        }
        guard let user = users.user(named: former.name), user.isEnabled,
            user.needsNoPassword || !former.needsNoPassword
        else {
            self = .end
            return
        }
        guard user.permissions != former.permissions else {
            self = .none
            return
        }
        let topics = client.subscriptions.topics
        let mayListen = topics.allSatisfy { topic in user.permissions.contains { $0.cover(topic) } }
        // The rules were checked when the commands arrived, and those may run or deliver much later.
        self = mayListen && !isWaiting && !client.transaction.isQueueing ? .rules(user) : .end
    }
}
