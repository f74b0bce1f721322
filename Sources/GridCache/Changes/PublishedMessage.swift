private import GridCollections
internal import GridNode
internal import GridReplication

/// A message that a member or a Redis client has published.
public struct PublishedMessage: Hashable, Sendable {
    /// The channel that it was published to.
    public let channel: [UInt8]
    /// What was published.
    public let content: [UInt8]
    /// How many messages were dropped just before this one, because the subscriber's buffer was full.
    public let droppedCount: Int
}

/// The subscribers of channels at this member; usable from any thread.
final class ChannelSubscriptions: Sendable {
    private struct Subscriber {
        let matches: @Sendable ([UInt8]) -> Bool
        let continuation: AsyncStream<PublishedMessage>.Continuation
        var droppedCount = 0
    }

    private struct State {
        var subscribers: [UInt64: Subscriber] = [:]
        var nextNumber: UInt64 = 0
        var isFinished = false
    }

    private static let bufferedCount = 1_024

    private let state = Locked(State())

    func stream(where matches: @escaping @Sendable ([UInt8]) -> Bool) -> AsyncStream<PublishedMessage> {
        let (stream, continuation) = AsyncStream.makeStream(
            of: PublishedMessage.self, bufferingPolicy: .bufferingOldest(Self.bufferedCount))
        let number = state.withLock { state -> UInt64? in
            guard !state.isFinished else { return nil }
            state.nextNumber += 1
            state.subscribers[state.nextNumber] = Subscriber(matches: matches, continuation: continuation)
            return state.nextNumber
        }
        if let number {
            continuation.onTermination = { [weak self] _ in
                self?.state.withLock { $0.subscribers[number] = nil }
            }
        } else {
            continuation.finish()
        }
        return stream
    }

    var observer: MessageInbox.Observer {
        MessageInbox.Observer(
            hasSubscribers: { [self] in state.withLock { !$0.subscribers.isEmpty } },
            deliver: { [self] in deliver($0.message) })
    }

    func deliver(_ message: ChannelMessage) {
        let subscribers = state.withLock { $0.subscribers.filter { $0.value.matches(message.channel) } }
        // Yield outside of the lock, because the cancellation of a subscriber takes it.
        for (number, subscriber) in subscribers {
            let told = PublishedMessage(
                channel: message.channel, content: message.content, droppedCount: subscriber.droppedCount)
            let step =
                if case .dropped = subscriber.continuation.yield(told) { 1 } else { -told.droppedCount }
            guard step != 0 else { continue }
            state.withLock { state in
                let count = state.subscribers[number]?.droppedCount ?? 0
                state.subscribers[number]?.droppedCount = max(0, count + step)
            }
        }
    }

    func finish() {
        let subscribers = state.withLock { state in
            state.isFinished = true
            return Array(state.subscribers.values)
        }
        for subscriber in subscribers { subscriber.continuation.finish() }
    }
}

extension GridCache {
    /// Sends `message` to the subscribers of `channel` on all members, Redis clients included, at most once.
    ///
    /// A subscriber that reads after the message sees every write that was acknowledged before this call.
    ///
    /// - Throws: ``GridCacheError`` when the member does not serve, or the message is longer than a value may be.
    public func publish(_ message: some CacheBytes, to channel: some CacheBytes) throws(GridCacheError) {
        try healthCheck()
        let sent = ChannelMessage(channel: channel.copiedBytes, content: message.copiedBytes)
        let (byteCount, maximum) = (sent.channel.count + sent.content.count, options.maximumValueByteCount)
        guard byteCount <= maximum else { throw .valueTooLarge(byteCount: byteCount, maximum: maximum) }
        host.publish(sent)
    }

    /// The messages published to `channel` from now until shutdown; the stream buffers 1,024 for a slow subscriber.
    public func messages(on channel: some CacheBytes) -> AsyncStream<PublishedMessage> {
        subscriptions.stream { [name = channel.copiedBytes] in $0 == name }
    }

    /// The messages published from now on to any channel that matches `pattern`; see ``keys(matching:)``.
    public func messages(matching pattern: String) -> AsyncStream<PublishedMessage> {
        subscriptions.stream { [pattern = GlobPattern(Array(pattern.utf8))] in pattern.matches($0.span) }
    }
}
