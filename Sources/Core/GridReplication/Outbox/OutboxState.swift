import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning

/// The queue behind an ``Outbox``, without the lock.
struct OutboxState: Sendable {
    /// The newest entry of a key that the store does not hold.
    private struct Carried: Sendable {
        /// The approximate memory that a carried entry needs beside its key and value.
        static let overhead = 64

        let slot: KeySlot
        var form: StoredForm
        var isRepetition: Bool
        let number: UInt64
    }

    private struct Flight: Sendable {
        let batch: UInt64
        /// Its positions in the log.
        var keys: Range<Int>
        var items: [OutboxItem] = []
        /// The least number of a key in it.
        let firstNumber: UInt64
        /// The stamp of its oldest change.
        var oldestChange: HybridTimestamp?
        /// Whether the owner may delay its acknowledgement, and has not been prompted.
        var isDelayed = false
        /// Whether it refers to a large collection, for which the owner will probably refuse it.
        var hasReference = false

        var hasSlots: Bool {
            items.contains { item in
                switch item {
                case .carried: false
                case .slot, .complete, .gaps: true
                }
            }
        }
    }

    private let limits: Outbox.Limits
    private var log = KeyLog()
    /// A buffer that is reused for each batch.
    var spareGroup = KeyLog.Group()
    private var carriedEntries = OrderedKeyMap<Carried>()
    private var carriedByteCount = 0
    /// No entry that is carried expires earlier.
    private var firstExpiry = WallTime.maximum
    var slots = RepairQueue()
    /// Until when later handoffs wait, because the owner gets those slots from another member, or stands in for a member that restarts.
    var laterHandoffsAt: Instant?
    var missed = MissedChanges()
    /// What comparisons found that the owner lacks, or what it asked for.
    private var deliveries = Deliveries()
    /// The slots whose handoff has nothing left to send; the owner has yet to be told so.
    private var complete = SlotSet()
    /// The slots of a handoff that this node had not synced when it compared them: what has arrived since might not be sent.
    private(set) var comparedUnsynced = SlotSet()
    /// The slots that this node gives up, and of which the owner may have refused entries for lack of memory.
    var refused = SlotSet()
    /// The stamp of the newest change that the owner has refused, or will not get from here.
    var lostChange = HybridTimestamp.zero
    /// The slots with changes that overflowed; it may still contain slots that have been repaired since.
    private var overflowed = SlotSet()
    /// When the owner last confirmed a batch.
    private(set) var confirmedAt = WallTime(milliseconds: 0)
    /// Grows whenever a handoff makes progress: the owner turns out to have a slot, confirms entries of one, or fetches a part of a collection.
    var handoffProgress: UInt64 = 0
    /// The invalidations of the member's near copies.
    var invalidations = InvalidationQueue()
    /// The slot that was sent in part.
    private var scan: OutboxItem? { didSet { isScanning = scan != nil } }
    /// Whether there is a ``scan``; it is stored because every write asks, and comparing the item with `nil` would copy it.
    private var isScanning = false
    private var flights: [Flight] = []
    private var isFlusherAwake = false
    private var overflowCount: UInt64 = 0
    private(set) var mark: UInt64 = 0
    /// How many of the next batches have to be acknowledged at once.
    private var promptBatchCount = 0
    /// Items that were queued again have new numbers below this one, so no mark counts as delivered until all of those are.
    private var renumberedBelow: UInt64 = 0
    var lag = LagDistribution()
    var record = DeliveryRecord()
    /// The record of the changed keys alone, regardless of slots.
    private var keyRecord = DeliveryRecord()
    /// Whether the next flush is to happen without waiting for the batch window.
    var isExpedited = false
    /// The ``overflowCount`` when no slot was last left to repair.
    private var repairedOverflowCount: UInt64 = 0

    init(limits: Outbox.Limits) {
        self.limits = limits
    }

    private var keyCount: Int { log.count + carriedEntries.count }

    /// How much can be sent at once; slots have to be compared first.
    var waitingCount: Int {
        keyCount + slotCountToSend + (complete.isEmpty ? 0 : 1) + (slots.hasGaps ? 1 : 0)
    }

    /// Of how many slots entries wait to be sent, the one that was sent in part included.
    var slotCountToSend: Int { deliveries.count + (isScanning ? 1 : 0) }

    /// A carried entry takes about a hundred bytes beside its own and its record: an allocation, and places in the map.
    var byteCount: Int {
        log.byteCount + carriedByteCount + carriedEntries.count * (MemoryLayout<Carried>.stride + 100)
    }

    /// The percentage in use of the limit that is closest to being reached.
    var filledPercentage: Int {
        max(
            keyCount * 100 / max(1, limits.keyCount), log.keyByteCount * 100 / max(1, limits.keyByteCount),
            carriedByteCount * 100 / max(1, limits.carriedByteCount))
    }

    var isHandingOff: Bool {
        !slots[.handoff].isEmpty || slotCountToSend > 0 || flights.contains(where: \.hasReference)
            || laterHandoffsAt != nil && !slots[.laterHandoff].isEmpty
    }

    var holdsOnlySlots: Bool { keyCount == 0 && slotCountToSend > 0 }

    var holdsFewKeys: Bool {
        keyCount > 0 && keyCount < limits.batchThreshold && waitingCount == keyCount && !isExpedited
    }

    var isAtRest: Bool { !isFlusherAwake && waitingCount == 0 && slots.count == 0 && flights.isEmpty }

    var statistics: OutboxStatistics {
        var statistics = OutboxStatistics()
        statistics.waitingKeyCount = keyCount
        statistics.carriedByteCount = carriedByteCount
        statistics.waitingSlotCount =
            slotCountToSend + complete.count + slots.count
        statistics.batchesInFlight = flights.count
        statistics.overflowCount = overflowCount
        statistics.lag = lag
        return statistics
    }

    /// How many keys, and how many whole slots, the owner needs and has not confirmed.
    var missing: (keyCount: Int, slotCount: Int) {
        var missing = (
            keyCount: flights.reduce(keyCount) { $0 + $1.keys.count },
            slotCount: slotCountToSend + slots.missingCount
        )
        for item in flights.flatMap(\.items) {
            switch item {
            case .carried: missing.keyCount += 1
            case .slot: missing.slotCount += 1
            case .complete, .gaps: break
            }
        }
        return missing
    }

    func canCarry(byteCount: Int) -> Bool {
        carriedByteCount + byteCount + Carried.overhead <= limits.carriedByteCount
    }

    func isSending(_ key: [UInt8]) -> Bool {
        carriedEntries[key] != nil || unconfirmedPosition(of: key) != nil
            || flights.flatMap(\.items).contains {
                if case .carried(key, _, _, _) = $0 { true } else { false }
            }
    }

    func carriedForm(of key: [UInt8]) -> StoredForm? {
        if let waiting = carriedEntries[key] { return waiting.form }
        for flight in flights.reversed() {
            for case .carried(key, _, let form, _) in flight.items { return form }
        }
        return nil
    }

    var unconfirmedChanges: [(key: [UInt8], slot: KeySlot, version: Version?)] {
        (flights.map(\.keys) + [log.cursor..<log.cursor + log.count]).joined().map {
            (log.key(at: $0), log[$0].slot, log[$0].version)
        }
    }

    func latestChange(of key: [UInt8]) -> Version? {
        var latest = unconfirmedPosition(of: key).flatMap { log[$0].version }
        var relayed = carriedEntries[key].flatMap { $0.isRepetition ? $0.form : nil }
        for flight in flights where relayed == nil {
            for case .carried(key, _, let form, isRepetition: true) in flight.items { relayed = form }
        }
        if let version = relayed?.metadata.version { latest = max(latest ?? version, version) }
        return latest
    }

    private func unconfirmedPosition(of key: [UInt8]) -> Int? {
        position(of: key) { $0 >= log.cursor || isInFlight($0) }
    }

    private func position(of key: [UInt8], where isIncluded: (Int) -> Bool) -> Int? {
        log.position(of: key.span, hash: KeyVersion.keyHash(of: key.span), from: 0, where: isIncluded)
    }

    private func isInFlight(_ position: Int) -> Bool { flights.contains { $0.keys.contains(position) } }

    /// Everything that was put in before this mark has been delivered; `nil` while slots are being compared or sent, or retries
    /// are pending.
    var frontier: UInt64? {
        guard slots.count == 0, deliveries.count == 0, scan == nil, complete.isEmpty,
            !flights.contains(where: \.hasSlots)
        else { return nil }
        return keyFrontier
    }

    /// The ``frontier`` of the changed keys alone, regardless of slots.
    var keyFrontier: UInt64? {
        let least = flights.reduce(min(log.firstNumber ?? .max, firstCarriedNumber)) {
            min($0, $1.firstNumber)
        }
        return least >= renumberedBelow ? least : nil
    }

    private var firstCarriedNumber: UInt64 {
        carriedEntries.isEmpty ? .max : carriedEntries.firstValue?.number ?? .max
    }

    /// The slots of which the owner has yet to confirm changes that overflowed, and with `includingHandoffs` their handoff.
    mutating func missingSlots(includingHandoffs: Bool) -> SlotSet {
        guard includingHandoffs || !overflowed.isEmpty else { return SlotSet() }
        var (unfinished, handoffs) = (slots.unfinished, slots.handoffs)
        forEachSlotBeingSent { slot, isHandoff in
            unfinished.insert(slot)
            if isHandoff { handoffs.insert(slot) }
        }
        overflowed = overflowed.intersection(unfinished)
        return includingHandoffs ? overflowed.union(handoffs) : overflowed
    }

    /// The slots that have yet to be compared or delivered, apart from those that only wait for a later handoff.
    var dueSlots: SlotSet {
        var due = slots.due
        forEachSlotBeingSent { slot, _ in due.insert(slot) }
        return due
    }

    private func forEachSlotBeingSent(_ body: (KeySlot, _ isHandoff: Bool) -> Void) {
        deliveries.forEachSlot(body)
        for case .slot(let delivery, _, _)? in flights.flatMap(\.items) + [scan] {
            body(delivery.slot, delivery.isHandoff)
        }
    }

    /// How many entries that comparisons have named wait to be sent.
    var namedEntryCount: Int { deliveries.entryCount }

    // MARK: Adding

    mutating func enqueue(_ key: Span<UInt8>, _ change: KeyChange) -> Outbox.Admission {
        let hash = KeyVersion.keyHash(of: key)
        guard !log.join(change, forKey: key, hash: hash) else { return wake() }
        guard keyCount < limits.keyCount, log.keyByteCount + key.count <= limits.keyByteCount else {
            return overflow(into: change.slot)
        }
        var change = change
        change.number = exchange(&mark, with: mark + 1)
        log.append(change, forKey: key, hash: hash)
        return wake()
    }

    /// Takes an entry that the store does not hold; no limit applies if this or another outbox has admitted it before.
    @discardableResult
    mutating func carry(
        _ key: [UInt8], in slot: KeySlot, _ form: StoredForm, isRepetition: Bool = false,
        wasAdmitted: Bool = true
    ) -> Outbox.Admission {
        let current = carriedEntries[key]
        var joined = current ?? Carried(slot: slot, form: form, isRepetition: isRepetition, number: mark)
        if joined.form.metadata.version < form.metadata.version { joined.form = form }
        joined.isRepetition = joined.isRepetition && isRepetition
        let growth = joined.form.bytes.count - (current?.form.bytes.count ?? -(key.count + Carried.overhead))
        guard wasAdmitted || growth <= 0 || carriedByteCount + growth <= limits.carriedByteCount else {
            if !isRepetition { lostChange = max(lostChange, form.metadata.version.timestamp) }
            return .full
        }
        carriedByteCount += growth
        if let expiry = joined.form.end { firstExpiry = min(firstExpiry, expiry) }
        if current == nil { mark += 1 }
        carriedEntries.updateValue(joined, forKey: key)
        return wake()
    }

    mutating func enqueue(_ added: SlotSet, for reason: RepairReason) -> Outbox.Admission {
        guard !added.isEmpty else { return .queued }
        slots.insert(added, for: reason)
        // A suspicion waits for the next periodic check, so the flusher need not wake.
        return reason == .suspicion ? .queued : wake()
    }

    mutating func cancelHandoffs(except owned: SlotSet) {
        slots.removeHandoffs(except: owned)
        deliveries.removeHandoffs(except: owned)
        if case .slot(let delivery, _, _) = scan, delivery.isHandoff, !owned.contains(delivery.slot) {
            scan = nil
        }
    }

    /// The owner asks for these entries of a slot.
    mutating func enqueue(_ selection: SlotSelection, of slot: KeySlot, in range: ScanRange?)
        -> Outbox.Admission
    {
        guard selection != .nothing else { return .queued }
        if deliveries.entryCount + selection.count > limits.keyCount {
            slots.insert(slot, for: .repair)
        } else {
            deliveries.append(SlotDelivery(slot: slot, selection: selection, isHandoff: false, range: range))
        }
        return wake()
    }

    /// Gives up remembering keys one by one: the slot of the new key will be compared.
    private mutating func overflow(into slot: KeySlot) -> Outbox.Admission {
        overflowCount += 1
        if PlantedDefect.silentOverflow.isPlanted { return wake() }
        missed.insert(slot)
        overflowed.insert(slot)
        // This node may evict the entry before the repair, so the owner is also told of a gap.
        slots.insert(slot, for: .gap)
        slots.insert(slot, for: .repair)
        return wake()
    }

    mutating func wake() -> Outbox.Admission {
        let mustWake = !isFlusherAwake || waitingCount == limits.batchThreshold
        isFlusherAwake = true
        return mustWake ? .wakesFlusher : .queued
    }

    mutating func rest(isComparing: Bool) -> Bool {
        isFlusherAwake =
            waitingCount > 0 || !invalidations.isEmpty
            || (!isComparing && (slots.waitingCount > 0 || slots.isCheckDue))
        return isFlusherAwake
    }

    // MARK: Comparing

    mutating func beginComparison(at now: Instant) -> (slots: SlotSet, reason: RepairReason)? {
        let isPostponed = laterHandoffsAt.map { now < $0 } ?? false
        return slots.take(
            isSending: isPostponed || slotCountToSend > 0 || flights.contains(where: \.hasSlots))
    }

    mutating func noteHandoff(unsynced: SlotSet) {
        if slotCountToSend == 0, complete.isEmpty { comparedUnsynced = SlotSet() }
        comparedUnsynced.formUnion(unsynced)
    }

    mutating func finishComparison(with delivery: SlotDelivery) {
        if delivery.range == nil { slots.finish(delivery.slot) }
        if delivery.isHandoff, slots.cancelled.contains(delivery.slot) { return }
        if delivery.isHandoff, delivery.selection == .nothing { handoffProgress += 1 }
        if delivery.selection != .nothing || delivery.hasVeto && !delivery.isHandoff {
            deliveries.append(delivery)
        } else if delivery.isHandoff, delivery.range == nil, !slots[.handoff].contains(delivery.slot) {
            // A slot that waits again may have lost the batch of an earlier page.
            complete.insert(delivery.slot)
        }
    }

    mutating func finishComparison(ofEmpty slots: SlotSet, isHandoff: Bool) {
        self.slots.finish(slots)
        if !refused.isEmpty { refused = refused.subtracting(slots) }
        if isHandoff { complete.formUnion(slots) }
    }

    /// Updates and returns the record of what the owner has received, as of `now`.
    mutating func record(at now: HybridTimestamp, _ writes: DirectWrites) -> DeliveryRecord {
        noteWaiter()
        record.advance(to: now, writes, mark: mark, frontier: frontier)
        return record
    }

    /// Up to which stamp the owner has received the changed keys, as of `now`.
    mutating func keysDelivered(at now: HybridTimestamp, _ writes: DirectWrites) -> HybridTimestamp {
        noteWaiter()
        keyRecord.advance(to: now, writes, mark: mark, frontier: keyFrontier)
        return keyRecord.delivered
    }

    // MARK: Taking

    /// Makes the next changed keys the `group`, up to a carried entry that came before them; they are in flight in `batch`.
    mutating func takeKeys(into batch: UInt64, _ group: inout KeyLog.Group) {
        let start = log.cursor
        log.take(below: firstCarriedNumber, into: &group)
        guard let first = group.changes.first else { return }
        let index = flight(of: batch, firstNumber: first.change.number, at: start)
        flights[index].keys = flights[index].keys.lowerBound..<log.cursor
    }

    /// Puts the last `keyCount` keys back, because the batch has no room for them.
    mutating func giveBack(keyCount: Int) {
        log.giveBack(keyCount)
        flights[flights.count - 1].keys.removeLast(keyCount)
    }

    /// Returns what else is to be sent next and remembers it as in flight in `batch`.
    ///
    /// Both happen in one step, so that a lookup finds a carried entry here until the owner has confirmed it.
    mutating func takeNext(into batch: UInt64, includingSlots: Bool) -> OutboxItem? {
        let number = firstCarriedNumber
        guard let item = takeNext(includingSlots: includingSlots) else { return nil }
        let index = flight(of: batch, firstNumber: number, at: log.cursor)
        flights[index].items.append(item)
        return item
    }

    /// The index in ``flights`` of the batch that is being composed; it is added if necessary.
    private mutating func flight(of batch: UInt64, firstNumber: UInt64, at position: Int) -> Int {
        if flights.last?.batch != batch {
            flights.append(Flight(batch: batch, keys: position..<position, firstNumber: firstNumber))
        }
        return flights.count - 1
    }

    /// Removes and returns what is to be sent next: entries before slots, because they are recent writes.
    private mutating func takeNext(includingSlots: Bool) -> OutboxItem? {
        if let (key, entry) = carriedEntries.popFirst() {
            carriedByteCount -= key.count + entry.form.bytes.count + Carried.overhead
            return .carried(key: key, entry.slot, entry.form, isRepetition: entry.isRepetition)
        }
        if slots.hasGaps { return .gaps(slots.takeGaps()) }
        // A later batch could tell the owner that a slot is complete whose collection it has yet to fetch.
        guard includingSlots, !flights.contains(where: \.hasReference) else { return nil }
        if isScanning, let item = scan {
            scan = nil
            return item
        }
        if let delivery = deliveries.popFirst() {
            return .slot(delivery, from: delivery.range?.start ?? .start, sentCount: 0)
        }
        guard !complete.isEmpty else { return nil }
        defer { complete = SlotSet() }
        return .complete(complete)
    }

    /// The entries that are carried, those in flight included.
    var carried: [(key: [UInt8], slot: KeySlot, form: StoredForm)] {
        var carried: [(key: [UInt8], slot: KeySlot, form: StoredForm)] = []
        for item in flights.flatMap(\.items) {
            if case .carried(let key, let slot, let form, _) = item { carried.append((key, slot, form)) }
        }
        return carried + carriedEntries.elements.map { ($0, $1.slot, $1.form) }
    }

    mutating func takeCarried() -> [(key: [UInt8], slot: KeySlot, form: StoredForm)] {
        let taken = carried
        for index in flights.indices {
            flights[index].items.removeAll { if case .carried = $0 { true } else { false } }
        }
        flights.removeAll { $0.keys.isEmpty && $0.items.isEmpty }
        carriedEntries.removeAll()
        (carriedByteCount, renumberedBelow) = (0, mark)
        return taken
    }

    mutating func expireCarried(at wall: WallTime) {
        guard firstExpiry <= wall else { return }
        firstExpiry = .maximum
        for case (let key, var entry) in carriedEntries.elements {
            guard let expiry = entry.form.end else { continue }
            guard expiry <= wall else {
                firstExpiry = min(firstExpiry, expiry)
                continue
            }
            carriedByteCount -= entry.form.bytes.count
            entry.form = StoredForm(metadata: entry.form.metadata.tombstoneAfterExpiry, bytes: [])
            carriedEntries.updateValue(entry, forKey: key)
        }
    }

    // MARK: Draining

    var endPosition: OutboxPosition {
        OutboxPosition(keys: mark, invalidations: invalidations.endNumber, overflowCount: overflowCount)
    }

    mutating func isAcknowledged(upTo position: OutboxPosition, at now: Instant) -> Bool {
        if repairedOverflowCount < overflowCount, missingSlots(includingHandoffs: false).isEmpty {
            repairedOverflowCount = overflowCount
        }
        return keyFrontier.map { position.keys <= $0 } == true
            && position.overflowCount <= repairedOverflowCount
            && invalidations.isAcknowledged(upTo: position.invalidations, at: now)
    }

    mutating func expedite(upTo position: OutboxPosition, at now: Instant) -> Outbox.Admission? {
        noteWaiter()
        guard !isAcknowledged(upTo: position, at: now) else { return nil }
        let hasInvalidations =
            !invalidations.isAcknowledged(upTo: position.invalidations, at: now)
            && invalidations.requestAcknowledgement(upTo: position.invalidations)
        guard hasInvalidations || min(log.firstNumber ?? .max, firstCarriedNumber) < position.keys else {
            return .queued
        }
        isFlusherAwake = true
        return exchange(&isExpedited, with: true) ? .queued : .wakesFlusher
    }

    // MARK: In flight

    /// Disables delayed acknowledgements for the next batches, because a caller waits for one and is likely to do so again.
    mutating func noteWaiter() { promptBatchCount = 16 }

    /// Notes a waiter; returns whether the owner has to be prompted, because no later batch brings a delayed acknowledgement along.
    mutating func prompt() -> Bool {
        noteWaiter()
        return flights.indices.last.map { exchange(&flights[$0].isDelayed, with: false) } ?? false
    }

    /// Whether the acknowledgement of the next batch may be delayed.
    mutating func takeDelay() -> Bool {
        defer { promptBatchCount = max(0, promptBatchCount - 1) }
        return promptBatchCount == 0
    }

    /// Notes that a batch is complete; if it had room for only a part of a slot, the next batch continues at `rest`.
    mutating func composed(
        _ batch: UInt64, oldestChange: HybridTimestamp?, isDelayed: Bool, hasReference: Bool,
        rest: OutboxItem?
    ) {
        // A placement change may have moved the carried entries to other outboxes meanwhile, and removed this flight.
        guard let last = flights.indices.last, flights[last].batch == batch else { return }
        // A delayed acknowledgement must not count as replication lag.
        (flights[last].oldestChange, flights[last].isDelayed) = (isDelayed ? nil : oldestChange, isDelayed)
        flights[last].hasReference = hasReference
        guard let rest else { return }
        precondition(scan == nil, "two slots are sent in part at once")
        scan = rest
    }

    mutating func noteRefusal(of batch: UInt64, at now: HybridTimestamp, where isGivenUp: (KeySlot) -> Bool) {
        guard let flight = flights.first(where: { $0.batch == batch }) else { return }
        var sent = flight.keys.map { log[$0].slot }
        var stamps = flight.keys.map { log[$0].version?.timestamp ?? now }
        for item in flight.items {
            switch item {
            case .carried(_, _, let form, _): stamps.append(form.metadata.version.timestamp)
            case .slot(let delivery, _, _):
                sent.append(delivery.slot)
                if delivery.isHandoff || overflowed.contains(delivery.slot) { stamps.append(now) }
            case .complete, .gaps: break
            }
        }
        lostChange = stamps.reduce(lostChange, max)
        refused.formUnion(SlotSet(sent.filter(isGivenUp)))
    }

    mutating func confirm(_ batch: UInt64, at wall: WallTime) {
        guard let index = flights.firstIndex(where: { $0.batch == batch }) else { return }
        let flight = flights.remove(at: index)
        releaseKeys()
        confirmedAt = wall
        for case .slot(let delivery, _, _) in flight.items where delivery.isHandoff { handoffProgress += 1 }
        if let oldest = flight.oldestChange { lag.add(wall.elapsed(since: oldest.wall)) }
    }

    mutating func retry(_ batch: UInt64, only missing: [RefusedDelta]) {
        guard let index = flights.firstIndex(where: { $0.batch == batch }) else { return }
        let flight = flights.remove(at: index)
        defer { releaseKeys() }
        if PlantedDefect.lostHint.isPlanted { return }
        var bases = OrderedKeyMap<RefusedDelta>()
        for base in missing { _ = bases.insert(base, forKey: base.key) }
        for position in flight.keys {
            var (key, change) = (log.key(at: position), log[position])
            if missing.isEmpty {
                change.delta = nil
            } else if let base = bases[key] {
                let isCatchingUp = flights[index...].contains { bringsBase(of: change, forKey: key, $0) }
                if !isCatchingUp { change.delta = base.catchUp(after: change.delta) }
            } else {
                continue
            }
            _ = enqueue(key.span, change)
        }
        for item in flight.items { putBack(item) }
        renumberedBelow = mark
        // The caller is the flusher, and sends the entries again without being woken.
        isFlusherAwake = true
    }

    /// Whether a flight may give the owner the version that the delta of `change` begins with.
    private func bringsBase(of change: KeyChange, forKey key: [UInt8], _ flight: Flight) -> Bool {
        guard let base = change.delta?.version else { return false }
        return position(of: key) {
            flight.keys.contains($0) && log[$0].delta.map { $0.version < base } ?? true
        }
            != nil
            || flight.items.contains {
                if case .slot(let sent, _, _) = $0 { sent.slot == change.slot } else { false }
            }
    }

    private mutating func releaseKeys() { log.release(before: flights.first?.keys.lowerBound ?? log.cursor) }

    private mutating func putBack(_ item: OutboxItem) {
        switch item {
        case .carried(let key, let slot, let form, let isRepetition):
            carry(key, in: slot, form, isRepetition: isRepetition)
        case .slot(let delivery, _, _):
            if case .slot(delivery, _, _) = scan { scan = nil }
            if delivery.isHandoff { complete.remove(delivery.slot) }
            // The slot is compared again, which leaves out the entries that the owner has received.
            slots.insert(delivery.slot, for: delivery.isHandoff ? .handoff : .repair)
            _ = wake()
        case .gaps(let gaps):
            slots.insert(gaps, for: .gap)
        case .complete(let finished):
            _ = enqueue(finished, for: .handoff)
        }
    }
}
