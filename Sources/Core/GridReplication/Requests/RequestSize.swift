/// What the caller of a request knows of the length of its answer.
///
/// Back-pressure needs that length before the answer travels. So the first attempt of a request may end as
/// ``OperationFailure/postponed(_:)``, which tells it. Later attempts for a large answer may end so too, while the owner is sending
/// many such answers.
@usableFromInline
package struct RequestSize: Hashable, Sendable {
    /// When an owner may postpone an attempt; the numbers are part of the protocol.
    package enum Postponability: UInt8, Hashable, Sendable {
        case never = 0
        /// The caller does not know the size of the answer.
        case ifLarge = 1
        /// The caller has room for a large answer, but the owner may have none.
        case ifCrowded = 2
    }

    /// A request that moves more bytes is large.
    @inlinable
    package static var smallByteCount: Int { 4 << 10 }
    /// A longer answer is never sent at the first attempt.
    package static var largeByteCount: Int { 256 << 10 }
    /// With the driver's pause between attempts, a request waits some ten seconds for a crowded owner, and is then served anyway.
    package static var maximumPostponementCount: Int { 1_000 }

    @usableFromInline let rawValue: UInt32
    @usableFromInline var postponementCount: UInt32

    /// The caller would not begin the request again, so it must not be postponed.
    package static var ignored: RequestSize { RequestSize(rawValue: 0) }
    @inlinable
    package static var unknown: RequestSize { RequestSize(rawValue: 1) }

    /// The size of a request that was postponed once.
    package init(byteCount: Int) { (rawValue, postponementCount) = (UInt32(clamping: max(byteCount, 2)), 1) }

    @inlinable
    init(rawValue: UInt32) { (self.rawValue, postponementCount) = (rawValue, 0) }

    @inlinable
    package var isUnknown: Bool { rawValue == 1 }

    @inlinable
    package var isKnown: Bool { rawValue > 1 }

    /// The length of the answer, or 0 if it is not known.
    package var byteCount: Int { isKnown ? Int(rawValue) : 0 }

    package var postponability: Postponability {
        guard byteCount > Self.largeByteCount else { return isUnknown ? .ifLarge : .never }
        return postponementCount < Self.maximumPostponementCount ? .ifCrowded : .never
    }

    /// Whether the owner had no room at the last attempt, so that the next should follow a pause.
    package var awaitsOwner: Bool { postponementCount > 1 }

    /// The size after a postponement; an owner without room tells no length.
    package func postponed(byteCount: Int) -> RequestSize {
        var size = RequestSize(byteCount: max(byteCount, self.byteCount))
        size.postponementCount += postponementCount
        return size
    }
}
