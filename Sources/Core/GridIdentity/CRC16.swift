private import CGridChecksum

/// The CRC-16/XMODEM checksum: polynomial 0x1021, initial value 0, no reflection.
///
/// Every request of a client and every read of the store needs one.
@usableFromInline
package enum CRC16 {
    /// The checksum of `bytes` in the lower half; the upper half is zero unless there is a `{` among them.
    ///
    /// - Complexity: O(n).
    @usableFromInline
    package static func checksum(of bytes: Span<UInt8>) -> UInt32 {
        guard _fastPath(bytes.count >= 8 && grid_crc16_is_accelerated()) else {
            return portableChecksum(of: bytes)
        }
        // Safe because `grid_crc16` reads only these bytes, of which there are at least eight, and does not keep the pointer.
        return unsafe bytes.withUnsafeBytes { unsafe grid_crc16($0.baseAddress, bytes.count) }
    }

    /// The same result as ``checksum(of:)``, computed with tables on any processor.
    ///
    /// It takes eight bytes at a time. Their table lookups are independent, so the processor runs them in parallel.
    ///
    /// Source: Kounavis and Berry, "Novel Table Lookup-Based Algorithms for High-Performance CRC Generation" (2008).
    @inline(never)
    package static func portableChecksum(of bytes: Span<UInt8>) -> UInt32 {
        // Leading zeros do not change the checksum, so the incomplete group of bytes is taken first.
        let shortCount = bytes.count & 7
        var sum: UInt32 = 0
        var index = 0
        while index != shortCount {
            // Safe here and below because `index` stays within `bytes`: only complete groups of eight follow the short one.
            sum ^= added(by: unsafe bytes[unchecked: index], at: index &- shortCount)
            index &+= 1
        }
        var marks = sum
        while index != bytes.count {
            // The checksum so far is folded into the first two bytes; the brace flags of these two lookups are ignored.
            let carried =
                added(by: UInt8(truncatingIfNeeded: sum >> 8), at: 0)
                ^ added(by: UInt8(truncatingIfNeeded: sum), at: 1)
            sum = 0
            for position in 0..<8 {
                sum ^= added(by: unsafe bytes[unchecked: index &+ position], at: position)
            }
            marks |= sum
            sum ^= carried
            index &+= 8
        }
        return sum & 0xFFFF | marks & ~0xFFFF
    }

    /// The contribution of `byte` at `position`, modulo eight, in its group.
    @inline(__always)
    private static func added(by byte: UInt8, at position: Int) -> UInt32 {
        table[(position & 7) &<< 8 &+ Int(byte)]
    }

    /// The contribution of each byte value at each position of a group, from seven following bytes down to none.
    ///
    /// A `{` also sets a flag above the 16 checksum bits, a different one for each position, so that two braces do not cancel out.
    private static let table = InlineArray<2_048, UInt32> { index in
        let (position, byte) = (index >> 8, UInt8(index & 255))
        var remainder = UInt16(byte) << 8
        for _ in 0..<(8 - position) * 8 { remainder = remainder << 1 ^ (remainder >> 15) * 0x1021 }
        return UInt32(remainder) | (byte == UInt8(ascii: "{") ? 1 << (16 + position) : 0)
    }
}
