import GridCollections
import GridDeterminism
import GridReplication

@testable import GridNode

/// A subscriber at each member of a cluster, and what it has got.
final class Subscribers: Sendable {
    private let received = Locked<[Int: [NumberedMessage]]>([:])
    private let absent = Locked<Set<Int>>([])

    init(in cluster: PlaneCluster) {
        for (index, replica) in cluster.replicas.enumerated() {
            replica.inbox.add(
                MessageInbox.Observer(
                    hasSubscribers: { [self] in absent.withLock { !$0.contains(index) } },
                    deliver: { [self] message in received.withLock { $0[index, default: []].append(message) }
                    }))
        }
    }

    var messages: [Int: [NumberedMessage]] { received.withLock { $0 } }

    /// The first eight bytes of each message.
    func contents(at member: Int) -> [String] {
        messages[member, default: []].map { String(decoding: $0.message.content.prefix(8), as: UTF8.self) }
    }

    /// Has these members say that they have no subscriber.
    func setAbsent(_ members: Set<Int>) { absent.withLock { $0 = members } }
}

extension PlaneCluster {
    /// Publishes a message; returns whether its source should now wait.
    @discardableResult
    func publish(
        _ content: String, at member: Int, for recipients: Recipients = .everybody, isPaced: Bool = true
    )
        -> Bool
    {
        let (queue, message) = (
            replicas[member].publications, ChannelMessage(channel: bytes("changed"), content: bytes(content))
        )
        _ = queue.append(message, for: recipients, isPaced: isPaced)
        wire.run(member) { $0.takePublications(at: $1, into: &$2) }
        return queue.isCongested(for: recipients)
    }

    /// Lets time pass in steps of a millisecond until `isDone`; returns how many.
    @discardableResult
    func wait(until isDone: () -> Bool) -> Int {
        var milliseconds = 0
        while milliseconds < 20_000, !isDone() {
            wire.advance(by: .milliseconds(1))
            milliseconds += 1
        }
        return milliseconds
    }
}
