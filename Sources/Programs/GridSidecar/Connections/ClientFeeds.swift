import GridCommands

/// Connects a client to what it may listen to: channels, the commands of others, and invalidations that others redirect to it.
struct ClientFeeds {
    typealias Push = @Sendable (inout CommandSession) -> Void

    let id: Int64
    let administration: Administration
    /// Has the client's session write something; it is called on any thread.
    let deliver: @Sendable (@escaping Push) -> Void

    /// Any connection may be named as the one that is told for another one.
    func open() {
        administration.facilities.trackers[id] = { [deliver] invalidation in deliver { $0.push(invalidation) }
        }
    }

    func resubscribe(_ changes: [SubscriptionChange]) {
        administration.channels.apply(changes, of: id) { [deliver] message, pattern in
            deliver { $0.push(message, matching: pattern) }
        }
    }

    func monitor() {
        administration.facilities.monitor.insert(id) { [deliver] line in deliver { $0.pushCommand(line) } }
    }

    /// Ends all of it, with the changes that end the client's subscriptions.
    func close(after changes: [SubscriptionChange]) {
        if !changes.isEmpty { resubscribe(changes) }
        administration.facilities.trackers[id] = nil
        administration.facilities.monitor.remove(id)
    }
}
