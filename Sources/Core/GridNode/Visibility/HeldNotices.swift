import GridIdentity
import GridReplication

/// A message or answer that tells a client of an event, and so must not overtake the writes before it.
enum Notice: Sendable {
    /// A message for the subscribers at one member, or at all if `receiver` is `nil`.
    case message(ChannelMessage, receiver: NodeID?)
    case answer(CompletedQuery)

    /// About how much memory it takes.
    var byteCount: Int {
        switch self {
        case .message(let message, _): 192 + message.channel.count + message.content.count
        case .answer: 192
        }
    }
}

/// The notices that wait at a ``VisibilityBarrier``, in the order in which they came.
struct HeldNotices: Sendable {
    private(set) var byteCount = 0

    /// The notices, each with the number of the last round that it waits for.
    private var queue: ArraySlice<(notice: Notice, round: UInt64)> = []
    private var lastRound: UInt64 = 0

    var isEmpty: Bool { queue.isEmpty }

    mutating func append(_ notice: Notice, until round: UInt64) {
        lastRound = max(lastRound, round)
        byteCount += notice.byteCount
        queue.append((notice, lastRound))
    }

    /// Whether a notice needs more rounds than those that are `completed`.
    func needsRound(after completed: UInt64) -> Bool { lastRound > completed }

    func hasDue(after completed: UInt64) -> Bool { queue.first.map { $0.round <= completed } ?? false }

    /// Removes and returns the first notice, if its rounds are among those that are `completed`.
    mutating func takeDue(after completed: UInt64) -> Notice? {
        guard hasDue(after: completed) else { return nil }
        let notice = queue.removeFirst().notice
        byteCount -= notice.byteCount
        // A slice keeps the elements before its start alive.
        if queue.startIndex > queue.count { queue = Array(queue)[...] }
        return notice
    }
}
