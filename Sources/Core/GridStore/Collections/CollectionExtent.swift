package import GridDeterminism
package import GridVersioning

/// How much of a large collection the caller wants.
package enum CollectionExtent: Hashable, Sendable {
    /// The flat form, or a reference if the collection is too large to be merged at once.
    case whole
    /// The flat form, whatever its size.
    case flat
    /// No elements.
    case outline
    /// Like `outline`, for a client: a hash whose fields have all expired by then is an expired entry without bytes, which no owner merges.
    case visible(at: WallTime)
    /// A patch from this version if the journal reaches back that far; otherwise the whole collection.
    case changes(since: Version)
    /// Like `changes`, but without elements if the result would exceed ``briefByteCount`` bytes.
    case brief(since: Version?)

    /// More than this is costly to send: an entry of that size travels only to a member that has no other way to get it.
    package static var briefByteCount: Int { 64 << 10 }

    /// Whether these bytes of a collection are a patch.
    package static func isPatch(_ stored: Span<UInt8>) -> Bool {
        !stored.isEmpty && stored[0] == CollectionForm.patch.rawValue
    }

    /// Whether an entry only stands for a collection, which has to be fetched in ``CollectionPart``s.
    @inline(__always)
    package static func isReference(_ metadata: EntryMetadata, _ stored: Span<UInt8>) -> Bool {
        metadata.isCollection && ByteView.lend(stored) { CollectionForm.referencedByteCount(in: $0) != nil }
    }
}

extension Entry {
    /// Calls `body` with a collection in the form that is sent to peers; its shard must be locked.
    @inline(never)
    func visitCollection<Result>(
        _ extent: CollectionExtent, wholeByteLimit: Int = .max, _ body: (Span<UInt8>) -> Result
    ) -> Result {
        // Safe because the lock keeps the bytes in place.
        let stored = unsafe storedBytes
        guard unsafe stored[0] == CollectionForm.paged.rawValue else { return body(unsafe stored.span) }
        let bytes = withCollection { $0.sentForm(extent, of: version, wholeByteLimit: wholeByteLimit) } ?? []
        return body(bytes.span)
    }
}

extension CollectionBody {
    /// A patch up to `version`, the flat form, a reference or nothing, as `extent` asks.
    fileprivate func sentForm(_ extent: CollectionExtent, of version: Version, wholeByteLimit: Int) -> [UInt8]
    {
        var patch: [UInt8]?
        switch extent {
        case .changes(let base), .brief(let base?): patch = self.patch(from: base, to: version)
        case .whole, .brief(nil): break
        case .flat: return flatForm
        case .outline, .visible: return []
        }
        if case .brief = extent, patch?.count ?? header.elements.byteCount > CollectionExtent.briefByteCount {
            return []
        }
        if let patch { return patch }
        return header.elements.byteCount > wholeByteLimit
            ? CollectionForm.reference(toByteCount: header.elements.byteCount) : flatForm
    }
}
