import GridDeterminism
import GridIdentity

/// The batches in flight to one peer whose acknowledgements may wait for other traffic, as in TCP (RFC 1122, section 4.2.3.2).
///
/// An acknowledgement on its own costs a system call and a wake-up, as much as a small batch. The last two places of the window
/// are never delayed: the first of them brings the earlier acknowledgements along, and the other keeps the link busy meanwhile. So
/// a link whose window is in use, because it is long or loaded, has no delays. Small delayed batches share a place, since a pair of
/// members in a large cluster exchanges little else.
///
/// When somebody begins to wait for a delayed batch, the sender *prompts* the peer with a ping, whose answer brings the acknowledgement.
struct DelayedAcknowledgements: Sendable {
    static let maximumDelay = Duration.milliseconds(200)
    private static let smallByteCount = 2 << 10
    private static let smallBatchesPerPlace = 8

    private var batches: [(request: PeerRequest.Key, isSmall: Bool)] = []
    private var smallCount = 0

    /// Whether the acknowledgement of a batch may wait; not for the first batch after a pause, since no other is likely to
    /// follow.
    static func arePossible(freePlaceCount: Int, sentAt: Instant, at now: Instant) -> Bool {
        freePlaceCount > 2 && sentAt != .zero && now < sentAt + maximumDelay
    }

    var count: Int { batches.count }

    /// How many fewer places of the window the batches take than one each.
    var savedPlaceCount: Int { smallCount - smallCount / Self.smallBatchesPerPlace }

    mutating func insert(_ batch: PeerRequest.Key, byteCount: Int) {
        let isSmall = byteCount <= Self.smallByteCount
        batches.append((batch, isSmall))
        if isSmall { smallCount += 1 }
    }

    /// Returns whether the batch was one of them; its round trip then says nothing about the link.
    @discardableResult
    mutating func remove(_ batch: PeerRequest.Key) -> Bool {
        guard let index = batches.firstIndex(where: { $0.request == batch }) else { return false }
        if batches.remove(at: index).isSmall { smallCount -= 1 }
        return true
    }
}
