/// What the caller of a request knows of the length of its answer.
///
/// Back-pressure needs that length before the answer travels. So the first attempt of a request may end as
/// ``OperationFailure/postponed(_:)``, which tells it.
@usableFromInline
package struct RequestSize: Hashable, Sendable {
    /// A request that moves more bytes is large.
    @inlinable
    package static var smallByteCount: Int { 4 << 10 }

    @usableFromInline let rawValue: UInt32

    /// The caller would not begin the request again, so it must not be postponed.
    package static var ignored: RequestSize { RequestSize(rawValue: 0) }
    @inlinable
    package static var unknown: RequestSize { RequestSize(rawValue: 1) }

    /// The size of a request that was postponed; that happens only once.
    package init(byteCount: Int) { rawValue = UInt32(clamping: max(byteCount, 2)) }

    @inlinable
    init(rawValue: UInt32) { self.rawValue = rawValue }

    @inlinable
    package var isUnknown: Bool { rawValue == 1 }

    @inlinable
    package var isKnown: Bool { rawValue > 1 }

    /// The length of the answer, or 0 if it is not known.
    package var byteCount: Int { isKnown ? Int(rawValue) : 0 }
}
