/// What the caller of a read knows of the length of its value.
///
/// Back-pressure needs that length before the value travels. So the first attempt of a read may end as
/// ``OperationFailure/postponed(_:)``, which tells it.
package struct RequestSize: Hashable, Sendable {
    private let rawValue: UInt32

    /// The caller would not begin the read again, so it must not be postponed.
    package static var ignored: RequestSize { RequestSize(rawValue: 0) }
    package static var unknown: RequestSize { RequestSize(rawValue: 1) }

    /// The size of a read that was postponed; that happens only once.
    package init(byteCount: Int) { rawValue = UInt32(clamping: max(byteCount, 2)) }

    private init(rawValue: UInt32) { self.rawValue = rawValue }

    package var isUnknown: Bool { rawValue == 1 }

    package var isKnown: Bool { rawValue > 1 }

    /// The length of the value, or 0 if it is not known.
    package var byteCount: Int { isKnown ? Int(rawValue) : 0 }
}
