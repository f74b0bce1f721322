private import GridCollections
import GridDeterminism
import GridIdentity
package import GridReplication

/// A message in the sequence of this node.
struct Publication: Sendable {
    let number: UInt64
    let message: ChannelMessage
    let recipients: Recipients
    /// Whether its source waits while the queue is congested, so that it need never be dropped for lack of room.
    let isPaced: Bool
}

/// The one sequence of the messages that this node publishes: any thread appends to it, and the first data plane takes from it.
///
/// The queue counts a message until the ``VisibilityBarrier`` has released it. From there on the message burdens only the
/// sources that have more for the same slow member.
package final class PublicationQueue: Sendable {
    private struct Waiter {
        let recipients: Recipients
        let resume: @Sendable () -> Void
    }

    private struct State {
        var waiting: [Publication] = []
        var number: UInt64 = 0
        var releasedNumber: UInt64 = 0
        var byteCount = 0
        var sending = MessageSender.Backlog()
        var waiters: [Waiter] = []
        var droppedCount: UInt64 = 0
        var isClosed = false

        func holdsBack(_ recipients: Recipients) -> Bool {
            !isClosed
                && (byteCount >= PublicationQueue.congestionByteCount
                    || recipients.includesAny(of: sending.congested))
        }

        mutating func takeResumable() -> [Waiter] {
            let all = exchange(&waiters, with: [])
            waiters = all.filter { holdsBack($0.recipients) }
            return all.filter { !holdsBack($0.recipients) }
        }
    }

    /// Above this many bytes at the barrier, or for one member, sources that can wait should do so.
    static let congestionByteCount = 1 << 20

    /// Identifies this process in the ``GridReplication/MessagePosition`` of its messages.
    package let stream: UInt64
    /// Above this many bytes at the barrier, or for one member, the messages of sources that cannot wait are dropped.
    let maximumByteCount: Int

    private let state = Locked(State())

    init(of node: NodeID, memoryLimitInBytes: Int) {
        var hash = StableHash()
        hash.combine(node.name)
        stream = StableHash.mix(hash.value &+ node.epoch)
        maximumByteCount = min(max(memoryLimitInBytes / 4, 16 << 20), 64 << 20)
    }

    /// Gives a message its place in the sequence; `isPaced` promises that the source uses ``resume(whenUncongestedFor:_:)``.
    ///
    /// - Returns: its number, and whether the caller has to call ``DataPlane/takePublications(at:into:)`` of the first plane;
    ///   `nil` if it was dropped.
    package func append(_ message: ChannelMessage, for recipients: Recipients, isPaced: Bool)
        -> (number: UInt64, wakesPlane: Bool)?
    {
        state.withLock { state in
            guard !state.isClosed, isPaced || state.byteCount < maximumByteCount else {
                state.droppedCount += 1
                return nil
            }
            state.number += 1
            state.byteCount += message.footprint
            state.waiting.append(
                Publication(number: state.number, message: message, recipients: recipients, isPaced: isPaced))
            return (state.number, state.waiting.count == 1)
        }
    }

    /// Whether the source of a message for these recipients should wait before it publishes more.
    package func isCongested(for recipients: Recipients) -> Bool {
        state.withLock { $0.holdsBack(recipients) }
    }

    package var lastNumber: UInt64 { state.withLock { $0.number } }

    /// Whether every message up to `number` has been delivered or dropped, or waits for a member that is out of reach.
    package func hasSent(through number: UInt64) -> Bool {
        state.withLock { $0.isClosed || number <= $0.releasedNumber && number < $0.sending.firstNumber }
    }

    /// Calls `resume` on any thread once ``isCongested(for:)`` is false; it must be brief and must not publish.
    package func resume(whenUncongestedFor recipients: Recipients, _ resume: @escaping @Sendable () -> Void) {
        update { $0.waiters.append(Waiter(recipients: recipients, resume: resume)) }
    }

    /// How many messages were dropped; one that was on its way to several members counts for each that has missed it.
    package var droppedCount: UInt64 { state.withLock { $0.droppedCount } }

    package func countDropped(_ count: Int) { state.withLock { $0.droppedCount += UInt64(count) } }

    /// Resumes all waiters, because the node has stopped.
    package func close() { update { $0.isClosed = true } }

    func take() -> [Publication] { state.withLock { exchange(&$0.waiting, with: []) } }

    /// Notes what the barrier has released since the last call, and what now waits for each member.
    func note(released: [Publication], _ sending: MessageSender.Backlog) {
        let byteCount = released.reduce(0) { $0 + $1.message.footprint }
        update { state in
            state.byteCount -= byteCount
            (state.releasedNumber, state.sending) = (released.last?.number ?? state.releasedNumber, sending)
        }
    }

    private func update(_ change: (inout State) -> Void) {
        let resumable = state.withLock { state in
            change(&state)
            return state.waiters.isEmpty ? [] : state.takeResumable()
        }
        for waiter in resumable { waiter.resume() }
    }
}

extension ChannelMessage {
    /// About how much memory it takes while it waits.
    var footprint: Int { 192 + channel.count + content.count }
}
