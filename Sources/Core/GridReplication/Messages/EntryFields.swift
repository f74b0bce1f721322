private import GridDeterminism
private import GridIdentity
package import GridStore
private import GridVersioning
package import GridWire

/// How one entry travels: exactly as it is stored, compressed bytes included.
///
///     ┌───────────┬─────┬───────────┬────────┬───────┬──────────┬───────────────┬────────────┬───────┐
///     │ key count │ key │ timestamp │ origin │ flags │ [expiry] │ [full count]  │ byte count │ bytes │
///     │ variable  │     │ 8         │ 4      │ 1     │ 8        │ variable      │ variable   │       │
///     └───────────┴─────┴───────────┴────────┴───────┴──────────┴───────────────┴────────────┴───────┘
///
/// The flags are 1 tombstone, 2 expires, 4 compressed with LZ4, and 8 extended. Flag 2 adds the expiry in milliseconds, and flag
/// 4 the full count, which is the uncompressed length. With flag 8 an extension area, as counted bytes, precedes the byte count.
/// It is a list of fields, each a number as a variable integer and counted bytes:
///
/// - Field 1 has the ``CollectionKind`` of a collection in one byte. A tombstone with it holds the removals of an emptied
///   collection.
/// - Field 2, which is empty, marks a small value that was written on a condition, so that eviction treats it as a lock.
/// - Field 3, which is empty, says that the bytes begin with an ``EntryLabel``. The full count is then the length of the value
///   behind the label, which is compressed if it is stored shorter.
///
/// A reader ignores an even field that it does not know. An unknown odd field makes it skip the entry and drop older values of
/// the key.
private enum EntryFlags {
    static let tombstone: UInt8 = 1
    static let expires: UInt8 = 2
    static let compressed: UInt8 = 4
    static let extended: UInt8 = 8
    static let known: UInt8 = 15
    static let kindField: UInt8 = 1
    static let claimField: UInt8 = 2
    static let labelField: UInt8 = 3
}

/// The longest value that a message may claim to hold; the store checks its own, smaller limit.
private let maximumStoredByteCount = Int(UInt32.max)

extension WireWriter {
    /// Writes an entry as it is stored.
    package mutating func writeEntry(
        key: Span<UInt8>, metadata: EntryMetadata, stored: Span<UInt8>
    ) {
        writeCountedBytes(key)
        writeStoredForm(metadata: metadata, stored: stored)
    }

    /// Writes everything of an entry but its key.
    package mutating func writeStoredForm(metadata: EntryMetadata, stored: Span<UInt8>) {
        write(metadata.version)
        var flags: UInt8 = metadata.isTombstone ? EntryFlags.tombstone : 0
        if metadata.expiry != nil { flags |= EntryFlags.expires }
        switch metadata.encoding {
        case .raw: break
        case .lz4: flags |= EntryFlags.compressed
        case .labelled: flags |= EntryFlags.compressed | EntryFlags.extended
        case .collection: flags |= EntryFlags.extended
        }
        if metadata.isClaimed { flags |= EntryFlags.extended }
        write(flags)
        if let expiry = metadata.expiry { write(expiry.milliseconds) }
        if flags & EntryFlags.compressed != 0 {
            writeCount(metadata.valueByteCount(storedByteCount: stored.count))
        }
        if flags & EntryFlags.extended != 0 { writeExtensionArea(of: metadata) }
        writeCountedBytes(stored)
    }

    private mutating func writeExtensionArea(of metadata: EntryMetadata) {
        var area: [UInt8] = metadata.collectionKind.map { [EntryFlags.kindField, 1, $0.rawValue] } ?? []
        if metadata.isClaimed { area += [EntryFlags.claimField, 0] }
        if metadata.isLabelled { area += [EntryFlags.labelField, 0] }
        writeCountedBytes(area.span)
    }
}

extension WireReader {
    /// Borrows the bytes that follow the metadata of an entry.
    @_lifetime(copy self)
    package mutating func readStoredBytes() throws(WireError) -> Span<UInt8> {
        try readCountedBytes("value", maximum: maximumStoredByteCount)
    }

    /// Reads everything of an entry but its key.
    @_lifetime(self: copy self)
    package mutating func readStoredForm() throws(WireError) -> StoredForm {
        let metadata = try readMetadata()
        let stored = try readCountedBytes("value", maximum: maximumStoredByteCount)
        return StoredForm(metadata: metadata, copying: stored)
    }

    @_lifetime(self: copy self)
    package mutating func readMetadata() throws(WireError) -> EntryMetadata {
        let timestamp = HybridTimestamp(packed: try readUInt64())
        let version = Version(timestamp: timestamp, origin: OriginTag(rawValue: try readUInt32()))
        let flags = try readUInt8()
        guard flags & ~EntryFlags.known == 0 else {
            throw .invalidValue(field: "entry flags", value: UInt64(flags))
        }
        var expiry: WallTime?
        if flags & EntryFlags.expires != 0 { expiry = WallTime(milliseconds: try readUInt64()) }
        var (encoding, isClaimed) = (EntryMetadata.Encoding.raw, false)
        if flags & EntryFlags.compressed != 0 {
            let byteCount = try readCount(of: "uncompressed value", maximum: maximumStoredByteCount)
            encoding = .lz4(uncompressedByteCount: byteCount)
        }
        if flags & EntryFlags.extended != 0, try !readExtensionArea(amending: &encoding, &isClaimed) {
            // This node cannot serve the entry, but must still drop older values of the key.
            return .tombstone(version: version.predecessor)
        }
        let metadata = EntryMetadata(
            version: version, expiry: expiry, encoding: encoding, isClaimed: isClaimed)
        return flags & EntryFlags.tombstone == 0
            ? metadata : .tombstone(version: version, emptying: metadata.collectionKind)
    }

    /// Returns whether the entry can be served without the fields of its extension area that are not known.
    @_lifetime(self: copy self)
    private mutating func readExtensionArea(
        amending encoding: inout EntryMetadata.Encoding, _ isClaimed: inout Bool
    ) throws(WireError) -> Bool {
        var area = WireReader(try readCountedBytes("entry extension", maximum: maximumStoredByteCount))
        while area.remainingByteCount > 0 {
            let field = try area.readVariableInteger()
            if field == EntryFlags.kindField, encoding == .raw {
                let bytes = try area.readCountedBytes("entry field", maximum: maximumStoredByteCount)
                guard bytes.count == 1, let kind = CollectionKind(rawValue: bytes[0]) else { return false }
                encoding = .collection(kind)
                continue
            }
            if field == EntryFlags.labelField, case .lz4(let byteCount) = encoding {
                encoding = .labelled(valueByteCount: byteCount)
            } else if field == EntryFlags.claimField {
                isClaimed = true
            } else if !field.isMultiple(of: 2) {
                return false
            }
            _ = try area.readCountedBytes("entry field", maximum: maximumStoredByteCount)
        }
        return true
    }
}
