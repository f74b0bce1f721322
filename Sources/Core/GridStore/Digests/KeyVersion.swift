private import GridDeterminism
package import GridVersioning

/// One version of one key in fourteen bytes: what owners compare instead of entries.
///
/// Stamp and origin name the write almost by themselves; the hash of the key tells which versions belong to one key.
/// The values are part of the protocol: they are the same at every node.
package struct KeyVersion: Hashable, Comparable, Sendable {
    /// The packed ``HybridTimestamp``.
    package let timestamp: UInt64
    /// An unseeded hash of the key's bytes, which is the same on every node.
    package let keyHash: UInt32
    /// The upper half of the ``OriginTag``.
    ///
    /// Two origins with the same key and timestamp hardly ever differ in the lower half alone.
    package let origin: UInt16

    package init(timestamp: UInt64, keyHash: UInt32, origin: UInt16) {
        self.timestamp = timestamp
        self.keyHash = keyHash
        self.origin = origin
    }

    package init(_ version: Version, ofKey key: Span<UInt8>) {
        self.init(
            timestamp: version.timestamp.packed, keyHash: Self.keyHash(of: key),
            origin: UInt16(truncatingIfNeeded: version.origin.rawValue >> 16))
    }

    /// A hash of the whole, in which every input bit flips half of the output bits.
    package var hash: UInt64 {
        let name = (UInt64(keyHash) << 16 | UInt64(origin)) &* 0xD6E8_FEB8_6659_FD93
        return StableHash.mix(timestamp &* 0x9E37_79B9_7F4A_7C15 ^ name)
    }

    /// A short name of the version, unique enough among the versions of one slot.
    package var shortName: UInt32 { UInt32(truncatingIfNeeded: hash >> 32) }

    /// Orders by the version, as merging does, and versions that two keys share by the keys' hashes.
    package static func < (left: KeyVersion, right: KeyVersion) -> Bool {
        (left.timestamp, left.origin, left.keyHash) < (right.timestamp, right.origin, right.keyHash)
    }

    /// A hash of the bytes of a key: eight at a time, because every write of an owner needs it.
    @inline(__always)
    package static func keyHash(of key: Span<UInt8>) -> UInt32 {
        let multiplier: UInt64 = 0x9E37_79B9_7F4A_7C15
        let state = unsafe key.withUnsafeBytes { bytes in
            var state = UInt64(truncatingIfNeeded: bytes.count) &* multiplier
            var offset = 0
            while offset + 8 <= bytes.count {
                // Safe because eight bytes are left at `offset`.
                let word = UInt64(
                    littleEndian: unsafe bytes.loadUnaligned(fromByteOffset: offset, as: UInt64.self))
                state = (state ^ word) &* multiplier
                state ^= state >> 32
                offset += 8
            }
            var last: UInt64 = 0
            while offset < bytes.count {
                last = last << 8 | UInt64(unsafe bytes[offset])
                offset += 1
            }
            return state ^ last
        }
        return UInt32(truncatingIfNeeded: StableHash.mix(state))
    }
}
