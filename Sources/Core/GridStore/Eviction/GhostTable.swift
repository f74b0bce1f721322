/// Remembers, in one byte each, keys that were turned away or evicted not long ago.
///
/// Some bits of a key's hash select a cell, which stores other bits of the hash; a later key overwrites an earlier one. The false
/// positive rate is about one in a hundred.
package struct GhostTable: Sendable {
    private var traces: [UInt8] = []

    /// Makes a table that has yet to be given a size.
    package init() {}

    package var byteCount: Int { traces.count }

    /// Resizes the table, and keeps as many of its keys as fit.
    ///
    /// - Precondition: `byteCount` is a power of two.
    package mutating func resize(to byteCount: Int) {
        precondition(byteCount.nonzeroBitCount == 1, "a ghost table of \(byteCount) bytes")
        var resized = [UInt8](repeating: 0, count: byteCount)
        for index in resized.indices where !traces.isEmpty {
            resized[index] = traces[index & (traces.count - 1)]
        }
        traces = resized
    }

    /// - Precondition: the table has a size.
    package mutating func remember(_ hash: UInt64) { traces[position(of: hash)] = Self.trace(of: hash) }

    /// Whether the key is remembered; forgets it.
    package mutating func recall(_ hash: UInt64) -> Bool {
        guard !traces.isEmpty, traces[position(of: hash)] == Self.trace(of: hash) else { return false }
        traces[position(of: hash)] = 0
        return true
    }

    private func position(of hash: UInt64) -> Int { Int(truncatingIfNeeded: hash >> 24) & (traces.count - 1) }

    /// Eight bits that are never zero.
    private static func trace(of hash: UInt64) -> UInt8 { UInt8(truncatingIfNeeded: hash >> 48) | 1 }
}
