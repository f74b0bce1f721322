import GridCollections
import GridReplication

/// Messages and invalidations that wait for the end of a command, because they must not come between its replies.
struct HeldPushes {
    /// Beyond this count, the held invalidations are replaced by one that invalidates all keys.
    private static let maximumInvalidationCount = 256

    private var messages: [(ChannelMessage, pattern: GlobPattern?)] = []
    private var invalidations: [Invalidation] = []

    /// The size of the messages.
    private(set) var byteCount = 0

    var hasInvalidations: Bool { !invalidations.isEmpty }

    mutating func hold(_ message: ChannelMessage, matching pattern: GlobPattern?) {
        messages.append((message, pattern))
        byteCount += message.channel.count + message.content.count + MemoryLayout<ChannelMessage>.stride
    }

    mutating func hold(_ invalidation: Invalidation) {
        if invalidations.count == Self.maximumInvalidationCount {
            invalidations = Set(invalidations.map(\.redirectingUser)).map {
                Invalidation(of: nil, redirectingUser: $0)
            }
        }
        invalidations.append(invalidation)
    }

    /// Holds an invalidation for each key that has none yet.
    mutating func holdInvalidations(of keys: [[UInt8]]) {
        for key in keys where !invalidations.contains(Invalidation(of: [key])) {
            hold(Invalidation(of: [key]))
        }
    }

    mutating func takeMessages() -> [(ChannelMessage, pattern: GlobPattern?)] {
        byteCount = 0
        return exchange(&messages, with: [])
    }

    mutating func takeInvalidations() -> [Invalidation] { exchange(&invalidations, with: []) }
}
