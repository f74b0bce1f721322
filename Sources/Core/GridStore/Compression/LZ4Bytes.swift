private import CLZ4

/// Blocks of LZ4 for bytes outside of the store.
package enum LZ4Bytes {
    /// Compresses `bytes`; returns `nil` if that does not save a sixteenth.
    package static func compress(_ bytes: [UInt8]) -> [UInt8]? {
        let capacity = bytes.count - bytes.count / 16 - 1
        guard capacity > 0, bytes.count <= Int(LZ4_MAX_INPUT_SIZE) else { return nil }
        // Safe because LZ4 checks both counts; it returns zero if the block does not fit.
        let block = unsafe [UInt8](unsafeUninitializedCapacity: capacity) { target, count in
            count = unsafe bytes.withUnsafeBytes { source in
                Int(
                    unsafe LZ4_compress_default(
                        source.baseAddress, target.baseAddress, Int32(source.count), Int32(capacity)))
            }
        }
        return block.isEmpty ? nil : block
    }

    /// Decompresses `block`; returns `nil` unless the result has exactly `byteCount` bytes.
    package static func expand(_ block: Span<UInt8>, toByteCount byteCount: Int) -> [UInt8]? {
        // No block stands for more than 255 times its length.
        guard byteCount > 0, byteCount <= Int(LZ4_MAX_INPUT_SIZE), block.count <= byteCount,
            byteCount / 256 < block.count
        else { return nil }
        // Safe because this variant of LZ4 checks every read and write against the two counts.
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: byteCount) { target, count in
            count = unsafe block.withUnsafeBytes { source in
                max(
                    0,
                    Int(
                        unsafe LZ4_decompress_safe(
                            source.baseAddress, target.baseAddress, Int32(source.count), Int32(byteCount))))
            }
        }
        return bytes.count == byteCount ? bytes : nil
    }
}
