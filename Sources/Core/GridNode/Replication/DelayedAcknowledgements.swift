import GridDeterminism

/// The batches in flight to one peer whose acknowledgements may wait for other traffic, as in TCP (RFC 1122, section 4.2.3.2).
///
/// An acknowledgement on its own costs a system call and a wake-up, as much as a small batch. The last two places of the window
/// are never delayed: the first of them brings the earlier acknowledgements along, and the other keeps the link busy meanwhile. So
/// a link whose window is in use, because it is long or loaded, has no delays.
struct DelayedAcknowledgements: Sendable {
    static let maximumDelay = Duration.milliseconds(10)

    private var batches: [PeerRequest.Key] = []

    /// Whether the acknowledgement of a batch may wait; not for the first batch after a pause, since no other is likely to
    /// follow.
    static func arePossible(freePlaceCount: Int, sentAt: Instant, at now: Instant) -> Bool {
        freePlaceCount > 2 && sentAt != .zero && now < sentAt + maximumDelay
    }

    mutating func insert(_ batch: PeerRequest.Key) { batches.append(batch) }

    /// Returns whether the batch was one of them; its round trip then says nothing about the link.
    @discardableResult
    mutating func remove(_ batch: PeerRequest.Key) -> Bool {
        batches.firstIndex(of: batch).map { batches.remove(at: $0) } != nil
    }
}
