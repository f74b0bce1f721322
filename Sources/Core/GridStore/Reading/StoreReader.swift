import GridCollections
import GridDeterminism
import GridIdentity
import Synchronization

/// Reading values, which takes no lock, and finding the keys that are read most.
///
/// Nearly every hit is the first entry whose tag matches the key's. A short fast path tries that entry first, so that the processor
/// can begin the next read while this one waits for memory. All other cases take a full look-up.
final class StoreReader: Sendable {
    private let directories: FixedTable<DirectoryParts>
    /// The index tables that the directories point to.
    private let tables: FixedTable<TableParts>
    private let settings: ShardSettings
    private let shards: [LockedShard]
    private let readers: ReaderRegistry
    private let fences: FenceLedger
    private let tags: TagFences
    private let hotReports: HotReports
    private let hotKeys = Locked(HotKeys())
    private let isCounting = Atomic(true)

    /// Takes ownership of the directories that `shards` point to.
    init(
        _ directories: consuming FixedTable<DirectoryParts>, _ tables: consuming FixedTable<TableParts>,
        of shards: [LockedShard], _ settings: ShardSettings, _ shared: SharedLedgers
    ) {
        self.directories = directories
        self.tables = tables
        self.settings = settings
        self.shards = shards
        readers = shared.readers
        fences = shared.fences
        tags = shared.tags
        hotReports = shared.hotReports
    }

    @inline(__always)
    func directory(of slot: KeySlot) -> ShardDirectory {
        // Safe because the table has an element for each shard.
        unsafe ShardDirectory(directories.pointer(to: settings.shardNumber(ofSlot: slot.index)))
    }

    var countsReads: Bool {
        get { isCounting.load(ordering: .relaxed) }
        set { isCounting.store(newValue, ordering: .relaxed) }
    }

    func hottest(limit: Int) -> [HotKey] { hotKeys.withLock { $0.hottest(limit: limit) } }

    func prefetch(_ fingerprints: Span<KeyFingerprint>) {
        guard let registration = readers.enter(shard: ReaderRegistry.everyShard) else { return }
        defer { registration.leave() }
        var buckets = InlineArray<16, HashBucket?>(repeating: nil)
        let fingerprints = fingerprints.extracting(first: buckets.count)
        let indices = fingerprints.indices
        let (firstTable, tableMask) = unsafe (tables.pointer(to: 0), settings.tableCount &- 1)
        for index in indices {
            // Safe because the mask keeps the index below the number of tables.
            let table = unsafe IndexTable(firstTable + (Int(fingerprints[index].slotIndex) & tableMask))
            let bucket = table.home(of: fingerprints[index].hash)
            bucket?.prefetch()
            // Safe because there are no more fingerprints than buckets.
            unsafe buckets[unchecked: index] = bucket
        }
        for index in indices {
            // Safe because there are no more fingerprints than buckets.
            guard let bucket = unsafe buckets[unchecked: index] else { continue }
            directory(of: fingerprints[index].slot).likelyEntry(of: fingerprints[index], in: bucket)?
                .prefetchAll()
        }
    }

    /// What `body` makes of a live value, or `nil` when there is none.
    @inline(__always)
    func read<Result>(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, at now: WallTime,
        _ body: (Entry, LZ4Dictionary) -> Result
    ) -> Result? {
        var likely: Result?
        if visitLikelyEntry(of: key, fingerprint, { $0 <= now }, { likely = body($0, settings.dictionary) }) {
            return likely
        }
        var result: Result?
        _ = visitEntry(of: key, fingerprint, { $0 <= now }) { if !$0.isCollection { result = body($0, $1) } }
        return result
    }

    /// The fast path: calls `body` and returns `true` if the first entry with a matching tag is the key's live, uncompressed value.
    @inline(__always)
    func visitLikelyEntry(
        of key: Span<UInt8>, _ fingerprint: KeyFingerprint, expectsLabel: Bool = false,
        _ hasPassed: (WallTime) -> Bool,
        _ body: (Entry) -> Void
    ) -> Bool {
        let directory = directory(of: fingerprint.slot)
        let number = settings.shardNumber(ofSlot: fingerprint.slotIndex)
        guard let registration = readers.enterAgain(shard: number) else { return false }
        defer { registration.leave() }
        let (sequence, unsweptFence) = (directory.sequence, directory.unsweptFence)
        guard let bucket = directory.firstBucket(of: fingerprint),
            let entry = directory.likelyEntry(of: fingerprint, in: bucket)
        else { return false }
        entry.prefetchRest()
        guard
            _fastPath(
                (expectsLabel ? entry.isLabelledRawValue : entry.isRawValue)
                    && entry.timestamp > unsweptFence && entry.hasKey(key)
                    && directory.isSteady(since: sequence) && !entry.hasExpired(hasPassed)
                    && !(expectsLabel && entry.isInvalidated(by: tags))
            )
        else { return false }
        body(entry)
        noteHit(of: entry, key, fingerprint, number: count(.hit, registration))
        return true
    }

    /// Calls `body` with a live entry, which stays in place meanwhile; returns whether there is one.
    @inline(never)
    func visitEntry(
        of key: Span<UInt8>, _ fingerprint: KeyFingerprint, _ hasPassed: (WallTime) -> Bool,
        _ body: (Entry, LZ4Dictionary) -> Void
    ) -> Bool {
        func visit(_ entry: Entry?, behind unsweptFence: UInt64) -> ReadOutcome {
            if let entry, fences.hides(entry, behind: unsweptFence) { return .absent }
            let outcome = ReadOutcome(reading: entry, tags, hasPassed)
            if outcome == .hit, let entry { body(entry, settings.dictionary) }
            return outcome
        }
        let directory = directory(of: fingerprint.slot)
        let number = settings.shardNumber(ofSlot: fingerprint.slotIndex)
        if let registration = readers.enter(shard: number) {
            // A writer that holds the lock may wait for readers, so this reader must leave before it takes the lock.
            defer { registration.leave() }
            let unsweptFence = directory.unsweptFence
            if case .settled(let entry) = directory.lookAgain(for: key, fingerprint),
                entry?.isCollection != true
            {
                let outcome = visit(entry, behind: unsweptFence)
                // An expired entry has to be removed, so that case continues under the lock.
                if outcome != .expired || entry.flatMap({ end(of: $0, hasPassed) }) == nil {
                    let count = count(outcome, registration)
                    if outcome == .hit, let entry { noteHit(of: entry, key, fingerprint, number: count) }
                    if outcome == .absent { directory.evictions.noteMiss(ofKey: fingerprint.hash) }
                    return outcome == .hit
                }
            }
        }
        return shards[number].withLock { state in
            let entry = directory.find(key, fingerprint)?.entry
            var clock = state.table.fieldClock
            let hasEnded = entry?.endOfFields.map { clock.hasReached($0, hasPassed) } ?? false
            state.table.fieldClock = clock
            let outcome = hasEnded ? .expired : visit(entry, behind: directory.unsweptFence)
            let count = state.count(outcome, of: fingerprint)
            if outcome == .hit, let entry { noteHit(of: entry, key, fingerprint, number: count) }
            if outcome == .expired, let entry, let end = end(of: entry, hasPassed) {
                state.endExpired(key, fingerprint, at: end)
            }
            return outcome == .hit
        }
    }

    /// When an expired entry became removable; `nil` while its label retains it.
    private func end(of entry: Entry, _ hasPassed: (WallTime) -> Bool) -> WallTime? {
        let end = WallTime(milliseconds: entry.endMilliseconds)
        return hasPassed(end) ? end : nil
    }

    /// Returns the number of the read, or one that no sample has.
    @inline(__always)
    private func count(_ outcome: ReadOutcome, _ registration: Registration) -> UInt64 {
        countsReads ? registration.count(outcome) : 1
    }

    /// Marks the entry that the read with this number has hit as used; most reads of a hot entry write nothing.
    @inline(__always)
    func noteHit(of entry: Entry, _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, number: UInt64) {
        if _slowPath(!entry.marks.contains(.hot) || HotKeys.isNoted(number)) {
            record(read: number, of: entry, key, fingerprint)
        }
    }

    @inline(never)
    private func record(
        read number: UInt64, of entry: Entry, _ key: Span<UInt8>, _ fingerprint: KeyFingerprint
    ) {
        if HotKeys.isNoted(number) {
            hotKeys.withLockIfAvailable { hotKeys in hotKeys.note(key, hash: fingerprint.hash) }
        }
        let isHot = entry.marks.contains(.hot)
        guard hotReports.isWanted else {
            if !isHot { entry.add([.used, .hot]) }
            return
        }
        let directory = directory(of: fingerprint.slot)
        if isHot {
            // A report may be lost, or the hand of another owner may move much faster than that of this shard.
            if HotKeys.isSampled(number, oneInTwoToThe: 10) { hotReports.add(key) }
        } else if directory.hotThreshold.count(read: number, of: entry), hotReports.add(key) {
            entry.add([.used, .hot])
            directory.hotThreshold.noteHot(byteCount: entry.byteCount)
        }
    }
}
