private import GridCollections
import GridDeterminism
import GridIdentity
import GridVersioning

/// The join by which replicas agree.
///
/// The states of a key are ordered: by version; within a version a tombstone is above a value; between two
/// values of one version the bytes decide, then the encoding, then the expiry. Merging keeps the greater state.
///
/// The clock has no part in it. An expired value is not served, but it stays a value, and supersedes older versions that come
/// late, until a sweep makes a tombstone of its version: a step upwards in this order, so replicas that sweep at different
/// moments end with the same state.
extension Shard {
    /// How an incoming state compares with the held one.
    private enum JoinOrder {
        case lower
        case equal
        case greater
    }

    /// Merges an entry whose compressed form, if any, has been checked.
    @inline(__always)
    mutating func merge(
        _ stored: Span<UInt8>, _ metadata: EntryMetadata, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, at now: WallTime
    ) throws(StoreError) -> MergeOutcome {
        let value = metadata.isTombstone ? Span() : stored
        // The wait for the new place passes during that for the old one.
        if let next = retired.nextUnseen { arena.entry(at: next).prefetchAll() }
        let location = find(key, fingerprint)
        if let location {
            switch order(of: metadata, value, against: location.entry) {
            case .lower: return .superseded
            case .equal: return .alreadyHeld
            case .greater: break
            }
            let byteCount = Entry.byteCount(
                keyByteCount: key.count, storedByteCount: value.count, encoding: metadata.encoding)
            // Most writes put a value in place of a value.
            if !metadata.isTombstone, !location.entry.isTombstone,
                max(byteCount, location.entry.byteCount) <= hugeEntryByteCount,
                let place = freePlace(byteCount: byteCount)
            {
                let entry = arena.entry(at: place)
                entry.write(
                    key: key, slotIndex: fingerprint.slotIndex, metadata: metadata, stored: value,
                    marks: marks(ofNewEntry: metadata, over: location, fingerprint))
                replace(location, with: entry, at: place)
                return .applied
            }
        } else if !metadata.isLive(at: now), isPastGrace(metadata.version, at: now) {
            // Nothing is left that it could supersede. Taking it would let two replicas hand it to and fro.
            return .superseded
        } else if fences.covers(metadata.version.timestamp.packed, in: KeySpace(of: key)) {
            return .superseded
        }
        try makeRoomAndWrite(value, metadata, over: location, forKey: key, fingerprint, at: now)
        return .applied
    }

    /// Gives up the entry of `key` if it is older than `version`, for which there is no room.
    mutating func evict(_ key: Span<UInt8>, _ fingerprint: KeyFingerprint, olderThan version: Version) {
        guard let location = find(key, fingerprint), location.entry.version < version
        else {
            return
        }
        counters.evictionCount += 1
        noteRefusal(of: version, slotIndex: fingerprint.slotIndex)
        tell(.evicted, of: location.entry)
        remove(location.reference, fingerprint)
        reclaimIfDue()
    }

    /// Gives the live entry of `key` a new version and expiry; returns `nil` when there is no live entry.
    mutating func changeExpiry(
        to expiry: WallTime?, version: Version, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint,
        at now: WallTime
    ) throws(StoreError) -> MergeOutcome? {
        guard let held = entry(key, fingerprint), held.isLive(at: now) else { return nil }
        let incoming = EntryMetadata(version: version, expiry: expiry, encoding: held.metadata.encoding)
        // The value compared is the one held, which stays in place.
        switch order(of: incoming, unsafe held.storedBytes.span, against: held) {
        case .lower: return .superseded
        case .equal: return .alreadyHeld
        case .greater:
            return try copy(
                held, version: version, expiry: incoming.expiry, forKey: key, fingerprint, at: now)
                ? .applied : nil
        }
    }

    /// Replaces an entry by a copy with another version and expiry; returns whether it was still there.
    private mutating func copy(
        _ held: Entry, version: Version, expiry: WallTime?, forKey key: Span<UInt8>,
        _ fingerprint: KeyFingerprint, at now: WallTime
    ) throws(StoreError) -> Bool {
        let byteCount = held.byteCount
        guard byteCount <= hugeEntryByteCount else {
            changeInPlace(version: version, expiry: expiry, forKey: key, fingerprint)
            return true
        }
        guard let place = allocate(byteCount: byteCount, at: now) else {
            throw .noRoom(neededByteCount: byteCount, limitInBytes: budget.limitInBytes)
        }
        // Making room may have moved the entry, or evicted it.
        guard let location = find(key, fingerprint) else {
            arena.free(place, budget: &budget)
            return false
        }
        let copy = arena.entry(at: place)
        location.entry.copy(to: copy, marks: [.held, .used])
        copy.writeVersion(version, expiry: expiry)
        replace(location, with: copy, at: place)
        return true
    }

    /// Changes an entry that is too large to be held twice, after every reader has left it.
    private mutating func changeInPlace(
        version: Version, expiry: WallTime?, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint
    ) {
        guard let location = find(key, fingerprint) else { return }
        directory.beginHiding(fingerprint)
        defer { directory.endHiding() }
        index.remove(at: location)
        readers.waitForReaders(ofShard: number)
        uncount(location.entry, at: location.reference)
        location.entry.writeVersion(version, expiry: expiry)
        count(location.entry, at: location.reference)
        index.insert(location.reference, fingerprint)
    }

    /// Lets the index refer to a new entry in place of the one at `location`.
    @inline(always)
    private mutating func replace(_ location: HashIndex.Location, with entry: Entry, at place: EntryReference)
    {
        location.bucket.replace(at: location.lane, with: place)
        uncount(location.entry, at: location.reference)
        retire(location.entry, at: location.reference)
        count(entry, at: place)
        reclaimIfDue()
    }

    @inline(__always)
    private func order(
        of incoming: EntryMetadata, _ stored: Span<UInt8>, against held: Entry
    ) -> JoinOrder {
        let heldVersion = held.version
        if incoming.version == heldVersion {
            return Self.contentOrder(of: incoming, stored, against: held, settings.dictionary)
        }
        return incoming.version < heldVersion ? .lower : .greater
    }

    /// Compares two contents of one version.
    ///
    /// Static, because every merge would otherwise copy the whole shard to lend it.
    @inline(never)
    private static func contentOrder(
        of incoming: EntryMetadata, _ stored: Span<UInt8>, against held: Entry, _ dictionary: LZ4Dictionary
    ) -> JoinOrder {
        switch (incoming.isTombstone, held.isTombstone) {
        case (true, true): return .equal
        case (true, false): return .greater
        case (false, true): return .lower
        case (false, false): break
        }
        var result = JoinOrder.equal
        let offered = StoredEntry(
            key: Span(), metadata: incoming, stored: stored, dictionary: dictionary)
        held.withStoredEntry(dictionary) { result = order(of: offered, against: $0) }
        return result
    }

    /// Compares two values of one version as other stores would see them.
    private static func order(of left: StoredEntry, against right: StoredEntry) -> JoinOrder {
        left.withPortableForm { left, leftBytes in
            right.withPortableForm { right, rightBytes in
                byteOrder(of: leftBytes, against: rightBytes)
                    ?? integerOrder(
                        of: left.encoding.claimedByteCount, against: right.encoding.claimedByteCount)
                    ?? integerOrder(of: left.expiry ?? .maximum, against: right.expiry ?? .maximum)
                    ?? .equal
            }
        }
    }

    private static func byteOrder(of left: Span<UInt8>, against right: Span<UInt8>) -> JoinOrder? {
        guard !hasEqualBytes(left, right) else { return nil }
        for index in 0..<min(left.count, right.count) where left[index] != right[index] {
            return left[index] < right[index] ? .lower : .greater
        }
        return integerOrder(of: left.count, against: right.count)
    }

    private static func integerOrder<Value: Comparable>(of left: Value, against right: Value) -> JoinOrder? {
        if left == right { nil } else if left < right { .lower } else { .greater }
    }

    /// Makes `stored` the entry of `key`, whose older entry is at `location`.
    @inline(never)
    private mutating func makeRoomAndWrite(
        _ stored: Span<UInt8>, _ metadata: EntryMetadata, over location: HashIndex.Location?,
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime
    ) throws(StoreError) {
        let byteCount = Entry.byteCount(
            keyByteCount: key.count, storedByteCount: stored.count, encoding: metadata.encoding)
        // Nothing is evicted for what does not fit.
        guard byteCount <= hugeEntryByteCount || byteCount <= largestEntryByteCount else {
            noteRefusal(of: metadata.version, slotIndex: fingerprint.slotIndex)
            throw .entryExceedsShard(byteCount: byteCount, maximumByteCount: largestEntryByteCount)
        }
        let isHuge = location.map { $0.entry.byteCount > hugeEntryByteCount } ?? false
        let isAdded =
            !metadata.isTombstone && location.map { $0.entry.isTombstone || isFlushed($0.entry) } ?? true
        if let location, !isHuge, let place = freePlace(byteCount: byteCount) {
            write(stored, metadata, to: place, over: location, forKey: key, fingerprint)
            if isAdded { observer?(.added, key) }
            return
        }
        if let location, isHuge { hide(location, fingerprint) }
        defer { if isHuge { directory.endHiding() } }
        // Room is made in this order because making room may move or evict entries, but not take index buckets.
        guard prepareIndex(at: now), let place = allocate(byteCount: byteCount, at: now) else {
            noteRefusal(of: metadata.version, slotIndex: fingerprint.slotIndex)
            if isHuge { observer?(.evicted, key) }
            throw .noRoom(neededByteCount: byteCount, limitInBytes: budget.limitInBytes)
        }
        // Only now is it certain whether the older entry is still there, and where.
        let latest = location == nil || isHuge ? nil : find(key, fingerprint)
        write(stored, metadata, to: place, over: latest, forKey: key, fingerprint)
        if isAdded { observer?(.added, key) }
    }

    private mutating func write(
        _ stored: Span<UInt8>, _ metadata: EntryMetadata, to place: EntryReference,
        over location: HashIndex.Location?, forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint
    ) {
        let marks = marks(ofNewEntry: metadata, over: location, fingerprint)
        let entry = arena.entry(at: place)
        entry.write(
            key: key, slotIndex: fingerprint.slotIndex, metadata: metadata, stored: stored, marks: marks)
        if let location {
            replace(location, with: entry, at: place)
        } else {
            index.insert(place, fingerprint)
            growIndex()
            count(entry, at: place)
        }
        if marks.contains(.newcomer) { putOnProbation(place, fingerprint) }
    }

    @inline(__always)
    private mutating func marks(
        ofNewEntry metadata: EntryMetadata, over location: HashIndex.Location?, _ fingerprint: KeyFingerprint
    ) -> Entry.Marks {
        guard !metadata.isTombstone else { return .held }
        guard let location, !location.entry.isTombstone else {
            return newcomerMarks(fingerprint)
        }
        // Who writes a key again is using it.
        return [.held, .used]
    }

    /// Removes an entry that is too large to be held twice.
    ///
    /// Readers who miss it ask under the lock, until `directory.endHiding()`.
    private mutating func hide(_ location: HashIndex.Location, _ fingerprint: KeyFingerprint) {
        directory.beginHiding(fingerprint)
        remove(location.reference, fingerprint)
        readers.waitForReaders(ofShard: number)
    }
}

extension EntryMetadata.Encoding {
    /// What the bytes say they expand to; zero for raw bytes, which say nothing.
    var claimedByteCount: Int {
        switch self {
        case .raw: 0
        case .lz4(let uncompressedByteCount): uncompressedByteCount
        }
    }
}
