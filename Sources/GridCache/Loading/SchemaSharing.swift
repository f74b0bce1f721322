internal import GridDeterminism
internal import GridNode
internal import GridReplication
internal import GridStore

/// Ends a lease so that the other schema versions in its entry keep their values, absences and backoffs.
///
/// Otherwise two versions of an app would replace each other's results during a deploy. A shared entry has all tags and the
/// earliest basis. What does not fit into one entry replaces it.
struct SchemaSharing: Sendable {
    private let version: UInt16
    /// The entry before the claim, if it had no value; the lease itself keeps one that has.
    private let previous: FoundEntry?
    private let replica: Replica

    init(version: UInt16, previous: FoundEntry?, at replica: Replica) {
        (self.version, self.replica) = (version, replica)
        self.previous = previous?.expiry == EntryLabel.voidExpiry ? previous : nil
    }

    /// Stores a loaded value; it expires together with the fresh values that it joins.
    func fill(of lease: Lease, with value: [UInt8], expiry: EntryUpdate.ExpiryChange, at wall: WallTime)
        -> EntryUpdate
    {
        guard var shared = entry(of: lease, at: wall), shared.content.hasOthers(than: version) else {
            return lease.fill(with: value, expiry: expiry)
        }
        // A reload has to extend the entry's life, which it must not do for the values of the others.
        let isReload = shared.content.values.contains { $0.version == version }
        remove(from: &shared)
        if isReload || shared.expiry.map({ $0 <= wall }) == true { shared.setValuesAside() }
        let end: WallTime? = if case .at(let time) = expiry { time } else { nil }
        shared.expiry = shared.content.values.isEmpty ? end : [end, shared.expiry].compactMap { $0 }.min()
        shared.label.staleWindow = max(shared.label.staleWindow, lease.label.staleWindow)
        shared.content.values.insert(contentsOf: SchemaValues(stored: value).values, at: 0)
        return holding(shared, withTagsOf: lease)?.release ?? lease.fill(with: value, expiry: expiry)
    }

    func fill(of lease: Lease, withAbsenceUntil end: WallTime, at wall: WallTime) -> EntryUpdate {
        guard var shared = entry(of: lease, at: wall), version != 0 || shared.content.hasOthers(than: version)
        else {
            return lease.fill(withAbsenceUntil: end)
        }
        remove(from: &shared)
        let note = SchemaNote(
            version: version, kind: .absence, time: end, keptUntil: end + SchemaEntry.absenceGrace)
        shared.content.notes.insert(note, at: 0)
        // A release that knows no notes reads the mark, and so does the near cache.
        if shared.content.values.isEmpty, !shared.content.notes.contains(where: { $0.kind == .value }) {
            shared.label.mark = .absence(end: end)
        }
        return holding(shared, withTagsOf: lease)?.release ?? lease.fill(withAbsenceUntil: end)
    }

    func failure(of lease: Lease, retryAt: WallTime, at wall: WallTime) -> EntryUpdate {
        guard var shared = entry(of: lease, at: wall) else { return lease.failure(retryAt: retryAt) }
        let isShared = shared.content.hasOthers(than: version)
        let hasNotes = lease.replaced.map { !SchemaValues(stored: $0.value).notes.isEmpty } ?? false
        guard isShared || hasNotes || version != 0 && shared.content.values.isEmpty else {
            return lease.failure(retryAt: retryAt)
        }
        shared.content.notes.removeAll { $0.version == version && $0.kind != .value }
        shared.content.notes.insert(
            SchemaNote(FailedLoads(count: lease.failureCount + 1, retryAt: retryAt), of: version), at: 0)
        guard var marked = holding(shared, in: lease) else { return lease.release }
        // To a release that knows no notes, the mark must not show a backoff that is another version's.
        if isShared { marked.failureCount = 0 }
        return marked.failure(retryAt: isShared ? wall : retryAt)
    }

    /// What the entry holds besides the lease; `nil` if it is plainly that of version 0 alone.
    private func entry(of lease: Lease, at wall: WallTime) -> SchemaEntry? {
        var held = lease.replaced ?? previous
        guard version != 0 || SchemaValues.hasMagic(held?.value ?? []) else { return nil }
        if held?.parsedLabel.map(replica.tags.fences.covers) == true { held = nil }
        var shared = SchemaEntry(held, orLabel: lease.label)
        shared.removeEnded(at: wall)
        if shared.content.values.isEmpty, shared.content.notes.isEmpty { shared.label = lease.label }
        shared.label.mark = nil
        return shared
    }

    private func remove(from shared: inout SchemaEntry) {
        shared.removeValues { $0 == version }
        shared.content.notes.removeAll { $0.version == version }
    }

    private func holding(_ shared: SchemaEntry, withTagsOf lease: Lease) -> Lease? {
        var shared = shared
        shared.label.tags = lease.label.tags + shared.label.tags.filter { !lease.label.tags.contains($0) }
        shared.label.basis = min(lease.label.basis, shared.label.basis)
        guard shared.label.tags.count <= EntryLabel.maximumTagCount + 1,
            !replica.tags.fences.covers(shared.label)
        else { return nil }
        return holding(shared, in: lease)
    }

    /// The lease with `shared` in place of the entry that it restores; `nil` if that is too large.
    private func holding(_ shared: SchemaEntry, in lease: Lease) -> Lease? {
        var lease = lease
        let entry = shared.stored(as: lease.version)
        lease.replaced = entry
        let byteCount = entry.value.count + (entry.label?.count ?? 0)
        return byteCount <= replica.store.configuration.maximumValueByteCount ? lease : nil
    }
}
