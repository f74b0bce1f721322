package import GridDeterminism
package import GridVersioning

/// A byte range of a value, with the offsets of `GETRANGE`.
package struct ValuePart: Hashable, Sendable {
    /// The first byte; −1 is the last one of the value, and so on.
    package let start: Int64
    /// The last byte, which is included.
    package let end: Int64

    package static var whole: ValuePart { ValuePart(start: 0, end: -1) }
    /// The empty range, for a caller that needs only the ``EntryOutline``.
    package static var nothing: ValuePart { ValuePart(start: 1, end: 0) }

    package init(start: Int64, end: Int64) {
        self.start = start
        self.end = end
    }

    /// Where the part lies in a value of that length; empty where there is nothing of it.
    package func range(inByteCount byteCount: Int) -> Range<Int> {
        let first = position(of: start, byteCount)
        let last = min(position(of: end, byteCount), byteCount - 1)
        // Without the second test, two negative offsets in the wrong order could both be clamped to 0 and select the first byte.
        guard first <= last, !(start < 0 && end < 0 && start > end) else { return 0..<0 }
        return first..<last + 1
    }

    private func position(of index: Int64, _ byteCount: Int) -> Int {
        let fromStart = index < 0 ? index.addingReportingOverflow(Int64(byteCount)).partialValue : index
        return Int(max(0, fromStart))
    }
}

/// What is known of a live entry without its value.
package struct EntryOutline: Hashable, Sendable {
    package let version: Version
    package let expiry: WallTime?
    /// The length of the whole value, not compressed.
    package let byteCount: Int
    /// Whether its label has an ``ItemMark``.
    package let hasItemMark: Bool
    /// The kind of a collection, or `nil` for a string; for a collection, ``byteCount`` is the memory that it takes.
    package let kind: CollectionKind?

    package init(
        version: Version, expiry: WallTime?, byteCount: Int, hasItemMark: Bool = false,
        kind: CollectionKind? = nil
    ) {
        self.hasItemMark = hasItemMark
        self.kind = kind
        self.version = version
        self.expiry = expiry
        self.byteCount = byteCount
    }
}
