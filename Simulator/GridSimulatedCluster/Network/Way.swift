package import GridDeterminism

/// The way from one member to another.
package struct Way {
    /// Whether a partition keeps what is sent from arriving.
    package var isCut = false
    /// The number of the flap that takes the way down and up again, if one does.
    package var flap: Int?
    /// Whether the way is down because it flaps.
    var isDown = false
    /// Until when what is sent is held back.
    package var cloggedUntil = Instant.zero
    /// When the line has sent everything that it was given.
    package private(set) var freeAt = Instant.zero
    /// How many connections were made.
    var connectionCount: UInt64 = 0
    /// What each packet takes in addition, because the members are in different zones.
    var zoneDelay = Duration.zero
    /// All bytes of streams and datagrams, without retransmissions.
    package private(set) var sentByteCount = 0

    /// Whether what is sent does not arrive.
    package var isBlocked: Bool { isCut || isDown }

    /// The way is open and stays so.
    package mutating func heal() { (isCut, flap, isDown) = (false, nil, false) }

    /// Puts the bytes of one segment on the line; returns when the last of them has left.
    mutating func transmit(byteCount: Int, at now: Instant, _ conditions: NetworkConditions) -> Instant {
        sentByteCount += byteCount
        guard let rate = conditions.bytesPerSecond else { return now }
        freeAt = max(freeAt, now) + .nanoseconds(byteCount * 1_000_000_000 / rate)
        return freeAt
    }
}
