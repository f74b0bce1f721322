package import GridStore
package import GridVersioning
package import GridWire

/// How a large value differs from an earlier version of itself, so that only the difference has to travel.
///
/// The changes in between were decided by one member, one upon the other. So the delta applies to each of their results, too.
///
///     ┌──────┬──────────┬──────────────────────────────────────────────────┐
///     │ base │ offset   │ the new metadata and the bytes, as a stored form │
///     │ 12   │ variable │                                                  │
///     └──────┴──────────┴──────────────────────────────────────────────────┘
package struct ValueDelta: Hashable, Sendable {
    /// A shorter value travels as a whole.
    private static var minimumByteCount: Int { 1_024 }

    package let base: Version
    /// The bytes that differ; none if only the expiry does.
    package let range: Range<Int>
    /// Whether the changes are taken from the journal of a collection, which has them in their order.
    package private(set) var isOfCollection = false

    package static func ofCollection(since base: Version) -> ValueDelta {
        var delta = ValueDelta(base: base, range: 0..<0)
        delta.isOfCollection = true
        return delta
    }

    /// No change at all: an owner that is behind `version` refuses it, and is then sent the whole value.
    package static func offering(_ version: Version) -> ValueDelta { ValueDelta(base: version, range: 0..<0) }

    /// From this length on the bytes of a change reach a zone once; its other owners are sent an ``offering(_:)``.
    package static var minimumReferencedByteCount: Int { 32 }

    /// `nil` unless it saves at least half of a value that has `byteCount` bytes now.
    package init?(base: Version, range: Range<Int>, byteCount: Int) {
        guard byteCount >= Self.minimumByteCount, range.count <= byteCount / 2 else { return nil }
        self.init(base: base, range: range)
    }

    fileprivate init(base: Version, range: Range<Int>) {
        self.base = base
        self.range = range
    }

    /// This change and the one that was made upon its result, as one.
    func followed(by next: ValueDelta) -> ValueDelta {
        guard !range.isEmpty, !next.range.isEmpty else {
            return ValueDelta(base: base, range: range.isEmpty ? next.range : range)
        }
        return ValueDelta(
            base: base,
            range: min(range.lowerBound, next.range.lowerBound)..<max(range.upperBound, next.range.upperBound)
        )
    }

    /// Whether the bytes of the delta can be taken from an entry that is stored so.
    package func canBeTaken(from metadata: EntryMetadata, storedByteCount: Int) -> Bool {
        !metadata.isTombstone && !isOfCollection && !metadata.isCollection
            && (range.isEmpty || metadata.encoding == .raw && range.upperBound <= storedByteCount)
    }

    /// Whether it makes `version` of a value that has the version `held`.
    package func leads(from held: Version, to version: Version) -> Bool {
        held == base || held.origin == version.origin && base < held && held < version
    }
}

extension ValueDelta? {
    /// How much of a collection is sent for this change.
    package var extent: CollectionExtent {
        guard let self, self.isOfCollection else { return .whole }
        return .changes(since: self.base)
    }
}

extension WireWriter {
    /// - Precondition: the delta can be taken from the entry.
    package mutating func write(_ delta: ValueDelta, of metadata: EntryMetadata, stored: Span<UInt8>) {
        write(headOf: delta)
        writeStoredForm(
            metadata: EntryMetadata(version: metadata.version, expiry: metadata.expiry),
            stored: stored.extracting(delta.range))
    }

    /// What lies in front of the stored form.
    package mutating func write(headOf delta: ValueDelta) {
        write(delta.base)
        writeCount(delta.range.lowerBound)
    }
}

extension WireReader {
    /// Reads a delta and hands it to `body` with the new metadata and the bytes that differ.
    @_lifetime(self: copy self)
    package mutating func readDelta<Result>(_ body: (ValueDelta, EntryMetadata, Span<UInt8>) -> Result)
        throws(WireError) -> Result
    {
        let (base, offset) = (try readVersion(), try readCount(of: "offset", maximum: Int(UInt32.max)))
        let metadata = try readMetadata()
        let bytes = try readStoredBytes()
        return body(ValueDelta(base: base, range: offset..<offset + bytes.count), metadata, bytes)
    }
}
