private import CLZ4
private import GridCollections

/// Compresses values before they are stored.
struct ValueCompressor: Sendable {
    /// Smaller values stay as they are, unless the dictionary covers them.
    private let thresholdInBytes: Int
    private let small: DictionaryCompressor?
    let dictionary: LZ4Dictionary

    init(_ configuration: StoreConfiguration) {
        thresholdInBytes = configuration.compressionThresholdInBytes ?? .max
        small =
            configuration.trainsDictionary && configuration.compressionThresholdInBytes != nil
            ? DictionaryCompressor() : nil
        dictionary = small?.dictionary ?? .none
    }

    /// Whether a value of this length is a candidate for compression.
    @inline(__always)
    func isWorthTrying(byteCount: Int) -> Bool {
        byteCount >= thresholdInBytes || dictionary.covers(byteCount: byteCount)
    }

    /// Calls `body` with a label and `value` as they are to be stored; the label may be empty.
    func withStoredForm<R, E: Error>(
        of value: Span<UInt8>, behind label: Span<UInt8>,
        _ body: (Span<UInt8>, EntryMetadata.Encoding) throws(E) -> R
    ) throws(E) -> R {
        try withStoredForm(of: value) { (stored, encoding) throws(E) -> R in
            guard !label.isEmpty else { return try body(stored, encoding) }
            var bytes = [UInt8](copying: label)
            bytes.append(copying: stored)
            return try body(bytes.span, .labelled(valueByteCount: value.count))
        }
    }

    /// Calls `body` with `value` as it is to be stored: compressed when that saves at least an eighth.
    @inline(__always)
    func withStoredForm<R, E: Error>(
        of value: Span<UInt8>, _ body: (Span<UInt8>, EntryMetadata.Encoding) throws(E) -> R
    ) throws(E) -> R {
        isWorthTrying(byteCount: value.count) ? try compress(value, body) : try body(value, .raw)
    }

    @inline(never)
    private func compress<R, E: Error>(
        _ value: Span<UInt8>, _ body: (Span<UInt8>, EntryMetadata.Encoding) throws(E) -> R
    ) throws(E) -> R {
        // A block that does not fit into seven eighths is not worth expanding on every read.
        let capacity = value.count - value.count / 8
        return unsafe try withUnsafeTemporaryAllocation(of: UInt8.self, capacity: capacity) {
            (target) throws(E) -> R in
            let byteCount = unsafe value.withUnsafeBufferPointer { source in
                if dictionary.covers(byteCount: source.count), let small {
                    return unsafe small.compress(UnsafeRawBufferPointer(source), into: target)
                }
                // Safe because LZ4 reads `source.count` bytes and writes at most `capacity`; it returns zero if the block does not fit.
                return unsafe LZ4_compress_default(
                    source.baseAddress, target.baseAddress, Int32(source.count), Int32(capacity))
            }
            guard byteCount > 0 else { return try body(value, .raw) }
            let block = unsafe UnsafeBufferPointer(rebasing: target[..<Int(byteCount)])
            return try body(unsafe block.span, .lz4(uncompressedByteCount: value.count))
        }
    }
}

/// Calls `body` with the value that `block` expands to, or with `nil` when that is not exactly
/// `uncompressedByteCount` bytes.
///
/// The expansion never writes more than that, so the caller bounds what a forged block may cost.
func withExpandedLZ4<R, E: Error>(
    _ block: Span<UInt8>, uncompressedByteCount: Int, dictionary: LZ4Dictionary = .none,
    _ body: (Span<UInt8>?) throws(E) -> R
) throws(E) -> R {
    guard !block.isEmpty, uncompressedByteCount > 0 else { return try body(nil) }
    return unsafe try withUnsafeTemporaryAllocation(of: UInt8.self, capacity: uncompressedByteCount) {
        (target) throws(E) -> R in
        let byteCount = unsafe block.withUnsafeBufferPointer { source in
            // Safe because this variant of LZ4 checks every read and write against the two counts.
            unsafe LZ4_decompress_safe_usingDict(
                source.baseAddress, target.baseAddress, Int32(source.count), Int32(uncompressedByteCount),
                dictionary.start, dictionary.byteCount)
        }
        guard Int(byteCount) == uncompressedByteCount else { return try body(nil) }
        return try body(unsafe UnsafeBufferPointer(target).span)
    }
}

/// Expands the beginning of `block`, as much as fits into `target`; returns how many bytes that is.
@unsafe func expandLZ4(
    _ block: UnsafeBufferPointer<UInt8>, dictionary: LZ4Dictionary,
    into target: UnsafeMutableBufferPointer<UInt8>
) -> Int {
    guard let source = block.baseAddress, let start = target.baseAddress, !target.isEmpty else { return 0 }
    let capacity = Int32(clamping: target.count)
    // Safe because LZ4 checks reads and writes against the counts; a negative result means that the block is corrupt.
    return Int(
        unsafe LZ4_decompress_safe_partial_usingDict(
            source, start, Int32(block.count), capacity, capacity, dictionary.start, dictionary.byteCount))
}
