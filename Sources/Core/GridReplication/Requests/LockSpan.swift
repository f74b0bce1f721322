/// How long the key locks of a ``CrossSlotTransaction`` last, as a multiple of two thirds of the write timeout.
///
/// A usual lock ends early enough that a change which waits behind a crashed coordinator still meets its timeout. A transaction that
/// needs more time asks for *long* locks, and the requests that wait for those do not time out.
package struct LockSpan: Hashable, Comparable, Sendable {
    package static let usual = LockSpan(factor: 1)
    package static let longest = LockSpan(factor: .max)

    private static var maximumFactor: Int { 64 }
    /// How many keys, and how many bytes, a transaction is expected to lock and commit well within the usual time.
    private static var usualKeyCount: Int { 4_096 }
    private static var usualByteCount: Int { 4 << 20 }

    /// From 1 to 64; the number is part of the protocol.
    package let factor: UInt8

    /// Clamps `factor` to its range.
    package init(factor: Int) { self.factor = UInt8(min(max(factor, 1), Self.maximumFactor)) }

    /// The span that a transaction of this size begins with.
    package init(keyCount: Int, byteCount: Int) {
        self.init(factor: 1 + keyCount / Self.usualKeyCount + byteCount / Self.usualByteCount)
    }

    package var isLong: Bool { factor > 1 }

    package var doubled: LockSpan { LockSpan(factor: 2 * Int(factor)) }

    package func lockTime(writeTimeout: Duration) -> Duration { writeTimeout * 2 / 3 * Int(factor) }

    /// How long after it has asked for locks a holder may still send its commit.
    ///
    /// That is half of the usual lock time, so a commit that takes as long as everything before it arrives in time. Of a long lock it
    /// is little more than a quarter, because changing many keys takes longer than locking them.
    package func trustedTime(writeTimeout: Duration) -> Duration { writeTimeout * (Int(factor) + 1) / 6 }

    package static func < (left: LockSpan, right: LockSpan) -> Bool { left.factor < right.factor }
}
