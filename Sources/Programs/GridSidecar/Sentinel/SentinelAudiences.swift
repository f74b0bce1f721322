import GridCollections
import GridCommands

/// The subscribers of the Sentinel port by their hosts, each of which has its own master and so its own events; thread-safe.
final class SentinelAudiences: Sendable {
    private struct Audience {
        let hub = ChannelHub()
        var events: SentinelEvents
    }

    private let audiences = Locked<[String: Audience]>([:])

    var hosts: [String] { audiences.withLock { Array($0.keys) } }

    func listening(among hosts: [String]) -> [String] {
        audiences.withLock { audiences in hosts.filter { audiences[$0] != nil } }
    }

    /// Applies the subscription changes of the connection whose ID is `number`; a host's events begin after `view`.
    func apply(
        _ changes: [SubscriptionChange], of number: Int64, at host: String, after view: SentinelView,
        _ receiver: @escaping ChannelHub.Receiver
    ) {
        audiences.withLock { audiences in
            let audience = audiences[host] ?? Audience(events: SentinelEvents(after: view))
            audience.hub.apply(changes, of: number, receiver)
            audiences[host] = audience.hub.topics.isEmpty ? nil : audience
        }
    }

    /// Publishes what has changed since the host's last view.
    func publish(_ view: SentinelView, to host: String) {
        audiences.withLock { audiences in
            for message in audiences[host]?.events.advance(to: view) ?? [] {
                audiences[host]?.hub.deliver(message)
            }
        }
    }
}
