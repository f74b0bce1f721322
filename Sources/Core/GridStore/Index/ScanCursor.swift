/// Where a walk through the buckets of an index table stands.
///
/// Hashes come in the order of their reversed bits. The lowest bits of a hash decide on its bucket, so the hashes of one bucket
/// lie side by side in this order: a split divides such a stretch, and a merge joins two. What is ahead stays ahead, however the
/// index grows and shrinks. A cursor belongs to the store and slot that gave it.
///
/// Source: the order in which Redis walks through its tables for `SCAN`.
package struct ScanCursor: Hashable, Comparable, Sendable {
    /// The bits of the next hash, the lowest first.
    package let reversedHash: UInt64

    /// The beginning of every slot.
    package static let start = ScanCursor(reversedHash: 0)

    package init(reversedHash: UInt64) { self.reversedHash = reversedHash }

    package static func < (left: ScanCursor, right: ScanCursor) -> Bool {
        left.reversedHash < right.reversedHash
    }
}

/// A stretch of a scan; like its cursors, it has a meaning only in the store that gave them.
package struct ScanRange: Hashable, Sendable {
    package let start: ScanCursor
    /// `nil` for the end of the slot.
    package let end: ScanCursor?

    package init(from start: ScanCursor, to end: ScanCursor?) { (self.start, self.end) = (start, end) }

    package func contains(_ cursor: ScanCursor) -> Bool { start <= cursor && end.map { cursor < $0 } ?? true }
}
