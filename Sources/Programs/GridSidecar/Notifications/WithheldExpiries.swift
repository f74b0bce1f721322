import GridCollections
import GridCommands
import GridDeterminism
import GridReplication

/// Expiry events that the primary should publish, kept in case it leaves or fails before it does.
struct WithheldExpiries {
    /// Longer than the gap between two owners' expiry sweeps, and than the last steps of a leaving node.
    private static let lifetime = Duration.seconds(5)
    private static let maximumByteCount = 8 << 20

    private var groups = Queue<(messages: [KeyEvents.Message], byteCount: Int, endsAt: Instant)>()
    private var byteCount = 0

    var isEmpty: Bool { groups.isEmpty }

    /// Adds events, if any, and forgets the oldest ones.
    mutating func append(_ messages: [KeyEvents.Message], at now: Instant) {
        let added = messages.reduce(0) { $0 + $1.message.channel.count + $1.message.content.count + 128 }
        if !messages.isEmpty { groups.append((messages, added, now + Self.lifetime)) }
        byteCount += added
        while let oldest = groups.elements.first, oldest.endsAt <= now || byteCount > Self.maximumByteCount {
            byteCount -= groups.popFirst()?.byteCount ?? 0
        }
    }

    mutating func takeAll(at now: Instant) -> [KeyEvents.Message] {
        defer { self = WithheldExpiries() }
        return groups.elements.filter { now < $0.endsAt }.flatMap(\.messages)
    }
}
