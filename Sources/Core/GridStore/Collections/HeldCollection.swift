import GridDeterminism
import GridIdentity
import GridVersioning

/// The entry of one key in a locked shard, as a collection that is worked on and stored again.
///
/// A collection is changed where it lies. Readers without the lock look only at its key and flags, which stay.
///
/// Memory safety: storing may move or free the entry. So every method that stores consumes this value, with its view of the entry, and
/// the collection that it stores.
struct HeldCollection: ~Copyable {
    let fingerprint: KeyFingerprint
    let now: WallTime
    /// Whether other owners are sent the changes.
    let hasJournal: Bool
    private let mayDiverge: Bool
    private let key: ByteView
    /// The location of the key's entry, of any type; `nil` if there is none or it is flushed.
    private let location: HashIndex.Location?

    init(
        _ key: ByteView, _ fingerprint: KeyFingerprint, _ location: HashIndex.Location?,
        in shard: borrowing Shard, at now: WallTime
    ) {
        self.key = key
        self.fingerprint = fingerprint
        self.now = now
        hasJournal = shard.table.shared.collections.keepsJournals
        mayDiverge = shard.table.shared.collections.mayDiverge
        self.location = location
    }

    // MARK: Operations

    /// Carries out an operation; the key must hold nothing live, or a collection of its kind, unless it is replaced.
    ///
    /// If the key holds a collection that `hasEnded`, the operation begins a new one.
    consuming func carryOut(
        _ head: OperationHead?, _ operand: ByteView, _ change: CollectionChange, hasEnded: Bool,
        in shard: inout Shard
    ) throws(StoreError)
        -> CollectionReport
    {
        guard let head, head.isRead || change.version != nil else {
            return CollectionReport(result: CollectionResult(.unknownOperation))
        }
        let held = location?.entry.version
        // A merge may have given the entry a timestamp that is ahead of this node's clock.
        let version = change.version.map { $0.following(held) }
        let stamp = version?.timestamp.packed ?? 0
        var editor = CollectionEditor(
            body(for: head, stamp: stamp, hasEnded: hasEnded, in: &shard), stamp: stamp, notesEffects: false)
        let isInPlace = editor.body.memory.isBorrowed
        let time = _slowPath(editor.body.header.hasExpiries) ? shard.table.fieldClock.time(at: now) : now
        let limits = limits(in: shard)
        let limit = limits.byteCount(
            isTransferredInParts: shard.table.shared.collections.areTransferredInParts)
        let run = OperationRun(
            head, of: operand, limit: limit, resultLimit: min(limit, limits.messageByteCount),
            mayDiverge: mayDiverge, at: time.milliseconds)
        if hasJournal, _slowPath(editor.body.memory.isGrowable), !run.head.isRead {
            editor.body.enlargeJournal(upTo: limits.journalByteCount)
        }
        if hasJournal, editor.body.header.journal.capacity > 0, !run.head.isRead { editor.effects = [] }
        let result = run.carryOut(with: &editor)
        guard let version, editor.hasChanged || run.head.code == .apply && result.status == .done else {
            location?.entry.noteUse()
            // A trial is rolled back, but may have moved records, so the header has to be saved; so has that of a larger journal.
            if isInPlace, run.head.isTrial || editor.body.memory.isGrowable && !run.head.isRead,
                let held = location?.entry.metadata
            {
                try store(editor.body, held.version, held.expiry, in: &shard)
            }
            return CollectionReport(result: result)
        }
        if _slowPath(hasEnded || editor.earliestReplacedExpiry <= run.now), let entry = location?.entry {
            if hasEnded {
                shard.table.tellEnd(of: entry, replacedBy: version, isAdded: editor.body.count > 0, at: now)
            } else {
                shard.table.tellExpiry(
                    ofFieldsUpTo: editor.earliestReplacedExpiry, of: entry,
                    remainingCount: max(1, editor.body.count))
            }
        }
        concludeWrite(to: &editor.body, in: &shard)
        if let held, let effects = editor.effects {
            ByteView.lend(effects.span) { note($0, from: held, to: version, in: &editor.body) }
        }
        // Unlike `store`, this does not move the collection's header before it has to; see `gridbench sessions`.
        if !storeInPlace(&editor.body, version, change.expiry, in: &shard) {
            try storeAnew(editor.body, version, change.expiry, in: &shard)
        }
        return CollectionReport(result: result, version: version)
    }

    /// Removes up to `limit` expired fields of a hash, which keeps its version; returns how many.
    consuming func expireFields(limit: Int, in shard: inout Shard) throws(StoreError) -> Int {
        guard let entry = location?.entry, var body = entry.body else { return 0 }
        let (held, expired) = (entry.metadata, body.expiredFields(at: now.milliseconds, limit: limit))
        guard expired.count > 0 else { return 0 }
        body.expire(expired.members)
        shard.table.tellExpiry(ofFieldsUpTo: expired.latestExpiry, of: entry, remainingCount: body.count)
        try store(body, held.version, held.expiry, in: &shard)
        return expired.count
    }

    /// Gives the live collection a new version and expiry.
    consuming func changeExpiry(to expiry: WallTime?, version: Version, in shard: inout Shard)
        throws(StoreError)
    {
        guard let entry = location?.entry, var body = entry.body else { return }
        body.header.inheritedExpiry = InheritedExpiry()
        note(.empty, from: entry.version, to: version, in: &body)
        try store(body, version, expiry, in: &shard)
    }

    private func note(
        _ effects: ByteView, from base: Version, to version: Version, in body: inout CollectionBody
    ) {
        guard body.header.journal.capacity > 0 else { return }
        body.header.journal.append(effects, from: base, to: version, in: body.memory)
    }

    /// The collection that an operation works on: the live one, the removal records of an emptied one, or a new one.
    @inline(__always)
    private func body(for head: OperationHead, stamp: UInt64, hasEnded: Bool, in shard: inout Shard)
        -> CollectionBody
    {
        guard head.code != .replace, !hasEnded, let entry = location?.entry,
            entry.collectionKind == head.kind,
            stamp > 0 || !entry.isTombstone, let body = entry.body
        else { return CollectionBody(head.kind, base: stamp, floor: floor(below: stamp, in: &shard)) }
        return body
    }

    /// Clears the inherited expiry and prunes removal records; a refilled collection keeps fewer, because refilling copies it.
    @inline(__always)
    private func concludeWrite(to body: inout CollectionBody, in shard: inout Shard) {
        body.header.inheritedExpiry = InheritedExpiry()
        guard body.header.removalCount > 0 else { return }
        prune(&body, in: &shard)
        guard body.header.removalCount > 0, body.count > 0, location?.entry.isTombstone == true else {
            return
        }
        if !mayDiverge || body.header.removalCount > CollectionBody.maximumRefilledRemovalCount {
            body.forgetRemovals(upTo: .max)
        }
    }

    /// Forgets the removals that no other copy needs if there are many, and all of them rather than exceed the limit.
    private func prune(_ body: inout CollectionBody, in shard: inout Shard) {
        body.forgetRemovalsIfDue(
            upTo: shard.table.shared.horizon.forgottenRemovalStamp(in: fingerprint.slot, at: now))
        if body.header.removalCount > 0, body.byteCount > limits(in: shard).byteCount() {
            body.forgetRemovals(upTo: .max)
        }
    }

    /// Drops the removal records up to a packed timestamp and frees their memory; the elements and the version do not change.
    consuming func forgetRemovals(upTo stamp: UInt64, in shard: inout Shard) throws(StoreError) {
        guard let location, var body = location.entry.body else { return }
        let (metadata, count) = (location.entry.metadata, body.header.removalCount)
        body.forgetRemovals(upTo: stamp)
        guard body.header.removalCount < count else { return shard.table.note(body.chores, at: location) }
        if body.memory.isGrowable, storeInPlace(&body, metadata.version, metadata.expiry, in: &shard) {
            return
        }
        try storeAnew(body, metadata.version, metadata.expiry, in: &shard)
    }

    /// The floor of a new collection, which keeps the key's earlier elements out, even at an owner that has not received a flush yet.
    ///
    /// The shard is `inout` here and above because borrowing it for a call that is not inlined copies all of it.
    @inline(never)
    private func floor(below stamp: UInt64, in shard: inout Shard) -> UInt64 {
        let fence = shard.table.shared.fences.stamp(of: key.withSpan { KeySpace(of: $0) })
        return location?.entry.timestamp ?? (fence < stamp ? fence : 0)
    }

    // MARK: Merging

    /// Merges a collection of another owner, in its flat form, as a patch or as a reference.
    consuming func merge(_ bytes: ByteView, _ metadata: EntryMetadata, in shard: inout Shard)
        throws(StoreError)
        -> MergeOutcome
    {
        guard let kind = metadata.collectionKind, !bytes.isEmpty else { return .superseded }
        let held = location?.entry.metadata
        if held?.version == metadata.version { return .alreadyHeld }
        let isPatch = CollectionForm(of: bytes) == .patch
        if let held, held.version > metadata.version, let descends = descends(from: metadata.version) {
            if descends { return .superseded }
            // The copies have diverged, and only the whole of the other one can be merged.
            if isPatch, kind.mergesElements { return .lacksBase }
        }
        if isPatch { return try apply(bytes.dropping(1), metadata, in: &shard) }
        if let byteCount = CollectionForm.referencedByteCount(in: bytes) {
            return try merge(referenceOf: byteCount, metadata, in: &shard)
        }
        guard let body = CollectionBody(kind, flat: bytes) else {
            throw .corruptCompression(claimedByteCount: bytes.count)
        }
        return try merge(body, metadata, in: &shard)
    }

    /// Tells whether the elements of a collection are needed, unless so many bytes of them are too many for this store.
    private consuming func merge(referenceOf byteCount: Int, _ metadata: EntryMetadata, in shard: inout Shard)
        throws(StoreError) -> MergeOutcome
    {
        if let entry = location?.entry, entry.version > metadata.version {
            guard CollectionJoin(newer: entry.metadata, older: metadata).needsOlderElements,
                !entry.isExpired(at: now)
            else { return try absorb(metadata, nil, in: &shard) }
        }
        let limit = limits(in: shard).mergedByteCount(of: metadata.collectionKind ?? .sortedSet)
        guard byteCount > limit else { return isOfUse(metadata, in: shard) ? .lacksBase : .superseded }
        shard.table.noteRefusal(of: metadata.version, slotIndex: fingerprint.slotIndex)
        // A node that may not evict has to report that its copy of the slot is incomplete.
        throw shard.table.scope == .allKeys
            ? .valueTooLarge(byteCount: byteCount, maximumByteCount: limit) : .outOfMemory
    }

    /// A state past its grace period supersedes nothing.
    private func isOfUse(_ metadata: EntryMetadata, in shard: borrowing Shard) -> Bool {
        location != nil || metadata.isLive(at: now)
            || !shard.table.shared.horizon.isPastGrace(metadata.version, at: now)
    }

    /// Merges a whole collection of another owner; if it lies in a `place` of its own, it may stay there.
    consuming func merge(
        _ body: consuming CollectionBody, _ metadata: EntryMetadata, at place: GrowableEntry? = nil,
        after inclusion: CollectionInclusion? = nil, in shard: inout Shard
    ) throws(StoreError) -> MergeOutcome {
        guard body.count > 0 || body.kind.mergesElements else {
            throw .corruptCompression(claimedByteCount: body.byteCount)
        }
        guard isOfUse(metadata, in: shard) else { return .superseded }
        guard let held = location?.entry.metadata else {
            try storeAnew(body, metadata.version, metadata.expiry, at: place, in: &shard)
            return .applied
        }
        guard held.version != metadata.version else { return .alreadyHeld }
        let isIncluded = inclusion.map { stillHolds($0, besides: metadata.version) } ?? false
        guard held.version < metadata.version else {
            return descends(from: metadata.version) == true
                ? .superseded : try absorb(metadata, body, isIncluded: isIncluded, in: &shard)
        }
        var join = CollectionJoin(newer: metadata, older: held)
        if join.needsOlderElements {
            location?.entry.withCollection { join.merge($0, into: &body, isIncluded: isIncluded) }
        } else {
            join.mergeStamp(into: &body)
        }
        prune(&body, in: &shard)
        try storeAnew(body, join.version, join.expiry, at: place, in: &shard)
        return join.version == metadata.version ? .applied : .joined
    }

    /// Whether the inclusion is proven, and this collection is as it was then or, if it is the newer one, has only been written to.
    private func stillHolds(_ inclusion: CollectionInclusion, besides other: Version) -> Bool {
        guard inclusion.isProven, let entry = location?.entry else { return false }
        guard inclusion.heldVersion > other else {
            return entry.version == inclusion.heldVersion
                && entry.withCollection { $0.floor } == inclusion.heldFloor
        }
        return entry.version == inclusion.heldVersion || descends(from: inclusion.heldVersion) == true
    }

    /// Whether the collection descends from the version `earlier`; `nil` if its journal does not reach back that far.
    private func descends(from earlier: Version) -> Bool? {
        guard let entry = location?.entry else { return nil }
        return entry.withCollection {
            $0.header.journal.leads(from: earlier, to: entry.version, in: $0.memory)
        }
            ?? nil
    }

    /// Merges a state that is older than the one that is held, with its elements if it has any.
    consuming func absorb(
        _ older: EntryMetadata, _ other: consuming CollectionBody?, isIncluded: Bool = false,
        in shard: inout Shard
    )
        throws(StoreError) -> MergeOutcome
    {
        guard let entry = location?.entry, !entry.isExpired(at: now), var body = entry.body else {
            return .superseded
        }
        let (version, isInPlace) = (entry.version, body.memory.isBorrowed)
        var join = CollectionJoin(newer: entry.metadata, older: older)
        if join.needsOlderElements, let other = consume other {
            join.merge(other, into: &body, isIncluded: isIncluded)
        } else {
            join.mergeStamp(into: &body)
        }
        // Even dropping a removal record changes the pages, so a collection that was edited in place is always saved.
        if join.hasChanged || isInPlace {
            prune(&body, in: &shard)
            try store(body, join.version, join.expiry, in: &shard)
        }
        return join.version == version ? .superseded : .joined
    }

    private consuming func apply(_ changes: ByteView, _ metadata: EntryMetadata, in shard: inout Shard)
        throws(StoreError) -> MergeOutcome
    {
        guard let entry = location?.entry else { return .lacksBase }
        guard entry.version < metadata.version else { return .superseded }
        guard entry.collectionKind == metadata.collectionKind, let body = entry.body else {
            return .lacksBase
        }
        var editor = CollectionEditor(body, stamp: 0, notesEffects: false)
        let journalLimit = editor.body.memory.isGrowable ? limits(in: shard).journalByteCount : nil
        let reached = ChangeJournal.visit(changes, since: entry.version) { change in
            editor.stamp = change.version.timestamp.packed
            guard editor.apply(change.effects) else { return false }
            if let journalLimit { editor.body.enlargeJournal(upTo: journalLimit) }
            note(change.effects, from: change.base, to: change.version, in: &editor.body)
            return true
        }
        guard let version = reached else { return .lacksBase }
        // The entry may be partly changed here; `ShardedStore.merge` evicts it when it catches the error.
        guard version == metadata.version else { throw .corruptCompression(claimedByteCount: changes.count) }
        concludeWrite(to: &editor.body, in: &shard)
        try store(editor.body, version, metadata.expiry, in: &shard)
        return .applied
    }

    // MARK: Storing

    @inline(__always)
    private func limits(in shard: borrowing Shard) -> CollectionLimits {
        key.withSpan { [settings = shard.table.settings, spaces = shard.table.shared.keySpaces] in
            CollectionLimits(ofKey: $0, settings, spaces)
        }
    }

    /// Makes `body` the entry of the key; without room for it the key holds nothing afterwards.
    @inline(__always)
    private consuming func store(
        _ body: consuming CollectionBody, _ version: Version, _ expiry: WallTime?, in shard: inout Shard
    ) throws(StoreError) {
        if !storeInPlace(&body, version, expiry, in: &shard) {
            try storeAnew(body, version, expiry, in: &shard)
        }
    }

    /// Saves a collection where it lies, if its form still suits it; this moves and frees nothing.
    @inline(__always)
    private func storeInPlace(
        _ body: inout CollectionBody, _ version: Version, _ expiry: WallTime?, in shard: inout Shard
    ) -> Bool {
        guard let location, location.entry.isTombstone == (body.count == 0),
            body.saveInPlace(hasJournal: hasJournal)
        else { return false }
        if _slowPath(body.memory.capacity > location.entry.storedByteCount) {
            shard.table.extend(location, to: body.memory.capacity)
        }
        shard.table.restamp(location, version: version, expiry: body.count > 0 ? expiry : nil)
        if body.hasManyRemovals || body.header.hasExpiries { shard.table.note(body.chores, at: location) }
        return true
    }

    @inline(never)
    private consuming func storeAnew(
        _ body: consuming CollectionBody, _ version: Version, _ expiry: WallTime?,
        at place: GrowableEntry? = nil, in shard: inout Shard
    ) throws(StoreError) {
        let (kind, limits) = (body.kind, limits(in: shard))
        let metadata =
            body.count > 0
            ? EntryMetadata(version: version, expiry: expiry, encoding: .collection(kind))
            : .tombstone(version: version, emptying: kind.mergesElements ? kind : nil)
        if body.count == 0, body.byteCount > limits.growableByteCount { body.forgetRemovals(upTo: .max) }
        // Only a merge can exceed the limit. A collection that is too large to be replicated must not be kept.
        var failure: StoreError? = .valueTooLarge(
            byteCount: body.byteCount, maximumByteCount: limits.byteCount())
        if body.header.elements.byteCount <= limits.mergedByteCount(of: kind) {
            let stored = key.withSpan { [pool = shard.table.pool] in
                body.byteCount > limits.growableByteCount
                    ? body.makeGrowable(at: place, forKey: $0, limits, in: pool) : nil
            }
            let spare = shard.table.settings.maximumEntryByteCount
            let collection = StoredCollection(
                body, at: stored, hasJournal: hasJournal, limit: spare - spare / 8)
            location?.entry.abandonCollection()
            failure = key.withSpan { shard.put(collection, metadata, forKey: $0, fingerprint, at: now) }
        }
        guard let failure else { return }
        key.withSpan { shard.evict($0, fingerprint, olderThan: version.following(version)) }
        throw failure
    }
}

extension Entry {
    /// Lends the collection that the entry holds to `read`, which must not change the shard; the shard must be locked.
    @discardableResult
    @inline(__always)
    func withCollection<Result>(_ read: (borrowing CollectionBody) -> Result) -> Result? {
        guard let body else { return nil }
        return read(body)
    }

    /// The collection where it lies in the entry; only a ``HeldCollection`` may keep it while the shard changes.
    @inline(__always)
    var body: CollectionBody? {
        guard let kind = collectionKind, unsafe collectionBytes[0] != CollectionForm.abandoned.rawValue else {
            return nil
        }
        return unsafe CollectionBody.stored(kind, in: collectionBytes)
    }

    /// Hides a collection that may have been changed halfway from the evictor, which looks into entries while it makes room.
    fileprivate func abandonCollection() {
        if isCollection { unsafe collectionBytes[0] = CollectionForm.abandoned.rawValue }
    }

    private var collectionBytes: UnsafeMutableRawBufferPointer {
        // Safe because the lock keeps the bytes in place and gives this thread exclusive access to them.
        @inline(__always) get {
            unsafe UnsafeMutableRawBufferPointer(mutating: UnsafeRawBufferPointer(storedBytes))
        }
    }
}
