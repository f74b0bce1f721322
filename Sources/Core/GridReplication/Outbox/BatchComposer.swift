import GridCollections
package import GridIdentity
package import GridStore
import GridVersioning
package import GridWire

/// What a batch holds.
package struct BatchContent: Hashable, Sendable {
    /// The bytes that each entry of a slot adds to a batch's cost, so that a batch of small entries also merges in about 1 ms.
    static let entryOverheadByteCount = 192

    /// How many entries of slots it has.
    package fileprivate(set) var slotEntryCount = 0
    /// How many individually queued keys it has.
    package fileprivate(set) var keyCount = 0
    /// How many of them went as deltas, whose counted list then comes first.
    package fileprivate(set) var deltaCount = 0
    /// The slots whose handoff, or whose repair with a veto, it completes.
    package internal(set) var finishedSlots = SlotSet()
    package var remarks = BatchRemarks()

    /// The bytes of its slots, with the overhead of their entries.
    package var slotCost: Int { remarks.slotByteCount + slotEntryCount * Self.entryOverheadByteCount }
}

/// Gathers what waits in an outbox into one batch of bounded size.
///
///     ┌────────────────┬──────────┬───────┐
///     │ variable count │ entries… │ slots │
///     └────────────────┴──────────┴───────┘
///
/// The slots at the end are those that are synced at the sender, and that it has now sent completely.
struct BatchComposer {
    /// Whether nothing has been added to the batch yet.
    private(set) var isEmpty = true
    private(set) var content = BatchContent()
    /// The slot that did not fit as a whole.
    private(set) var scan: OutboxItem?
    /// Whether an entry of a slot is only a reference to a large collection.
    private(set) var hasReference = false
    /// The slots that were sent completely.
    private(set) var finishedSlots = SlotSet()
    /// The stamp of the oldest change; what is sent again, or of whole slots, does not count.
    private(set) var oldestChange: HybridTimestamp?
    /// The stamp of the newest change that was evicted before it could be sent.
    private(set) var evictedChange = HybridTimestamp.zero

    /// The position at which the batch is full.
    ///
    /// The bytes of a change that is sent by reference count too, because the owner confirms the batch only when they have
    /// arrived through the gateway of its zone.
    private var byteLimit: Int
    private let slotByteLimit: Int
    private let allowsDeltas: Bool
    private let referencedSlots: SlotSet?
    private var deltas = WireWriter()
    /// The caller's buffer, in which the batch begins at ``start``.
    private var entries: WireWriter
    private let start: Int
    private var entryCount = 0
    private var stepCount = 0

    /// How many items one batch takes at most, so that it takes about a millisecond even if little is to be sent.
    private static let maximumStepCount = 2_048
    /// How many items a step of a scan counts as; an entry that is looked at and not sent counts as one.
    private static let scanCost = 8

    init(
        byteLimit: Int, slotByteLimit: Int, allowsDeltas: Bool,
        referencedSlots: SlotSet?,
        behind written: consuming WireWriter
    ) {
        start = written.count
        entries = written
        self.allowsDeltas = allowsDeltas
        self.referencedSlots = allowsDeltas ? referencedSlots : nil
        self.byteLimit = start + min(byteLimit, .max - start)
        self.slotByteLimit = slotByteLimit
    }

    /// The slots in which this node may have evicted an entry after the comparison, so that the owner keeps an older version.
    private(set) var shortSlots = SlotSet()

    /// Whether it holds only changed keys, and has room for more.
    var hasFewChanges: Bool { stepCount == content.keyCount && !isFull }

    var isFull: Bool {
        scan != nil || entries.count + deltas.count >= byteLimit
            || stepCount >= Self.maximumStepCount
    }

    /// Adds the entries of changed keys until the batch is full; returns how many.
    mutating func add(_ group: borrowing KeyLog.Group, from store: ShardedStore) -> Int {
        let (changes, keys) = (group.changes, group.keys)
        var fingerprints = PrefetchGroup(repeating: .placeholder)
        for index in changes.indices {
            fingerprints[index] = store.fingerprint(
                of: keys.span.extracting(changes[index].key), in: changes[index].change.slot)
        }
        // Another core may have written the entries, so they are probably not in this core's cache.
        fingerprints.prefetch(first: changes.count, in: store)
        for index in changes.indices {
            guard !isFull else { return index }
            add(
                changes[index].change, ofKey: keys.span.extracting(changes[index].key), fingerprints[index],
                from: store)
        }
        return changes.count
    }

    private mutating func add(
        _ change: KeyChange, ofKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, from store: ShardedStore
    ) {
        isEmpty = false
        stepCount += 1
        content.keyCount += 1
        let base = allowsDeltas ? change.delta : nil
        if let base, !base.isOfCollection,
            addDelta(of: change, key, fingerprint, since: base.version, from: store)
        {
            return
        }
        let isHeld = store.visitStoredEntry(forKey: key, fingerprint, readAt: nil, extent: base.extent) {
            addWhole(change, ofKey: key, $0, $1)
        }
        guard !isHeld else { return }
        content.remarks.gaps.insert(change.slot)
        guard let version = change.version, !store.isFlushed(version, ofKey: key) else { return }
        evictedChange = max(evictedChange, version.timestamp)
        // This node has evicted the change. A tombstone just below its version removes the owner's older value, but loses to the
        // change itself, which a third owner may have received.
        entries.writeEntry(key: key, metadata: .tombstone(version: version.predecessor), stored: Span())
        entryCount += 1
    }

    @inline(__always)
    private mutating func addWhole(
        _ change: KeyChange, ofKey key: Span<UInt8>, _ metadata: EntryMetadata, _ stored: Span<UInt8>
    ) {
        if _fastPath(referencedSlots == nil)
            || !refer(to: change, ofKey: key, metadata, byteCount: stored.count)
        {
            entries.writeEntry(key: key, metadata: metadata, stored: stored)
            entryCount += 1
        }
        if !change.isRepetition { noteChange(metadata.version) }
    }

    /// Returns `false` when the whole value has to be sent.
    @inline(never)
    private mutating func addDelta(
        of change: KeyChange, _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, since base: Version,
        from store: ShardedStore
    ) -> Bool {
        guard
            let delta = ValueDelta(
                ofKey: key, fingerprint, since: base, in: store)
        else { return false }
        if !refer(to: change, ofKey: key, delta.metadata, byteCount: delta.pieces.byteCount) {
            write(key, delta)
        }
        if !change.isRepetition { noteChange(delta.metadata.version) }
        return true
    }

    /// Only offers the version if the owner gets the bytes of the change from its zone's gateway; returns whether it does.
    private mutating func refer(
        to change: KeyChange, ofKey key: Span<UInt8>, _ metadata: EntryMetadata, byteCount: Int
    ) -> Bool {
        guard !change.isRepetition, metadata.version.origin == change.version?.origin,
            byteCount >= PriorVersion.minimumReferencedByteCount,
            referencedSlots?.contains(change.slot) == true
        else { return false }
        byteLimit -= byteCount
        write(key, ValueDelta(offering: metadata))
        return true
    }

    /// Adds the entries of `item`; what does not fit of a slot is left in ``scan``.
    mutating func add(_ item: OutboxItem, from store: ShardedStore) {
        isEmpty = false
        stepCount += 1
        switch item {
        case .carried(let key, let slot, let form, let isRepetition):
            let change = KeyChange(slot: slot, version: form.metadata.version, isRepetition: isRepetition)
            addWhole(change, ofKey: key.span, form.metadata, form.bytes.span)
            content.keyCount += 1
        case .slot(let delivery, let cursor, let sentCount):
            let start = entries.count
            byteLimit = min(byteLimit, start + deltas.count + slotByteLimit)
            add(delivery, from: cursor, after: sentCount, store)
            content.remarks.slotByteCount += entries.count - start
        case .complete(let slots):
            finishedSlots.formUnion(slots)
        case .gaps(let slots):
            content.remarks.gaps.formUnion(slots)
        }
    }

    private mutating func write(_ key: Span<UInt8>, _ delta: ValueDelta) {
        deltas.writeCountedBytes(key)
        deltas.write(delta)
        content.deltaCount += 1
    }

    private mutating func noteChange(_ version: Version) {
        oldestChange = min(oldestChange ?? version.timestamp, version.timestamp)
    }

    private mutating func add(
        _ delivery: SlotDelivery, from start: ScanCursor, after sentCount: Int, _ store: ShardedStore
    ) {
        let (selection, countBefore) = (delivery.selection, entryCount - sentCount)
        let walk = SlotScan(of: delivery.slot, to: delivery.range?.end, in: store)
        var cursor = selection == .nothing ? nil : start
        while let position = cursor, !isFull {
            stepCount += Self.scanCost
            // A batch of large entries must not outgrow what the owner accepts.
            let room = byteLimit - entries.count - deltas.count
            cursor = walk.step(from: position, byteLimit: room) {
                selection.contains(KeyVersion($1, ofKey: $0)) ? .whole : .outline
            } _: { key, metadata, stored, isHot in
                guard selection.contains(KeyVersion(metadata.version, ofKey: key)) else {
                    return stepCount += 1
                }
                entries.writeEntry(key: key, metadata: metadata, stored: stored)
                entryCount += 1
                content.slotEntryCount += 1
                if CollectionExtent.isReference(metadata, stored) { hasReference = true }
                byteLimit -= BatchContent.entryOverheadByteCount
                guard isHot else { return }
                content.remarks.hotKeys.append([UInt8](copying: key))
                byteLimit -= key.count
            }
        }
        if cursor == nil, delivery.mayReplace, selection != .everything,
            entryCount - countBefore < selection.count,
            store.evictedStamp(in: delivery.slot) != 0
        {
            shortSlots.insert(delivery.slot)
        }
        if let cursor {
            scan = .slot(delivery, from: cursor, sentCount: entryCount - countBefore)
        } else if delivery.isHandoff, delivery.range == nil {
            finishedSlots.insert(delivery.slot)
        } else if delivery.hasVeto {
            content.finishedSlots.insert(delivery.slot)
        }
    }

    /// Returns the caller's buffer, with the batch unless that is empty.
    mutating func finish(syncedSlots: SlotSet) -> WireWriter {
        guard !isEmpty else { return exchange(&entries, with: WireWriter()) }
        let end = entries.count
        if content.deltaCount > 0 {
            entries.writeCount(content.deltaCount)
            let deltas = deltas
            entries.writeBytes(deltas.span)
        }
        entries.writeCount(entryCount)
        entries.move(from: end, before: start)
        entries.write(syncedSlots)
        return exchange(&entries, with: WireWriter())
    }
}

extension WireWriter {
    /// Writes a batch of a single entry.
    package mutating func writeBatch(
        ofKey key: Span<UInt8>, metadata: EntryMetadata, stored: Span<UInt8>
    ) {
        writeCount(1)
        writeEntry(key: key, metadata: metadata, stored: stored)
        write(SlotSet())
    }
}

extension WireReader {
    /// How many entries one batch may announce.
    package static var maximumBatchCount: Int { 1 << 20 }

    /// The index of the first entry that comes from a slot comparison, which only the remarks at the end of the batch reveal.
    ///
    /// - Complexity: O(entries).
    package static func firstSlotEntry(inBatch bytes: Span<UInt8>) -> Int {
        var reader = WireReader(bytes)
        var starts: [Int] = []
        do throws(WireError) {
            for _ in 0..<(try reader.readCount(of: "batch entries", maximum: maximumBatchCount)) {
                starts.append(bytes.count - reader.remainingByteCount)
                _ = try reader.readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
                _ = try reader.readMetadata()
                _ = try reader.readStoredBytes()
            }
            let end = bytes.count - reader.remainingByteCount
            _ = try reader.readSlotSet()
            let remarks = try reader.readBatchRemarks(batchByteCount: bytes.count)
            return starts.count { $0 < end - remarks.slotByteCount }
        } catch {
            // The receiver reports a malformed batch when it reads the entries.
            return .max
        }
    }

    /// Reads a batch: hands its entries to `body` one by one and returns the slots that are complete with it.
    @_lifetime(self: copy self)
    package mutating func readBatch(
        _ body: (_ key: Span<UInt8>, _ metadata: EntryMetadata, _ stored: Span<UInt8>) -> Void
    ) throws(WireError) -> SlotSet {
        try readBatch(prefetchingIn: nil) { key, _, metadata, stored in body(key, metadata, stored) }
    }

    /// Reads a batch whose entries go into `store`, and prefetches the entries that they replace, 16 at a time.
    @_lifetime(self: copy self)
    package mutating func readBatch(
        prefetchingIn store: ShardedStore?,
        _ body: (_ key: Span<UInt8>, KeySlot, _ metadata: EntryMetadata, _ stored: Span<UInt8>) -> Void
    ) throws(WireError) -> SlotSet {
        var entryCount = try readCount(of: "batch entries", maximum: Self.maximumBatchCount)
        let bytes = rest
        var entries = InlineArray<16, (key: Range<Int>, metadata: EntryMetadata, stored: Range<Int>)?>(
            repeating: nil)
        var fingerprints = PrefetchGroup(repeating: .placeholder)
        while entryCount > 0 {
            let count = min(entryCount, entries.count)
            for index in 0..<count {
                let key = try readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
                let (keyByteCount, fingerprint) = (key.count, store?.fingerprint(of: key))
                let keyEnd = bytes.count - remainingByteCount
                let metadata = try readMetadata()
                let storedByteCount = try readStoredBytes().count
                let end = bytes.count - remainingByteCount
                entries[index] = (keyEnd - keyByteCount..<keyEnd, metadata, end - storedByteCount..<end)
                if let fingerprint { fingerprints[index] = fingerprint }
            }
            if let store { fingerprints.prefetch(first: count, in: store) }
            for index in 0..<count {
                guard let (key, metadata, stored) = entries[index] else { continue }
                body(bytes.extracting(key), fingerprints[index].slot, metadata, bytes.extracting(stored))
            }
            entryCount -= count
        }
        return try readSlotSet()
    }
}
