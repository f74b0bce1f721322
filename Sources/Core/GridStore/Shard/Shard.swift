import GridCollections
import GridDeterminism
import GridIdentity
import GridVersioning

/// The entries of some slots: it merges writes into its table, and has its evictor make room for them.
///
/// A shard is not thread-safe; the store calls it within its lock. Others may read meanwhile, through the directory.
struct Shard: ~Copyable {
    /// The store uses the table directly for operations that need neither a merge nor eviction.
    var table: EntryTable
    private(set) var journal = EditJournal()
    private var evictor = Evictor()
    private var expiry = ExpirySweep()
    private(set) var invalidations = InvalidationSweep()
    private var removals = RemovalSweep()
    private var fields = FieldExpirySweep()
    /// Only the counts of reads that were made within the lock.
    private var reads = StoreStatistics()

    init(_ table: consuming EntryTable) { self.table = table }

    // MARK: Writing

    /// Merges an entry whose compressed form, if any, has been checked.
    ///
    /// The metadata is made where it is used, so that it stays in registers unless a call needs it.
    @inline(__always)
    mutating func merge(
        _ stored: Span<UInt8>, _ metadata: @autoclosure () -> EntryMetadata, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        let value = metadata().isTombstone ? Span() : stored
        // Overlaps the cache miss for the new place with that for the old entry.
        table.prefetchFreePlace()
        let location = table.directory.find(key, fingerprint)
        if let location, location.entry.version < metadata().version {
            let metadata = metadata()
            let byteCount = Entry.byteCount(
                keyByteCount: key.count, storedByteCount: value.count, encoding: metadata.encoding)
            // Most writes put a value in place of a value.
            if !metadata.isTombstone, location.entry.isString,
                max(byteCount, location.entry.byteCount) <= table.hugeEntryByteCount,
                let place = table.freePlace(byteCount: byteCount)
            {
                let entry = table.arena.entry(at: place)
                entry.write(
                    key: key, slotIndex: fingerprint.slotIndex, metadata: metadata, stored: value,
                    marks: location.entry.rewrittenMarks)
                table.replace(location, with: entry, at: place)
                table.reclaimIfDue()
                return .applied
            }
        }
        return try join(value, metadata(), over: location, forKey: key, fingerprint, at: now)
    }

    @inline(__always)
    private mutating func join(
        _ value: Span<UInt8>, _ metadata: EntryMetadata, over location: HashIndex.Location?,
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        if let location {
            switch JoinOrder(of: metadata, value, against: location.entry, table.settings.dictionary) {
            case .lower:
                guard _slowPath(location.entry.isCollection) else { return .superseded }
                return try absorb(metadata, intoCollectionOf: key, fingerprint, at: now)
            case .equal: return .alreadyHeld
            case .greater: break
            }
            if table.hasEnded(location.entry, at: now) {
                table.tellEnd(
                    of: location.entry, replacedBy: metadata.version,
                    isAdded: !metadata.isTombstone && !metadata.isVoid, at: now)
            }
        } else if !metadata.isLive(at: now), table.shared.horizon.isPastGrace(metadata.version, at: now),
            !metadata.isLabelled
                || metadata.expiry.map({ EntryLabel.end(beginning: value, expiringAt: $0) <= now }) == true
        {
            // A tombstone or expired value past its grace period supersedes nothing, and two replicas would keep sending it to each other.
            return .superseded
        } else if table.shared.fences.covers(metadata.version.timestamp.packed, in: KeySpace(of: key)) {
            return .superseded
        }
        try makeRoomAndWrite(value, metadata, over: location, forKey: key, fingerprint, at: now)
        return .applied
    }

    @inline(never)
    private mutating func absorb(
        _ older: EntryMetadata, intoCollectionOf key: Span<UInt8>, _ fingerprint: KeyFingerprint,
        at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        try withCollection(key, fingerprint, at: now) { (held, _, shard) throws(StoreError) in
            try held.absorb(older, nil, in: &shard)
        }
    }

    /// Makes `stored` the entry of `key`, whatever is there; returns why that failed, if it did.
    mutating func put(
        _ stored: Span<UInt8>, _ metadata: EntryMetadata, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint,
        at now: WallTime
    ) -> StoreError? {
        do throws(StoreError) {
            try makeRoomAndWrite(
                stored, metadata, over: table.directory.find(key, fingerprint), forKey: key, fingerprint,
                at: now)
            return nil
        } catch {
            return error
        }
    }

    /// Makes a saved collection the entry of its key without copying it; returns why that failed, if it did.
    mutating func adopt(
        _ growable: GrowableEntry, _ metadata: EntryMetadata, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, at now: WallTime
    ) -> StoreError? {
        let (entry, former) = (growable.entry, table.directory.find(key, fingerprint))
        let isAdded = former.map { $0.entry.isValueless || table.isFlushed($0.entry) } ?? true
        // It skips probation, whose share of the shard it would exceed.
        entry.prepareAdoption(
            inSlot: fingerprint.slotIndex, metadata, marks: former?.entry.rewrittenMarks ?? [.held, .used])
        if let former { table.hide(former, fingerprint) }
        defer { if former != nil { table.directory.endHiding() } }
        guard evictor.prepareIndex(forSlot: fingerprint.slotIndex, at: now, &table),
            let place = table.adopt(growable)
        else {
            table.noteRefusal(of: metadata.version, slotIndex: fingerprint.slotIndex)
            if !isAdded { table.observer?(.evicted, key, metadata.version) }
            return .noRoom(neededByteCount: entry.byteCount, limitInBytes: table.budget.limitInBytes)
        }
        table.insert(entry, at: place, fingerprint)
        if isAdded { table.observer?(.added, key, metadata.version) }
        return nil
    }

    /// Merges an entry, unless its key space could not hold it even if it held nothing else.
    mutating func admit(
        _ stored: Span<UInt8>, _ metadata: EntryMetadata, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        table.digests.prefetch(
            slotIndex: fingerprint.slotIndex, stampedAt: metadata.version.timestamp.wall,
            expiry: metadata.expiry)
        let limit = table.shared.keySpaces.maximumValueByteCount(forKey: key)
        let byteCount = max(stored.count, metadata.encoding.claimedByteCount)
        guard byteCount <= limit else {
            table.noteRefusal(of: metadata.version, slotIndex: fingerprint.slotIndex)
            throw .valueTooLarge(byteCount: byteCount, maximumByteCount: limit)
        }
        return try merge(stored, metadata, forKey: key, fingerprint, at: now)
    }

    /// Makes a change; `stored` is what `newValue` is stored as, if it is stored as a whole.
    mutating func make(
        _ change: EntryChange, ofKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, _ newValue: Span<UInt8>,
        storedAs stored: Span<UInt8>,
        _ encoding: EntryMetadata.Encoding, at now: WallTime
    ) throws(StoreError) -> MergeOutcome? {
        switch change {
        case .none, .operate:
            return nil
        case .store(let version, let expiry), .claim(let version, let expiry), .swap(let version, let expiry):
            let isClaimed =
                change.mayTakeLock(storedAs: encoding)
                && Entry.byteCount(keyByteCount: key.count, storedByteCount: stored.count, encoding: encoding)
                    <= Reprieves.maximumLockByteCount
            let metadata = EntryMetadata(
                version: version, expiry: expiry, encoding: encoding, isClaimed: isClaimed)
            return try admit(stored, metadata, forKey: key, fingerprint, at: now)
        case .rewrite(let value, let version, let expiry):
            let metadata = EntryMetadata(version: version, expiry: expiry, encoding: .raw)
            return try admit(value.span, metadata, forKey: key, fingerprint, at: now)
        case .number(let number, let version, let expiry):
            let digits = DecimalDigits(number)
            return try admit(
                digits.span, EntryMetadata(version: version, expiry: expiry), forKey: key, fingerprint,
                at: now)
        case .splice(let pieces, let version, let expiry):
            let metadata = EntryMetadata(version: version, expiry: expiry)
            return try splice(pieces, metadata, forKey: key, fingerprint, at: now)
        case .changeExpiry(let version, let expiry):
            return try changeExpiry(to: expiry, version: version, forKey: key, fingerprint, at: now)
        case .delete(let version):
            return try merge(Span(), .tombstone(version: version), forKey: key, fingerprint, at: now)
        }
    }

    /// Applies a change that has no label of its own; if it was decided on a value that `isLabelled`, it may keep that label.
    ///
    /// Tags are invalidated without the lock. The label is kept even if that has happened since the decision, and then hides the result too.
    @inline(__always)
    mutating func make(
        _ change: EntryChange, overLabel isLabelled: Bool, ofKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint,
        _ newValue: Span<UInt8>, storedAs stored: Span<UInt8>, _ encoding: EntryMetadata.Encoding,
        at now: WallTime
    ) throws(StoreError) -> MergeOutcome? {
        if _slowPath(isLabelled), let held = table.directory.find(key, fingerprint)?.entry,
            let revised = RevisedEntry(
                held, by: change, newValue, storedAs: stored, table.settings.dictionary)
        {
            let bytes = revised.stored
            return try admit(bytes.span, revised.metadata, forKey: key, fingerprint, at: now)
        }
        return try make(change, ofKey: key, fingerprint, newValue, storedAs: stored, encoding, at: now)
    }

    private mutating func liveLocation(of key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime)
        -> HashIndex.Location?
    {
        guard let location = table.directory.find(key, fingerprint), !table.isFlushed(location.entry),
            location.entry.isLive(at: now), !location.entry.isInvalidated(by: table.shared.tags),
            !table.hasEnded(location.entry, at: now)
        else { return nil }
        return location
    }

    /// Puts `pieces` over the live value of `key`, or over an empty one.
    ///
    /// A large value that outgrows its place gets an eighth to spare, so that a series of appends copies each byte only a few times.
    private mutating func splice(
        _ pieces: [ValuePiece], _ metadata: EntryMetadata, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        let location = liveLocation(of: key, fingerprint, at: now)
        if let location, location.entry.version >= metadata.version { return .superseded }
        let valueByteCount = max(location?.entry.uncompressedByteCount ?? 0, pieces.end)
        guard valueByteCount <= table.settings.maximumValueByteCount else {
            throw .valueTooLarge(
                byteCount: valueByteCount, maximumByteCount: table.settings.maximumValueByteCount)
        }
        if let held = location?.entry {
            noteEdit(pieces, of: held, fingerprint, metadata.version, byteCount: valueByteCount)
        }
        let byteCount = Entry.byteCount(
            keyByteCount: key.count, storedByteCount: valueByteCount, encoding: .raw)
        let isLarge =
            byteCount >= Entry.largeByteCount
            && valueByteCount + byteCount / 8 <= table.shared.keySpaces.maximumValueByteCount(forKey: key)
        if let location, isLarge, location.entry.isRawValue,
            byteCount <= table.arena.placeByteCount(of: location.reference)
        {
            table.changeInPlace(location, fingerprint, to: metadata) { entry in
                for piece in pieces { entry.splice(piece.bytes.span, at: piece.offset) }
            }
            return .applied
        }
        var value = location?.entry.valueCopy(table.settings.dictionary) ?? []
        pieces.splice(into: &value)
        guard let location, isLarge, canHold(byteCount: byteCount + byteCount / 8) else {
            return try admit(value.span, metadata, forKey: key, fingerprint, at: now)
        }
        try makeRoomAndWrite(
            value.span, metadata, sparing: byteCount / 8, over: location, forKey: key, fingerprint, at: now)
        return .applied
    }

    @inline(__always)
    private mutating func noteEdit(
        _ pieces: [ValuePiece], of held: Entry, _ key: KeyFingerprint, _ version: Version, byteCount: Int
    ) {
        guard byteCount >= ValueDelta.minimumByteCount, table.shared.collections.keepsJournals else { return }
        journal.note(pieces, ofKey: key, from: held.version, to: version, byteCount: byteCount)
    }

    /// Stores the live value of `key` without compression, if it is long and there can be room; returns whether it has tried.
    mutating func expand(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime) -> Bool {
        guard let location = liveLocation(of: key, fingerprint, at: now), location.entry.isCompressed,
            !location.entry.isLabelled, location.entry.uncompressedByteCount > Entry.largeByteCount,
            canHold(byteCount: Entry.headerByteCount + key.count + location.entry.uncompressedByteCount)
        else { return false }
        let value = location.entry.valueCopy(table.settings.dictionary)
        let metadata = EntryMetadata(version: location.entry.version, expiry: location.entry.metadata.expiry)
        // Without room the entry stays as it is, or counts as evicted.
        try? makeRoomAndWrite(value.span, metadata, over: location, forKey: key, fingerprint, at: now)
        return true
    }

    /// Gives the live entry of `key` a new version and expiry; returns `nil` when there is no live entry.
    private mutating func changeExpiry(
        to expiry: WallTime?, version: Version, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint,
        at now: WallTime
    ) throws(StoreError) -> MergeOutcome? {
        guard let location = liveLocation(of: key, fingerprint, at: now) else { return nil }
        let held = location.entry
        guard !held.isCollection else {
            return try withCollection(key, fingerprint, at: now) {
                (collection, _, shard) throws(StoreError) in
                try collection.changeExpiry(to: expiry, version: version.following(held.version), in: &shard)
                return .applied
            }
        }
        let incoming = EntryMetadata(version: version, expiry: expiry, encoding: held.metadata.encoding)
        // Safe because the compared bytes belong to the held entry, which stays in place.
        switch JoinOrder(of: incoming, unsafe held.storedBytes.span, against: held, table.settings.dictionary)
        {
        case .lower: return .superseded
        case .equal: return .alreadyHeld
        case .greater: break
        }
        noteEdit([], of: held, fingerprint, version, byteCount: held.uncompressedByteCount)
        let byteCount = held.byteCount
        // Room for a copy could only be made by evicting, perhaps this very entry.
        guard byteCount <= min(table.hugeEntryByteCount, Entry.largeByteCount),
            let place = table.freePlace(byteCount: byteCount)
        else {
            table.changeInPlace(location, fingerprint, to: incoming) { $0.endLease() }
            return .applied
        }
        let copy = table.arena.entry(at: place)
        location.entry.copy(to: copy, marks: held.rewrittenMarks.union(held.marks.intersection(.claimed)))
        copy.writeVersion(version, expiry: incoming.expiry)
        copy.endLease()
        table.replace(location, with: copy, at: place)
        table.reclaimIfDue()
        return .applied
    }

    /// Makes `stored` the entry of `key`, whose older entry is at `location`.
    @inline(never)
    private mutating func makeRoomAndWrite(
        _ stored: Span<UInt8>, _ metadata: EntryMetadata, sparing spareByteCount: Int = 0,
        over location: HashIndex.Location?,
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime
    ) throws(StoreError) {
        let byteCount = Entry.byteCount(
            keyByteCount: key.count, storedByteCount: stored.count + spareByteCount,
            encoding: metadata.encoding)
        // Rejects an entry that can never fit before evicting anything for it.
        guard byteCount <= table.hugeEntryByteCount || canHold(byteCount: byteCount) else {
            table.noteRefusal(of: metadata.version, slotIndex: fingerprint.slotIndex)
            throw .entryExceedsShard(
                byteCount: byteCount, maximumByteCount: evictor.largestEntryByteCount(in: table))
        }
        let isHuge = location.map { $0.entry.byteCount > table.hugeEntryByteCount } ?? false
        let isAdded =
            !metadata.isTombstone && !metadata.isVoid
            && location.map { $0.entry.isValueless || table.isFlushed($0.entry) } ?? true
        if let location, !isHuge, let place = table.freePlace(byteCount: byteCount) {
            write(stored, metadata, to: place, over: location, forKey: key, fingerprint)
            if isAdded { table.observer?(.added, key, metadata.version) }
            return
        }
        if let location, isHuge { table.hide(location, fingerprint) }
        defer { if isHuge { table.directory.endHiding() } }
        // The index comes first: making room may move or evict entries, but does not use up index buckets.
        guard evictor.prepareIndex(forSlot: fingerprint.slotIndex, at: now, &table),
            let place = evictor.allocate(byteCount: byteCount, at: now, &table)
        else {
            table.noteRefusal(of: metadata.version, slotIndex: fingerprint.slotIndex)
            if isHuge { table.observer?(.evicted, key, metadata.version) }
            throw .noRoom(neededByteCount: byteCount, limitInBytes: table.budget.limitInBytes)
        }
        // Only now is it certain whether the older entry is still there, and where.
        let latest = location == nil || isHuge ? nil : table.directory.find(key, fingerprint)
        write(stored, metadata, to: place, over: latest, forKey: key, fingerprint)
        if isAdded { table.observer?(.added, key, metadata.version) }
    }

    /// Whether there can be room for an entry; the index may have grown since the guarantee was last renewed.
    @inline(never)
    private mutating func canHold(byteCount: Int) -> Bool {
        if byteCount <= evictor.largestEntryByteCount(in: table) { return true }
        table.renewGuarantee()
        table.borrowMemory()
        return byteCount <= evictor.largestEntryByteCount(in: table)
    }

    private mutating func write(
        _ stored: Span<UInt8>, _ metadata: EntryMetadata, to place: EntryReference,
        over location: HashIndex.Location?, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint
    ) {
        // A lease has no value and skips probation; the value that replaces it goes on probation instead.
        let isRewritten = metadata.isVoid || location.map { !$0.entry.isValueless } ?? false
        let marks =
            metadata.isTombstone
            ? .held
            : isRewritten
                ? location?.entry.rewrittenMarks ?? [.held, .used] : evictor.newcomerMarks(fingerprint)
        let entry = table.arena.entry(at: place)
        entry.write(
            key: key, slotIndex: fingerprint.slotIndex, metadata: metadata, stored: stored, marks: marks)
        if let location {
            table.replace(location, with: entry, at: place)
            table.reclaimIfDue()
        } else {
            table.insert(entry, at: place, fingerprint)
        }
        if marks.contains(.newcomer) { evictor.putOnProbation(place, fingerprint, &table) }
    }

    // MARK: Removing entries

    /// Evicts the entry of `key` if it is older than `version`, which could not be stored for lack of room.
    mutating func evict(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint, olderThan version: Version) {
        evictor.evict(key, fingerprint, olderThan: version, &table)
    }

    /// Evicts one growable entry, with `isGentle` only one without its reference bit; returns whether there was one.
    mutating func evictGrowableEntry(isGentle: Bool, at now: WallTime) -> Bool {
        var number = 0
        while let found = table.arena.firstPage(from: number, where: { $0.use == .growableEntry }) {
            var placeIndex = 0
            number = found + 1
            guard let (entry, reference) = table.arena.nextEntry(inPage: found, from: &placeIndex),
                !table.scope.pins(entry)
            else { continue }
            if isGentle, entry.marks.contains(.used) {
                table.forgetUse(of: entry)
                continue
            }
            evictor.dropValue(entry, at: reference, now: now, &table)
            table.waitForPlaces()
            return true
        }
        return false
    }

    /// Removes the value of `key` if it has expired, as the sweep would.
    ///
    /// Threads read the clock before they come here. Once one of them has found a value expired, another must not serve or renew it.
    ///
    /// A wall clock that has jumped ahead only hides the value: it stays until the trusted time agrees.
    @inline(never)
    mutating func endExpired(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime) {
        guard let location = table.directory.find(key, fingerprint), location.entry.isExpired(at: now),
            !table.isFlushed(location.entry), !PlantedDefect.servedAfterExpiry.isPlanted,
            evictor.trustsExpiry(of: location.entry)
        else { return }
        evictor.end(location.entry, at: location.reference, now: now, &table)
        table.reclaimIfDue()
    }

    /// Evicts values of a key space from the next page that has some, while the key space exceeds its limit.
    ///
    /// If `isGentle`, recently used values only lose their reference bit.
    ///
    /// - Returns: `false` at the end of the shard.
    mutating func trimPage(
        of space: KeySpace, from position: inout ArenaPosition, sparing key: Span<UInt8>, isGentle: Bool,
        at now: WallTime
    ) -> Bool {
        let next = table.arena.firstPage(from: position.pageNumber) { $0.keySpaces >> space.number & 1 == 1 }
        guard let number = next else { return false }
        if number != position.pageNumber { position = ArenaPosition(pageNumber: number) }
        defer { table.reclaimIfDue() }
        var mayKeepSome = position.placeIndex > 0
        while let (entry, reference) = table.arena.nextEntry(inPage: number, from: &position.placeIndex) {
            guard entry.keySpace == space, !entry.isTombstone else { continue }
            mayKeepSome = true
            guard !entry.hasKey(key), !table.scope.pins(entry) else { continue }
            if isGentle, !entry.isExpired(at: now), evictor.passesOver(entry, table) { continue }
            evictor.dropValue(entry, at: reference, now: now, &table)
            guard table.shared.keySpaces.isOverLimit(space) else { return true }
        }
        if !mayKeepSome { table.forget(space, inPage: number) }
        position = ArenaPosition(pageNumber: number + 1)
        return true
    }

    /// Goes on with the sweep; returns `false` at the end of the shard, which then gives back what it does not use.
    mutating func sweep(
        budget: Int, at now: WallTime, result: inout SweepResult
    ) -> Bool {
        guard invalidations.sweep(budget: budget, at: now, result: &result, &evictor, &table) else {
            return true
        }
        var (fields, removals) = (fields, removals)
        let areCollectionsSwept =
            fields.sweep(&self, budget: budget, at: now, result: &result)
            && removals.sweep(&self, budget: budget, at: now, result: &result)
        (self.fields, self.removals) = (fields, removals)
        guard areCollectionsSwept else { return true }
        let hasMore = expiry.sweep(
            budget: budget, at: now, result: &result, &evictor, &table)
        if hasMore { return true }
        (expiry, self.removals, self.fields) = (ExpirySweep(), RemovalSweep(), FieldExpirySweep())
        journal.forgetOld(at: now)
        table.releaseMemory()
        return false
    }

    mutating func beginFlush(upTo stamp: HybridTimestamp, ofSpaceZero: Bool) {
        evictor.beginFlush(upTo: stamp, ofSpaceZero: ofSpaceZero, &table)
    }

    /// Removes all entries and frees their memory; the statistics are kept.
    mutating func removeAll() {
        table.removeAll()
        evictor.removeAll()
    }

    // MARK: Sharing memory

    /// How much memory moves between shards in one step: little enough that the lock is held only briefly.
    private var sharedStepByteCount: Int { 16 * table.arena.pageByteCount }

    mutating func takePressure() -> MemoryPressure {
        evictor.takePressure(liveEntryCount: table.liveEntryCount)
    }

    /// About when the oldest unread entries that the shard can spare were written.
    var unreadTime: WallTime? { table.spareByteCount > 0 ? evictor.unreadTime(in: table) : nil }

    /// Gives up a little memory, from unused entries only unless the receiving shard has many ghost hits; returns how much.
    mutating func giveMemory(isRegretted: Bool, at now: WallTime) -> Int {
        let byteCount = min(table.spareByteCount, sharedStepByteCount)
        if isRegretted {
            _ = evictor.evict(for: .bytes(byteCount), at: now, &table)
        } else {
            evictor.dropUnused(byteCount: byteCount, at: now, &table)
        }
        return table.budget.release(downTo: table.budget.limitInBytes - byteCount)
    }

    /// Comes closer to a lower limit, evicting if need be; returns by how much, which is zero when it can do no more.
    mutating func approach(limitInBytes target: Int, isOfUnread: Bool = false, at now: WallTime) -> Int {
        let limit = table.budget.limitInBytes
        let step = min(limit - max(target, table.fixedByteCount + evictor.byteCount), sharedStepByteCount)
        guard step > 0 else { return 0 }
        // Lowers the guarantee, or the evictor might find the room by overdrawing the reserve.
        table.renewGuarantee(atMost: limit - step)
        defer { table.renewGuarantee() }
        // What was freed is given up even if it is less than a step.
        _ = evictor.evict(for: .bytes(step), isOfUnread: isOfUnread, at: now, &table)
        table.budget.release(downTo: limit - step)
        return max(0, limit - table.budget.limitInBytes)
    }

    // MARK: Counting

    /// Whether the shard has ever held a tombstone, or removed a value that had expired.
    var hasHeldDeletions: Bool { table.hasHeldTombstone || evictor.counts.expirationCount > 0 }

    /// Begins to keep digests.
    ///
    /// The timestamps of earlier evictions are unknown, so if there were any, the eviction stamp is set to `now`.
    mutating func beginDigests(at now: WallTime) {
        let hasEvicted = evictor.counts.evictionCount + evictor.counts.evictedTombstoneCount > 0
        table.beginDigests(evictedStamp: hasEvicted ? HybridTimestamp(wall: now, counter: .max).packed : 0)
    }

    /// Counts a read that was made within the lock; returns how many hits there were.
    @inline(__always)
    mutating func count(_ outcome: ReadOutcome, of fingerprint: KeyFingerprint) -> UInt64 {
        if outcome == .absent { table.directory.evictions.noteMiss(ofKey: fingerprint.hash) }
        if outcome == .hit { reads.hitCount += 1 } else { reads.missCount += 1 }
        if outcome == .deleted { reads.deletedMissCount += 1 }
        if outcome == .expired { reads.expiredMissCount += 1 }
        return reads.hitCount
    }

    /// Adds what the shard holds and has done to `total`.
    func addStatistics(to total: inout StoreStatistics) {
        total.liveEntryCount += table.liveEntryCount
        total.tombstoneCount += table.sums.tombstoneCount
        total.arenaByteCount += table.arena.byteCount
        // The rest of the used budget belongs to the index and the probation tables.
        total.indexByteCount += table.budget.usedByteCount - table.arena.byteCount
        total.peakByteCount += table.budget.peakByteCount
        total.digestByteCount += table.digests.byteCount
        total.hitCount += reads.hitCount
        total.missCount += reads.missCount
        total.deletedMissCount += reads.deletedMissCount
        total.expiredMissCount += reads.expiredMissCount
        total.evictionCount += evictor.counts.evictionCount
        total.evictedTombstoneCount += evictor.counts.evictedTombstoneCount
        total.expirationCount += evictor.counts.expirationCount
        total.ghostHitCount += evictor.counts.ghostHitCount
        total.compressionSavedByteCount += table.sums.compressionSavedByteCount
    }

    /// Checks the parts, and adds up what each key space has here, by its number.
    mutating func checkInvariants(keySpaceByteCounts: inout [Int]) {
        evictor.checkInvariants()
        table.checkInvariants(otherByteCount: evictor.byteCount, keySpaceByteCounts: &keySpaceByteCounts)
    }
}
