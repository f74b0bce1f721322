private import GridCollections
import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// One entry in a ``Workspace``: what it was at its primary, and what the commands have made of it.
///
/// Some members that change nothing are mutating, because the compiler would otherwise copy the whole entry to borrow from it.
struct EntryCopy: Sendable {
    /// The version of the entry at the owner.
    let original: Version?
    private let originalExpiry: WallTime?
    private let wasLabelled: Bool
    /// The entry after the commands so far; the elements of a collection that they have used are in the ``draft``.
    ///
    /// A string has a `wholeByteCount` and no value until a command needs all of it.
    var current: FoundEntry?
    /// - Precondition: ``prepareDraft(of:key:at:)`` or ``replaceDraft(by:)`` has made one.
    var draft: CollectionDraft {
        _read { yield drafts[0] }
        _modify { yield &drafts[0] }
    }
    /// Holds at most one draft, in an array because a draft is large and most copies have none.
    private var drafts: [CollectionDraft] = []
    /// Holds at most one draft, while the value is the original long string with edits.
    private var strings: [StringDraft] = []
    /// The checkpoint of the workspace in which it was last used.
    var checkpoint = 0
    var isUsed = false
    /// Whether a command depended on the original.
    var isRead = false
    var isChanged = false

    /// Unless it `keepsEdits`, a string that was read whole is committed whole.
    init(_ entry: FoundEntry?, ofKey key: [UInt8], keepsEdits: Bool) {
        (original, originalExpiry, wasLabelled) = (entry?.version, entry?.expiry, entry?.label != nil)
        current = entry
        guard let entry, entry.kind == nil, entry.label == nil,
            entry.wholeByteCount != nil || keepsEdits && entry.value.count >= StringDraft.minimumByteCount
        else { return }
        let byteCount = entry.wholeByteCount ?? entry.value.count
        strings = [StringDraft(of: StringSource(key: key, version: entry.version, byteCount: byteCount))]
    }

    /// The length of the current string.
    private var byteCount: Int { current?.wholeByteCount ?? current?.value.count ?? 0 }

    /// Whether it is a string whose value has not been fetched.
    var isOutline: Bool { current?.wholeByteCount != nil }

    /// How many bytes of a string the commit would write.
    var writtenByteCount: Int {
        mutating get { isChanged ? strings.first?.writtenByteCount(at: byteCount) ?? byteCount : 0 }
    }

    /// Whether a commit of only the edits would cost more than one of the whole string.
    var isScattered: Bool { strings.first?.isScattered(over: byteCount) ?? false }

    /// The current entry as the store would describe it; an outline counts as compressed, so that its length is known without its bytes.
    var metadata: EntryMetadata? {
        guard let version = current?.version else { return nil }
        let encoding: EntryMetadata.Encoding =
            current?.kind.map { .collection($0) } ?? current?.wholeByteCount.map {
                .lz4(uncompressedByteCount: $0)
            } ?? .raw
        return EntryMetadata(version: version, expiry: current?.expiry, encoding: encoding)
    }

    /// Returns the change that an update makes, which is not an operation on a collection.
    ///
    /// - Precondition: the value is loaded if the update reads it, unless the update `editsBits`.
    mutating func decide(
        _ decision: inout UpdateDecision, operand: [UInt8], editsBits: Bool, as version: Version,
        knowing findings: inout OptimisticTransactionResults
    ) -> EntryChange {
        guard editsBits, isOutline, let edit = BitEdit(operand: operand.span), decision.permits(edit),
            let held = metadata
        else {
            let current = current
            return decision.decide(held: metadata, value: current?.value.span, operand: operand.span) {
                version
            }
        }
        // The edit runs on only the bytes that it touches. Those beyond the end of the string are missing there too.
        let (ranges, compacted) = (edit.ranges, edit.compacted)
        let (bytes, compactOperand) = (
            pieces(in: ranges, knowing: &findings).flatMap(\.bytes), compacted.operand
        )
        let change = decision.decide(
            held: EntryMetadata(version: held.version, expiry: held.expiry, encoding: .raw),
            value: bytes.span,
            operand: compactOperand.span
        ) { version }
        guard case .splice(let written, let version, let expiry) = change else { return change }
        var edited = bytes
        written.splice(into: &edited)
        let pieces = zip(edit.writtenRanges, compacted.writtenRanges).map {
            ValuePiece(Array(edited[$1]), at: $0.lowerBound)
        }
        return .splice(pieces, version: version, expiry: expiry)
    }

    /// The current bytes of an outline in `ranges`, as far as the string reaches.
    func pieces(in ranges: [Range<Int>], knowing findings: inout OptimisticTransactionResults) -> [ValuePiece]
    {
        strings.first?.pieces(in: ranges.map { $0.clamped(to: 0..<byteCount) }, knowing: &findings) ?? []
    }

    /// Gives an outline its value; returns `false` if that has to be fetched first.
    mutating func load(knowing findings: inout OptimisticTransactionResults) -> Bool {
        guard isOutline else { return true }
        guard let value = strings.first?.value(knowing: &findings) else { return false }
        current?.value = value
        current?.wholeByteCount = nil
        return true
    }

    /// Whether the copy lives longer than an original that expires by `time`.
    func outlivesOriginal(expiringBy time: WallTime) -> Bool {
        guard let originalExpiry, originalExpiry <= time, let current else { return false }
        return current.expiry.map { $0 > originalExpiry } ?? true
    }

    mutating func apply(_ change: EntryChange, newValue: [UInt8]) {
        var label = current?.label
        if !strings.isEmpty, current == nil || current?.kind != nil || !change.keepsBytes { strings = [] }
        switch change {
        case .none, .operate: return
        case .store(let version, let expiry), .claim(let version, let expiry):
            (current, label) = (FoundEntry(value: newValue, version: version, expiry: expiry), nil)
        case .swap(let version, let expiry):
            current = FoundEntry(value: newValue, version: version, expiry: expiry)
        case .rewrite(let value, let version, let expiry):
            current = FoundEntry(value: value, version: version, expiry: expiry)
        case .number(let number, let version, let expiry):
            let digits = DecimalDigits(number)
            current = FoundEntry(value: [UInt8](copying: digits.span), version: version, expiry: expiry)
        case .splice(let pieces, let version, let expiry) where isOutline:
            strings[0].write(pieces)
            let byteCount = max(byteCount, pieces.end)
            current = FoundEntry(value: [], version: version, expiry: expiry)
            current?.wholeByteCount = byteCount
        case .splice(let pieces, let version, let expiry):
            if !strings.isEmpty { strings[0].write(pieces) }
            var value = current.take()?.value ?? []
            pieces.splice(into: &value)
            current = FoundEntry(value: value, version: version, expiry: expiry)
        case .changeExpiry(let version, let expiry):
            current?.version = version
            current?.expiry = expiry
        case .delete: current = nil
        }
        if label != nil { current?.label = label }
        if !drafts.isEmpty, current?.kind == nil { drafts = [] }
        isChanged = true
    }

    /// Makes sure that there is a draft of this kind; the entry must be such a collection, or absent.
    mutating func prepareDraft(of kind: CollectionKind, key: [UInt8], at now: WallTime) {
        guard drafts.isEmpty || drafts[0].kind != kind else { return }
        if let current, let original {
            let source = CollectionSource(kind: kind, key: key, version: original, now: now)
            drafts = [CollectionDraft(of: source, flat: current.value)]
        } else {
            drafts = [CollectionDraft(CollectionCopy(kind), isReplacement: isChanged)]
        }
    }

    /// Begins an empty collection, which replaces whatever the key holds.
    mutating func replaceDraft(by kind: CollectionKind) {
        drafts = [CollectionDraft(CollectionCopy(kind), isReplacement: true)]
    }

    /// Makes the commit store the whole value if it outlives an original that expires by `time`, leaving nothing to apply changes to.
    mutating func detach(ofKey key: [UInt8], ifOriginalExpiresBy time: WallTime, at now: WallTime) {
        guard outlivesOriginal(expiringBy: time), !isOutline else { return }
        strings = []
        guard let kind = current?.kind else { return }
        prepareDraft(of: kind, key: key, at: now)
        draft.detach()
    }

    /// Returns the update that commits this copy, or `nil` if it is unchanged.
    mutating func change(ofKey key: [UInt8]) -> EntryUpdate? {
        guard isChanged else { return nil }
        let expiry: EntryUpdate.ExpiryChange = current?.expiry.map { .at($0) } ?? .never
        if !drafts.isEmpty, current != nil || !draft.isReplacement {
            return EntryUpdate(key: key, draft.operation, expiry: expiry)
        }
        // Send the delete even if there was no original, because a loader may be loading the key.
        guard let current else {
            return EntryUpdate(key: key, condition: original == nil ? .ifPresent : .always, value: .delete)
        }
        guard current.kind == nil else { return EntryUpdate(key: key, value: .keep, expiry: expiry) }
        if let string = strings.first, isOutline || !isScattered { return string.update(expiry: expiry) }
        guard current.label == nil, wasLabelled else {
            return EntryUpdate(key: key, condition: .always, storing: current)
        }
        // A store that is conditional on the version would keep the tags.
        return EntryUpdate(key: key, value: current.value, behind: EntryLabel(tags: []), expiry: expiry)
    }
}

extension EntryChange {
    /// Whether the bytes of a string that it does not write stay.
    fileprivate var keepsBytes: Bool {
        switch self {
        case .none, .splice, .changeExpiry: true
        case .store, .claim, .swap, .rewrite, .number, .delete, .operate: false
        }
    }
}
