import GridCommands

/// Connects a client to what it may listen to: channels, the commands of others, and invalidations that others redirect to it.
struct ClientFeeds {
    typealias Push = @Sendable (inout CommandSession) -> Void

    let id: Int64
    /// The host of a client of the Sentinel port, whose channels are not those of the cluster.
    let sentinelHost: String?
    let administration: Administration
    /// Has the client's session write something; it is called on any thread.
    let deliver: @Sendable (@escaping Push) -> Void

    /// Registers the connection as a target that `CLIENT TRACKING … REDIRECT` can name.
    func open() {
        administration.facilities.trackers[id] = { [deliver] invalidation in deliver { $0.push(invalidation) }
        }
    }

    /// Applies subscription changes, and returns the topics whose subscriber counts must be announced to the other members.
    func resubscribe(_ changes: [SubscriptionChange]) -> [Topic] {
        let receiver: ChannelHub.Receiver = { [deliver] message, pattern in
            deliver { $0.push(message, matching: pattern) }
        }
        if let sentinelHost {
            administration.sentinel.apply(changes, of: id, at: sentinelHost, receiver)
            return []
        }
        administration.channels.apply(changes, of: id, retiring: true, receiver)
        return changes.map(\.topic)
    }

    func monitor() {
        administration.facilities.monitor.insert(id) { [deliver] line in deliver { $0.pushCommand(line) } }
    }

    /// Disconnects the client from all feeds; `changes` are those that cancel its subscriptions.
    func close(after changes: [SubscriptionChange], unannounced: [Topic]) {
        let topics = unannounced + (changes.isEmpty ? [] : resubscribe(changes))
        if !topics.isEmpty {
            administration.channels.removeRetired(topics, of: id)
            administration.exchange.announce(topics)
        }
        administration.facilities.trackers[id] = nil
        administration.facilities.monitor.remove(id)
    }
}
