internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridStore
internal import GridVersioning

/// An entry as the loaders of several schema versions share it: each has its own value, absence and failed loads.
///
/// An entry without notes is that of one version, and its label's mark describes its load: the version of its values, or
/// version 0 if it has none. In an entry with notes, only a lease in the mark counts.
struct SchemaEntry {
    /// The values that have the entry's expiry, and the notes.
    var content: SchemaValues
    /// The expiry of the values; ``GridStore/EntryLabel/voidExpiry`` if there are none.
    var expiry: WallTime?
    var label: EntryLabel

    /// How long the record of failed loads outlasts its backoff, as in a mark.
    static var failureGrace: Duration { .seconds(60) }
    /// How long an absence outlasts its end for the callers that have waited for it, as in a mark.
    static var absenceGrace: Duration { .seconds(5) }

    /// Reads `entry`, which takes `label` if it has none; without an entry, it is empty.
    init(_ entry: FoundEntry?, orLabel label: EntryLabel) {
        self.label = entry?.parsedLabel ?? label
        expiry = entry.map(\.expiry) ?? EntryLabel.voidExpiry
        content = SchemaValues(stored: entry?.value ?? [])
        if expiry == EntryLabel.voidExpiry { content.values = [] }
        guard content.notes.isEmpty, let entry else { return }
        if case .absence(let end) = entry.parsedLabel?.mark {
            content.notes = [
                SchemaNote(version: 0, kind: .absence, time: end, keptUntil: end + Self.absenceGrace)
            ]
        } else if let failed = entry.failedLoads {
            content.notes = (content.values.isEmpty ? [0] : content.values.map(\.version)).map {
                SchemaNote(failed, of: $0)
            }
        }
    }

    /// The entry as it would be if `version` were the only one.
    static func seen(_ entry: FoundEntry, by version: UInt16) -> FoundEntry {
        if version == 0, !SchemaValues.hasMagic(entry.value) { return entry }
        let shared = SchemaEntry(entry, orLabel: EntryLabel(tags: [], basis: entry.basis))
        var (seen, label) = (entry, shared.label)
        func note(_ kind: SchemaNote.Kind) -> SchemaNote? { shared.content.note(kind, of: version) }
        if !shared.content.values.contains(where: { $0.version == version }) {
            let kept = note(.value)
            seen.value = kept.map { SchemaValues(Array($0.value), version: version).bytes } ?? []
            seen.expiry = kept?.time ?? EntryLabel.voidExpiry
            label.staleWindow = kept.map { $0.keptUntil.elapsed(since: $0.time) } ?? .zero
        }
        let failed = note(.failure).map { FailedLoads(count: max($0.count, 1), retryAt: $0.time) }
        let lease = entry.failedLoads == nil ? entry.heldLease : nil
        if let absence = note(.absence), seen.expiry == EntryLabel.voidExpiry {
            label.mark = .absence(end: absence.time)
        } else if let lease = lease ?? failed?.lease {
            var mark = entry.itemMark
            (mark.lease, mark.isStale) = (lease, mark.isStale || failed != nil)
            label.mark = .item(mark)
        } else {
            label.mark = nil
        }
        seen.label = label.bytes
        return seen
    }

    /// Drops what is no longer kept at `wall`.
    mutating func removeEnded(at wall: WallTime) {
        content.notes.removeAll { $0.keptUntil <= wall }
        if let expiry, expiry + label.staleWindow <= wall { removeValues { _ in true } }
    }

    mutating func removeValues(of isEnded: (UInt16) -> Bool) {
        content.values.removeAll { isEnded($0.version) }
        if content.values.isEmpty { (expiry, label.staleWindow) = (EntryLabel.voidExpiry, .zero) }
    }

    /// Turns the values into notes, so that the entry can get another expiry.
    mutating func setValuesAside() {
        guard let expiry else { return }
        content.notes += content.values.map {
            SchemaNote(
                version: $0.version, kind: .value, time: expiry, keptUntil: expiry + label.staleWindow,
                value: $0.bytes)
        }
        removeValues { _ in true }
    }

    /// The entry to store, which is kept as long as any of its notes.
    func stored(as version: Version) -> FoundEntry {
        var shared = self
        // A lease keeps the bytes only of an entry with a value.
        if content.values.isEmpty, let index = content.notes.firstIndex(where: { $0.kind == .value }) {
            let note = shared.content.notes.remove(at: index)
            (shared.content.values, shared.expiry) = ([(note.version, note.value)], note.time)
            shared.label.staleWindow = note.keptUntil.elapsed(since: note.time)
        }
        shared.content.removeOldestVersions()
        if let expiry = shared.expiry, let end = shared.content.notes.map(\.keptUntil).max() {
            shared.label.staleWindow = max(shared.label.staleWindow, end.elapsed(since: expiry))
        }
        return FoundEntry(
            value: shared.content.bytes, version: version, expiry: shared.expiry, label: shared.label.bytes)
    }
}

extension SchemaNote {
    init(_ failed: FailedLoads, of version: UInt16) {
        self.init(
            version: version, kind: .failure, time: failed.retryAt,
            keptUntil: failed.retryAt + SchemaEntry.failureGrace, count: failed.count)
    }
}
