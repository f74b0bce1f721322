private import GridCollections
import GridDeterminism

/// An entry as it lies in a shard, borrowed while the shard is locked.
///
/// Unlike an ``Entry`` it cannot outlive the borrow, so it may be handed to the store's callers.
struct StoredEntry: ~Escapable, Sendable {
    let key: Span<UInt8>
    let metadata: EntryMetadata
    /// The value as stored.
    let stored: Span<UInt8>
    private let dictionary: LZ4Dictionary

    @_lifetime(copy key, copy stored)
    init(key: Span<UInt8>, metadata: EntryMetadata, stored: Span<UInt8>, dictionary: LZ4Dictionary) {
        self.key = key
        self.metadata = metadata
        self.stored = stored
        self.dictionary = dictionary
    }

    /// Calls `body` with the entry in a form that any store can take: as it is stored, unless that needs the dictionary.
    func withPortableForm<Result, Failure: Error>(
        _ body: (EntryMetadata, Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        guard dictionary.covers(byteCount: metadata.encoding.claimedByteCount) else {
            return try body(metadata, stored)
        }
        guard !metadata.isLabelled else {
            let bytes = labelAndValue
            return try body(metadata, bytes.span)
        }
        let expanded = metadata.encoded(as: .raw)
        return try withValue { (value) throws(Failure) in try body(expanded, value) }
    }

    /// A copy of the label with the value behind it, not compressed.
    var labelAndValue: [UInt8] {
        var bytes = [UInt8](copying: stored.extracting(first: labelByteCount))
        withValue { bytes.append(copying: $0) }
        return bytes
    }

    private var labelByteCount: Int { metadata.isLabelled ? EntryLabel.byteCount(beginning: stored) ?? 0 : 0 }

    /// Calls `body` with the value, not compressed.
    @inline(__always)
    func withValue<Result, Failure: Error>(
        _ body: (Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        guard metadata.encoding != .raw else { return try body(stored) }
        let (block, byteCount) = (
            stored.extracting(droppingFirst: labelByteCount), metadata.encoding.claimedByteCount
        )
        if metadata.isLabelled, block.count == byteCount { return try body(block) }
        return try withExpandedLZ4(block, uncompressedByteCount: byteCount, dictionary: dictionary) {
            (value) throws(Failure) in
            guard let value else {
                preconditionFailure("a compressed value was not checked when it was merged")
            }
            return try body(value)
        }
    }
}

extension Entry {
    /// Calls `body` with the entry, which must stay in place meanwhile.
    @inline(__always)
    func withStoredEntry<Result, Failure: Error>(
        _ dictionary: LZ4Dictionary, _ body: (StoredEntry) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        // Safe because the caller holds the shard's lock or is a registered reader, so the bytes stay in place.
        try body(
            StoredEntry(
                key: unsafe keyBytes.span, metadata: metadata, stored: unsafe storedBytes.span,
                dictionary: dictionary))
    }

    var outline: EntryOutline {
        @inline(__always) get {
            EntryOutline(
                version: version, expiry: metadata.expiry, byteCount: uncompressedByteCount,
                hasItemMark: isLabelled && label.hasItemMark, kind: collectionKind)
        }
    }

    /// Calls `body` with a part of the value; returns whether much more than that part had to be decompressed.
    func visit(_ part: ValuePart, _ dictionary: LZ4Dictionary, _ body: (Span<UInt8>, EntryOutline) -> Void)
        -> Bool
    {
        let outline = outline
        let range = isCollection ? 0..<0 : part.range(inByteCount: outline.byteCount)
        guard isCompressed, !isLabelledRawValue, !range.isEmpty else {
            // Safe because the caller keeps the entry in place.
            body(unsafe storedBytes.span.extracting(droppingFirst: labelByteCount).extracting(range), outline)
            return false
        }
        unsafe withUnsafeTemporaryAllocation(of: UInt8.self, capacity: range.upperBound) { room in
            let target = unsafe UnsafeMutableBufferPointer(rebasing: room[..<range.upperBound])
            // Safe because `expandValue` initialises all of `target`.
            _ = unsafe expandValue(dictionary, into: target)
            body(unsafe UnsafeBufferPointer(target).span.extracting(range), outline)
        }
        return range.lowerBound > max(Self.largeByteCount, 8 * range.count)
    }

    /// A copy of the value, not compressed.
    func valueCopy(_ dictionary: LZ4Dictionary) -> [UInt8] {
        // Safe because the caller keeps the entry in place, and the array copies the bytes.
        guard isCompressed else { return unsafe [UInt8](storedBytes) }
        return unsafe [UInt8](unsafeUninitializedCapacity: uncompressedByteCount) { buffer, byteCount in
            byteCount = unsafe expandValue(dictionary, into: buffer)
        }
    }

    /// Copies the value, not compressed, to the beginning of `buffer`, as far as it fits; returns its length.
    @inline(__always)
    func copyValue(_ dictionary: LZ4Dictionary, into buffer: inout MutableSpan<UInt8>) -> Int {
        guard !isCompressed else { return copyExpandedValue(dictionary, into: &buffer) }
        // Safe because the caller keeps the entry in place.
        unsafe Self.copy(storedBytes, into: &buffer)
        return storedByteCount
    }

    @inline(never)
    private func copyExpandedValue(_ dictionary: LZ4Dictionary, into buffer: inout MutableSpan<UInt8>) -> Int
    {
        _ = unsafe buffer.withUnsafeMutableBufferPointer { target in
            unsafe expandValue(dictionary, into: target)
        }
        return uncompressedByteCount
    }

    /// Expands a compressed value as far as it fits into `target`; returns how many bytes that is.
    @unsafe private func expandValue(
        _ dictionary: LZ4Dictionary, into target: UnsafeMutableBufferPointer<UInt8>
    ) -> Int {
        let expectedByteCount = min(uncompressedByteCount, target.count)
        // Safe because the caller keeps the entry in place and `target` valid.
        let block = unsafe UnsafeBufferPointer(rebasing: storedBytes[labelByteCount...])
        guard !isLabelledRawValue else {
            return unsafe target.update(fromContentsOf: block.prefix(expectedByteCount))
        }
        let byteCount = unsafe expandLZ4(block, dictionary: dictionary, into: target)
        precondition(byteCount == expectedByteCount, "a compressed value was not checked when it was merged")
        return byteCount
    }

    @inline(__always)
    @unsafe private static func copy(
        _ source: UnsafeBufferPointer<UInt8>, into buffer: inout MutableSpan<UInt8>
    ) {
        let byteCount = min(source.count, buffer.count)
        unsafe buffer.withUnsafeMutableBufferPointer { target in
            // Safe because both buffers hold `byteCount` bytes, and the caller has exclusive access to `buffer`.
            guard byteCount > 0 else { return }
            unsafe UnsafeMutableRawPointer(target.baseAddress.unsafelyUnwrapped)
                .copyMemory(from: source.baseAddress.unsafelyUnwrapped, byteCount: byteCount)
        }
    }
}
