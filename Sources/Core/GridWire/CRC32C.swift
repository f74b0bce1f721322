private import CGridChecksum

/// The CRC-32C checksum: Castagnoli polynomial 0x1EDC6F41, reflected, initial value and final mask all ones.
///
/// Eight bytes a step: by an instruction where the processor has one, else with eight tables. Both give the same.
///
/// Source: RFC 3720, appendix B.4; Kounavis and Berry, "A Systematic Approach to Building High Performance
/// Software-based CRC Generators" (2005).
package struct CRC32C: Sendable {
    /// Whether the processor has CRC-32C instructions.
    package static let isAccelerated = grid_crc32c_is_accelerated()

    private var remainder: UInt32 = .max
    private let usesTables: Bool

    /// Starts a checksum; `usesTables` avoids the processor's CRC instructions, which gives the same result.
    package init(usesTables: Bool = !isAccelerated) {
        self.usesTables = usesTables || !Self.isAccelerated
    }

    /// The checksum of everything combined so far.
    package var value: UInt32 { ~remainder }

    /// Combines `bytes`.
    ///
    /// - Complexity: O(n).
    package mutating func combine(_ bytes: Span<UInt8>) {
        guard usesTables else {
            // Safe because `grid_crc32c` does not keep the pointer, and `usesTables` is false only if the processor has the instructions.
            remainder = unsafe bytes.withUnsafeBytes {
                unsafe grid_crc32c(remainder, $0.baseAddress, $0.count)
            }
            return
        }
        combineByTables(bytes)
    }

    /// Combines the first `byteCount` bytes of `word`, eight at most, most significant first.
    mutating func combine(_ word: UInt64, byteCount: Int = 8) {
        unsafe withUnsafeBytes(of: word.bigEndian) { bytes in
            // Safe because the span does not outlive this closure.
            combine(
                unsafe Span(_unsafeElements: bytes.assumingMemoryBound(to: UInt8.self)).extracting(
                    first: byteCount))
        }
    }

    private mutating func combineByTables(_ bytes: Span<UInt8>) {
        var current = remainder
        // Safe because neither pointer escapes, every load ends within `bytes`, and a table index has at most eleven bits, for
        // 2,048 words.
        unsafe Self.tables.withUnsafeBufferPointer { tables in
            unsafe bytes.withUnsafeBytes { bytes in
                var offset = 0
                while offset + 8 <= bytes.count {
                    let word = UInt64(
                        littleEndian: unsafe bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
                    current = unsafe Self.combine(word ^ UInt64(current), tables)
                    offset += 8
                }
                while offset < bytes.count {
                    current =
                        unsafe current >> 8 ^ tables[Int(UInt8(truncatingIfNeeded: current) ^ bytes[offset])]
                    offset += 1
                }
            }
        }
        remainder = current
    }

    /// The remainder after the eight bytes of `word`, whose first byte is in the lowest bits.
    @inline(__always)
    private static func combine(_ word: UInt64, _ tables: UnsafeBufferPointer<UInt32>) -> UInt32 {
        // See the caller for why the indexes are in range.
        unsafe tables[7 << 8 | Int(word & 0xFF)] ^ tables[6 << 8 | Int(word >> 8 & 0xFF)]
            ^ tables[5 << 8 | Int(word >> 16 & 0xFF)] ^ tables[4 << 8 | Int(word >> 24 & 0xFF)]
            ^ tables[3 << 8 | Int(word >> 32 & 0xFF)] ^ tables[2 << 8 | Int(word >> 40 & 0xFF)]
            ^ tables[1 << 8 | Int(word >> 48 & 0xFF)] ^ tables[Int(word >> 56)]
    }

    /// Eight tables of 256 words: entry `[k][b]` is what byte `b` adds when `k` zero bytes follow it.
    private static let tables: [UInt32] = {
        var tables = [UInt32](repeating: 0, count: 8 * 256)
        for byte in 0..<256 {
            var remainder = UInt32(byte)
            for _ in 0..<8 { remainder = remainder & 1 == 0 ? remainder >> 1 : remainder >> 1 ^ 0x82F6_3B78 }
            tables[byte] = remainder
        }
        for position in 256..<tables.count {
            let shorter = tables[position - 256]
            tables[position] = shorter >> 8 ^ tables[Int(shorter & 0xFF)]
        }
        return tables
    }()
}
