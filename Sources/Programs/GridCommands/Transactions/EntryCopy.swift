private import GridCollections
import GridDeterminism
import GridReplication
import GridStore
import GridVersioning

/// One entry in a ``Workspace``: what it was at its primary, and what the commands have made of it.
struct EntryCopy: Sendable {
    /// The version of the entry at the owner.
    let original: Version?
    private let originalExpiry: WallTime?
    private let wasLabelled: Bool
    /// The entry after the commands so far; the elements of a collection that they have used are in the ``draft``.
    var current: FoundEntry?
    var draft: CollectionDraft? {
        get { drafts.first }
        _modify {
            var draft = drafts.popLast()
            defer { if let draft = draft.take() { drafts.append(draft) } }
            yield &draft
        }
    }
    /// Holds at most one draft, in an array because a draft is large and most copies have none.
    private var drafts: [CollectionDraft] = []
    var isUsed = false
    /// Whether a command depended on the original.
    var isRead = false
    var isChanged = false

    init(_ entry: FoundEntry?) {
        original = entry?.version
        originalExpiry = entry?.expiry
        wasLabelled = entry?.label != nil
        current = entry
    }

    /// The length of the string that the commit would store.
    var writtenByteCount: Int { isChanged ? current?.value.count ?? 0 : 0 }

    mutating func apply(_ change: EntryChange, newValue: [UInt8]) {
        var label = current?.label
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
        case .splice(let pieces, let version, let expiry):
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
        guard draft?.kind != kind else { return }
        if let current, let original {
            draft = CollectionDraft(kind, flat: current.value, of: key, original, at: now)
        } else {
            draft = CollectionDraft(CollectionCopy(kind), isReplacement: isChanged)
        }
    }

    /// Makes the commit store the whole collection if it outlives an original that expires by `time`, leaving nothing to apply changes to.
    mutating func detach(ofKey key: [UInt8], ifOriginalExpiresBy time: WallTime, at now: WallTime) {
        guard let originalExpiry, originalExpiry <= time, let current, let kind = current.kind,
            current.expiry.map({ $0 > originalExpiry }) ?? true
        else { return }
        prepareDraft(of: kind, key: key, at: now)
        draft?.detach()
    }

    /// Returns the update that commits this copy, or `nil` if it is unchanged.
    func change(ofKey key: [UInt8]) -> EntryUpdate? {
        guard isChanged else { return nil }
        let expiry: EntryUpdate.ExpiryChange = current?.expiry.map { .at($0) } ?? .never
        if !drafts.isEmpty, let draft, current != nil || !draft.isReplacement {
            return EntryUpdate(key: key, draft.operation, expiry: expiry)
        }
        // Send the delete even if there was no original, because a loader may be loading the key.
        guard let current else {
            return EntryUpdate(key: key, condition: original == nil ? .ifPresent : .always, value: .delete)
        }
        guard current.kind == nil else { return EntryUpdate(key: key, value: .keep, expiry: expiry) }
        guard current.label == nil, wasLabelled else {
            return EntryUpdate(key: key, condition: .always, storing: current)
        }
        // A store that is conditional on the version would keep the tags.
        return EntryUpdate(key: key, value: current.value, behind: EntryLabel(tags: []), expiry: expiry)
    }
}
