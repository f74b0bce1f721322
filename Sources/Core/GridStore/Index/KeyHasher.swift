private import GridDeterminism

/// The keyed hash of the index.
///
/// Clients choose keys, so they must not be able to find collisions without knowing the seed. Sixteen bytes at a time are combined
/// with secret words and multiplied, and the two halves of the product are folded together. The hash is never sent, and affects
/// nothing that other nodes see.
///
/// Source: Black, Halevi, Krawczyk, Krovetz, Rogaway, "UMAC: Fast and Secure Message Authentication" (CRYPTO 1999), for
/// products of keyed words; folding the product is due to Wang Yi's wyhash.
struct KeyHasher: Sendable {
    private let secrets: (UInt64, UInt64, UInt64, UInt64)

    init(seed: UInt64) {
        let first = StableHash.mix(seed)
        let second = StableHash.mix(first ^ 0x5851_F42D_4C95_7F2D)
        let third = StableHash.mix(second &+ 0x9E37_79B9_7F4A_7C15)
        secrets = (first, second, third, StableHash.mix(third ^ seed))
    }

    /// The hash of `bytes`.
    ///
    /// - Complexity: O(n).
    @inline(__always)
    func hash(_ bytes: Span<UInt8>) -> UInt64 {
        unsafe bytes.withUnsafeBytes { buffer in
            let count = buffer.count
            var state = secrets.0 ^ UInt64(truncatingIfNeeded: count)
            let left: UInt64
            let right: UInt64
            // Safe because every loaded word lies within the buffer; the last words may overlap earlier ones.
            if _fastPath(count >= 8) {
                var offset = 0
                if count > 16 {
                    repeat {
                        state = Self.fold(
                            unsafe Self.word(buffer, offset) ^ secrets.1,
                            unsafe Self.word(buffer, offset &+ 8) ^ state)
                        offset &+= 16
                    } while offset &+ 16 < count
                    offset = count &- 16
                }
                (left, right) = unsafe (Self.word(buffer, offset), Self.word(buffer, count &- 8))
            } else {
                var short: UInt64 = 0
                // Safe because every index is below `count`.
                for index in 0..<count { short = short << 8 | UInt64(unsafe buffer[index]) }
                (left, right) = (short, 0)
            }
            return Self.fold(Self.fold(left ^ secrets.2, right ^ state), secrets.3)
        }
    }

    @inline(__always)
    private static func word(_ buffer: UnsafeRawBufferPointer, _ offset: Int) -> UInt64 {
        // Safe because the caller has checked that eight bytes are left at `offset`.
        UInt64(
            littleEndian: unsafe buffer.baseAddress.unsafelyUnwrapped.loadUnaligned(
                fromByteOffset: offset, as: UInt64.self))
    }

    @inline(__always)
    private static func fold(_ left: UInt64, _ right: UInt64) -> UInt64 {
        let product = left.multipliedFullWidth(by: right)
        return product.high ^ product.low
    }
}
