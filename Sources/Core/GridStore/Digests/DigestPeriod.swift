import GridDeterminism
import GridVersioning

/// The stretch of time in which a value expires, coarser the longer it lives.
///
/// Values that expire in the same period are added up together, so that those which are about to go can be left out of a
/// comparison without looking at any of them. A period lasts between an eighth and a quarter of the life of its values, so
/// they are compared for most of it, and few periods exist at a time.
///
/// Tombstones and values that were written already expired have a period of their own, because each node drops them at a different time.
struct DigestPeriod: Hashable, BitwiseCopyable {
    /// The binary logarithm of the period's length in milliseconds, in the upper six bits, then its number.
    ///
    /// Never zero.
    let rawValue: UInt64

    /// The period of values without an expiry.
    static let never = DigestPeriod(rawValue: 63 << numberBitCount)

    /// The period of tombstones and of values that were written already expired; it lies at the beginning of time.
    static let over = DigestPeriod(rawValue: 1)

    private static let numberBitCount: UInt64 = 44
    /// About a second: shorter ones would only add to their number.
    private static let shortestExponent: UInt64 = 10

    init(rawValue: UInt64) {
        self.rawValue = rawValue
    }

    /// The period in which an entry ends.
    @inline(__always)
    init(of entry: Entry) {
        self.init(
            stampedAt: entry.timestamp >> 16,
            endingAt: entry.isTombstone ? 0 : entry.expires ? entry.endMilliseconds : nil)
    }

    /// The period of a value that was written at `wall` and ends at `expiry`, both in milliseconds.
    @inline(__always)
    init(stampedAt wall: UInt64, endingAt expiry: UInt64?) {
        guard let expiry, expiry > wall else {
            self = expiry == nil ? .never : .over
            return
        }
        let magnitude = UInt64(63 - (expiry - wall).leadingZeroBitCount)
        let exponent = max(magnitude, Self.shortestExponent + 2) - 2
        self.init(rawValue: exponent << Self.numberBitCount | expiry >> exponent)
    }

    /// Whether none of its values expires before `cutoff`; as of the beginning of time everything counts.
    func begins(after cutoff: WallTime) -> Bool {
        let exponent = rawValue >> Self.numberBitCount
        guard exponent < 63, cutoff.milliseconds > 0 else { return true }
        let number = rawValue & (1 << Self.numberBitCount - 1)
        return number << exponent > cutoff.milliseconds
    }
}
