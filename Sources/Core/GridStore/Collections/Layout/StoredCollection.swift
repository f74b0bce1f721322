import GridDeterminism
import GridIdentity

/// A collection in the form in which an entry holds it, in memory of its own.
///
/// A ``CollectionBody`` may lie in the entry that it replaces, which storing it frees. So the body is consumed to make this value,
/// which has everything that is needed afterwards, and the compiler rejects any later use of the body.
struct StoredCollection: ~Copyable {
    let chores: CollectionChores
    /// The entry in which the collection is saved already, if any; there are no bytes then.
    let growable: GrowableEntry?
    private let memory: ImageMemory

    /// A paged collection gets no more room to spare than fits into `limit`.
    init(_ body: consuming CollectionBody, at growable: GrowableEntry? = nil, hasJournal: Bool, limit: Int) {
        self.growable = growable
        memory =
            growable == nil ? body.storedForm(hasJournal: hasJournal, limit: limit) : ImageMemory(capacity: 0)
        chores = body.chores
    }

    func withBytes<Result>(_ body: (Span<UInt8>) -> Result) -> Result {
        memory.view(at: 0, count: memory.end).withSpan(body)
    }

    var bytes: [UInt8] { memory.view(at: 0, count: memory.end).copy }
}

/// What the sweeps will have to do for a collection.
struct CollectionChores {
    let hasManyRemovals: Bool
    let earliestExpiry: UInt64?

    var isEmpty: Bool { !hasManyRemovals && earliestExpiry == nil }
}

extension CollectionBody {
    /// Saves the collection in the `place` where it lies, or else packs it into a new one; `nil` if there is no address space.
    mutating func makeGrowable(
        at place: GrowableEntry?, forKey key: Span<UInt8>, _ limits: CollectionLimits, in pool: MemoryPool
    ) -> GrowableEntry? {
        if let place, place.save(&self) { return place }
        guard let new = GrowableEntry(forKey: key, of: kind, reserving: limits.reservedByteCount, in: pool)
        else { return nil }
        prepareRanking()
        pack(into: new.makeImage(), slack: 0, journalCapacity: header.journal.capacity)
        return new.save(&self) ? new : nil
    }

    var chores: CollectionChores {
        CollectionChores(
            hasManyRemovals: hasManyRemovals, earliestExpiry: header.hasExpiries ? earliestExpiry : nil)
    }
}

extension Shard {
    /// Makes a collection the entry of `key`, whatever is there; returns why that failed, if it did.
    ///
    /// Any entry of the shard may have been moved or freed afterwards.
    mutating func put(
        _ collection: borrowing StoredCollection, _ metadata: EntryMetadata, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, at now: WallTime
    ) -> StoreError? {
        let failure =
            if let growable = collection.growable {
                adopt(growable, metadata, forKey: key, fingerprint, at: now)
            } else {
                collection.withBytes {
                    put(metadata.isCollection ? $0 : Span(), metadata, forKey: key, fingerprint, at: now)
                }
            }
        if failure == nil, !collection.chores.isEmpty, let stored = location(of: key, fingerprint) {
            table.note(collection.chores, at: stored)
        }
        return failure
    }

    /// Stores a collection again from a copy of its entry's bytes, if there is room.
    mutating func restore(
        _ stored: Span<UInt8>, _ metadata: EntryMetadata, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, at now: WallTime
    ) {
        guard put(stored, metadata, forKey: key, fingerprint, at: now) == nil,
            let location = location(of: key, fingerprint),
            let chores = location.entry.withCollection({ $0.chores })
        else { return }
        table.note(chores, at: location)
    }
}
