import GridCollections
import GridDeterminism
import GridIdentity
import GridStore
import GridVersioning

/// The queue behind an ``Outbox``, without the lock.
struct OutboxState: Sendable {
    /// What waits under one key: the join of all that was added, so nothing undoes anything newer.
    struct Waiting: Hashable, Sendable {
        /// What remembering a carried entry takes beside its key and value, roughly.
        static let carriedOverhead = 64

        let slot: KeySlot
        /// Whether the entry that the store holds is to be sent.
        var isHeld = false
        /// The latest version that was stored for it, if that is known.
        var version: Version?
        /// How that version differs from one that the owner was sent before, if that is little.
        var delta: ValueDelta?
        /// The newest entry that the store does not hold.
        var carried: StoredForm?
        /// Whether the owner only gets all of it again, so that its age says nothing about how far the owner lags behind.
        var isRepetition = false
        /// Its place in the order of everything that was ever put in.
        var number: UInt64 = 0

        mutating func formJoin(_ other: Waiting) {
            if let own = delta, let added = other.delta, own.isOfCollection, added.isOfCollection {
                delta = own.base < added.base ? own : added
            } else if delta?.isOfCollection == true || other.delta?.isOfCollection == true {
                delta = nil
            } else if let first = delta, let next = other.delta, next.base == version {
                delta = first.followed(by: next)
            } else if let next = delta, let first = other.delta, next.base == other.version {
                delta = first.followed(by: next)
            } else {
                delta = nil
            }
            isHeld = isHeld || other.isHeld
            if let latest = other.version { version = max(version ?? latest, latest) }
            isRepetition = isRepetition && other.isRepetition
            guard let candidate = other.carried else { return }
            if let carried, carried.metadata.version >= candidate.metadata.version { return }
            carried = candidate
        }

        /// How many bytes count against ``Outbox/Limits/carriedByteCount``.
        func carriedByteCount(forKey key: [UInt8]) -> Int {
            carried.map { key.count + $0.bytes.count + Self.carriedOverhead } ?? 0
        }
    }

    struct Flight: Sendable {
        let batch: UInt64
        var items: [OutboxItem]
        /// The least number of a key in it.
        let firstNumber: UInt64
        /// The stamp of its oldest change.
        var oldestChange: HybridTimestamp?

        /// Whether it may give the owner the version that `delta` begins with.
        func bringsBase(of delta: ValueDelta?, forKey key: [UInt8], in slot: KeySlot) -> Bool {
            guard let delta else { return false }
            return items.contains { item in
                switch item {
                case .held(let sent, _, _, let other, _):
                    sent == key && other.map { $0.base < delta.base } ?? true
                case .slot(let delivery, _): delivery.slot == slot
                case .carried, .complete, .gaps: false
                }
            }
        }

        var hasSlots: Bool {
            items.contains { item in
                switch item {
                case .held, .carried: false
                case .slot, .complete, .gaps: true
                }
            }
        }
    }

    /// Longer than the other owners take to compare all slots with a member that has returned.
    private static let handOverMemory = Duration.seconds(600)

    private let limits: Outbox.Limits
    private var keys = OrderedKeyMap<Waiting>()
    private var carriedByteCount = 0
    /// No entry that is carried expires earlier.
    private var firstExpiry = WallTime.maximum
    private var keyByteCount = 0
    var slots = RepairQueue()
    /// The slots of which the owner has missed changes that nobody remembers by key; this node may have evicted them since.
    private var missed = SlotSet()
    /// Those of them that are being compared.
    private var doubted = SlotSet()
    /// The slots whose handoff to the owner has begun lately, and until when that counts.
    private var handedOver = (slots: SlotSet(), until: WallTime(milliseconds: 0))
    /// What comparisons found that the owner lacks, or what it asked for.
    private var deliveries = Deliveries()
    /// The slots that were handed over, and of which the owner lacks nothing; it does not know yet.
    private var complete = SlotSet()
    /// The slots that this node gives up, and of which the owner may have refused entries for lack of memory.
    var refused = SlotSet()
    /// When the owner last confirmed a batch.
    private(set) var confirmedAt = WallTime(milliseconds: 0)
    /// What has changed of the keys that the member copied.
    private var news: [ChangeNews] = []
    /// The slot that was sent in part.
    private var scan: OutboxItem? { didSet { isScanning = scan != nil } }
    /// Every write asks, and to compare the item would copy it.
    private var isScanning = false
    private var flights: [Flight] = []
    private var isFlusherAwake = false
    /// Whether what the current comparison finds for a handoff is not wanted any more.
    private var isHandOverCancelled = false
    private var overflowCount: UInt64 = 0
    private(set) var mark: UInt64 = 0
    /// How many of the next batches have to be acknowledged at once.
    private var promptBatchCount = 0
    /// What was put in earlier may have come back under any number below this one.
    private var renumberedBelow: UInt64 = 0
    /// The number of the key that was taken last; the greatest of all if it was no key.
    private var takenNumber: UInt64 = 0
    var lag = LagDistribution()
    var record = DeliveryRecord()

    init(limits: Outbox.Limits) {
        self.limits = limits
    }

    /// How much can be sent at once; slots have to be compared first.
    var waitingCount: Int {
        keys.count + slotCountToSend + (complete.isEmpty ? 0 : 1) + (slots.hasGaps ? 1 : 0)
    }

    /// Of how many slots entries wait to be sent, the one that was sent in part included.
    var slotCountToSend: Int { deliveries.count + (isScanning ? 1 : 0) }

    /// A key takes about a hundred bytes beside its own and its record: an allocation, and places in the map.
    var byteCount: Int { keyByteCount + carriedByteCount + keys.count * (MemoryLayout<Waiting>.stride + 100) }

    /// How much is used of the limit that is nearest.
    var filledPercentage: Int {
        max(
            keys.count * 100 / max(1, limits.keyCount), keyByteCount * 100 / max(1, limits.keyByteCount),
            carriedByteCount * 100 / max(1, limits.carriedByteCount))
    }

    var isHandingOver: Bool { !slots[.handOver].isEmpty || slotCountToSend > 0 }

    var holdsOnlySlots: Bool { keys.isEmpty && slotCountToSend > 0 }

    var holdsFewKeys: Bool {
        !keys.isEmpty && keys.count < limits.batchThreshold && waitingCount == keys.count
    }

    var isAtRest: Bool { !isFlusherAwake && waitingCount == 0 && slots.count == 0 && flights.isEmpty }

    var statistics: OutboxStatistics {
        var statistics = OutboxStatistics()
        statistics.waitingKeyCount = keys.count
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
            keyCount: keys.count, slotCount: slotCountToSend + slots.missingCount
        )
        for item in flights.flatMap(\.items) {
            switch item {
            case .held, .carried: missing.keyCount += 1
            case .slot: missing.slotCount += 1
            case .complete, .gaps: break
            }
        }
        return missing
    }

    func canCarry(byteCount: Int) -> Bool {
        carriedByteCount + byteCount + Waiting.carriedOverhead <= limits.carriedByteCount
    }

    /// - Complexity: O(entries in flight).
    func isSending(_ key: [UInt8]) -> Bool {
        keys[key] != nil
            || flights.contains { flight in
                flight.items.contains { item in
                    switch item {
                    case .held(let sent, _, _, _, _), .carried(let sent, _, _, _): sent == key
                    case .slot, .complete, .gaps: false
                    }
                }
            }
    }

    /// Everything that was put in before this mark has been delivered; `nil` while nobody can say how much.
    var frontier: UInt64? {
        guard slots.count == 0, deliveries.count == 0, scan == nil, complete.isEmpty,
            !flights.contains(where: \.hasSlots)
        else { return nil }
        return keyFrontier
    }

    /// The same for changed keys alone.
    var keyFrontier: UInt64? {
        let least = flights.reduce(keys.firstValue?.number ?? .max) { min($0, $1.firstNumber) }
        return least >= renumberedBelow ? least : nil
    }

    // MARK: Adding

    mutating func enqueue(_ key: [UInt8], _ added: Waiting) -> Outbox.Admission {
        var added = added
        if added.carried == nil {
            // It will be compared as it is then.
            guard !slots[.handOver].contains(added.slot) else {
                missed.insert(added.slot)
                return wake()
            }
            let isFull =
                keys.count >= limits.keyCount || keyByteCount + key.count > limits.keyByteCount
            if isFull, keys[key] == nil { return overflow(into: added.slot) }
            added.number = mark
            if keys.insert(added, forKey: key) {
                mark += 1
                keyByteCount += key.count
                return wake()
            }
        }
        let current = keys[key]
        var joined = current ?? added
        if current != nil { joined.formJoin(added) }
        let growth = joined.carriedByteCount(forKey: key) - (current?.carriedByteCount(forKey: key) ?? 0)
        guard growth <= 0 || carriedByteCount + growth <= limits.carriedByteCount else { return .full }
        replace(current, by: joined, forKey: key)
        return wake()
    }

    /// Takes an entry that was admitted before, here or for an owner that is none any more: the limit does not apply.
    @discardableResult
    mutating func carryOn(
        _ key: [UInt8], in slot: KeySlot, _ form: StoredForm, isRepetition: Bool = false
    ) -> Outbox.Admission {
        let current = keys[key]
        var joined = current ?? Waiting(slot: slot, isRepetition: isRepetition)
        joined.formJoin(Waiting(slot: slot, carried: form, isRepetition: isRepetition))
        replace(current, by: joined, forKey: key)
        return wake()
    }

    private mutating func replace(_ former: Waiting?, by waiting: Waiting, forKey key: [UInt8]) {
        carriedByteCount +=
            waiting.carriedByteCount(forKey: key) - (former?.carriedByteCount(forKey: key) ?? 0)
        var waiting = waiting
        if let expiry = waiting.carried?.end { firstExpiry = min(firstExpiry, expiry) }
        if former == nil {
            waiting.number = mark
            mark += 1
            keyByteCount += key.count
        }
        keys.updateValue(waiting, forKey: key)
    }

    mutating func enqueue(_ added: SlotSet, for reason: RepairReason) -> Outbox.Admission {
        guard !added.isEmpty else { return .queued }
        slots.insert(added, for: reason)
        if reason == .handOver || reason == .laterHandOver { isHandOverCancelled = false }
        // The next check comes by itself.
        return reason == .suspicion ? .queued : wake()
    }

    mutating func cancelHandOvers() {
        isHandOverCancelled = true
        slots.removeHandOvers()
        deliveries.removeHandOvers()
        if case .slot(let delivery, _) = scan, delivery.isHandOver { scan = nil }
    }

    /// The owner asks for these entries of a slot.
    mutating func enqueue(_ selection: SlotSelection, of slot: KeySlot) -> Outbox.Admission {
        guard selection != .nothing else { return .queued }
        if deliveries.entryCount + selection.count > limits.keyCount {
            slots.insert(slot, for: .repair)
        } else {
            deliveries.append(SlotDelivery(slot: slot, selection: selection, isHandOver: false))
        }
        return wake()
    }

    mutating func enqueue(_ news: ChangeNews) -> Outbox.Admission {
        guard self.news.count < ChangeNews.maximumCount else { return .full }
        self.news.append(news)
        return wake()
    }

    mutating func takeNews() -> [ChangeNews] {
        guard !news.isEmpty else { return [] }
        defer { news.removeAll() }
        return news
    }

    /// Gives up remembering keys one by one: the slot of the new key will be compared.
    private mutating func overflow(into slot: KeySlot) -> Outbox.Admission {
        overflowCount += 1
        if PlantedDefect.silentOverflow.isPlanted { return wake() }
        missed.insert(slot)
        // By then the entry may have been evicted here.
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
            waitingCount > 0 || !news.isEmpty
            || (!isComparing && (slots.waitingCount > 0 || slots.isCheckDue))
        return isFlusherAwake
    }

    // MARK: Comparing

    mutating func noteMissed(_ slots: SlotSet) { missed.formUnion(slots) }

    mutating func noteHandOver(of slots: SlotSet, at wall: WallTime) {
        handedOver = (
            wall < handedOver.until ? handedOver.slots.union(slots) : slots, wall + Self.handOverMemory
        )
    }

    mutating func retract(_ discarded: SlotSet, at wall: WallTime) -> Outbox.Admission {
        guard wall < handedOver.until else { return .queued }
        let tainted = discarded.intersection(handedOver.slots)
        missed.formUnion(tainted)
        return enqueue(tainted, for: .repair)
    }

    /// Removes and returns those of `slots` that are missed.
    mutating func takeMissed(among slots: SlotSet) -> SlotSet {
        doubted = missed.isEmpty ? missed : missed.intersection(slots)
        if !doubted.isEmpty { missed = missed.subtracting(slots) }
        return doubted
    }

    /// Whether the owner has missed changes of the slot by a fault, and has yet to discard what they may have replaced.
    func isDoubted(_ slot: KeySlot, wasLost: Bool) -> Bool {
        (wasLost || overflowCount > 0) && (missed.contains(slot) || doubted.contains(slot))
    }

    mutating func beginComparison() -> (slots: SlotSet, reason: RepairReason)? {
        slots.take(isSending: slotCountToSend > 0 || flights.contains(where: \.hasSlots))
    }

    mutating func finishComparison(of slot: KeySlot, isHandOver: Bool, lacking selection: SlotSelection) {
        slots.finish(slot)
        doubted.remove(slot)
        if isHandOver, isHandOverCancelled { return }
        if selection != .nothing {
            deliveries.append(SlotDelivery(slot: slot, selection: selection, isHandOver: isHandOver))
        } else if isHandOver {
            complete.insert(slot)
        }
    }

    mutating func finishComparison(ofEmpty slots: SlotSet, isHandOver: Bool) {
        self.slots.finish(slots)
        if !refused.isEmpty { refused = refused.subtracting(slots) }
        if !doubted.isEmpty { doubted = doubted.subtracting(slots) }
        if isHandOver { complete.formUnion(slots) }
    }

    /// What the owner has, as far as is known at `now`.
    mutating func record(at now: HybridTimestamp, _ writes: DirectWrites) -> DeliveryRecord {
        noteWaiter()
        record.advance(to: now, writes, mark: mark, frontier: frontier)
        return record
    }

    // MARK: Taking

    /// Has the entries of the next 16 keys fetched from memory together; another core may have written them.
    func prefetchNext(in store: ShardedStore) {
        guard keys.count > 1 else { return }
        var fingerprints = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
        var count = 0
        keys.forFirstKeys(fingerprints.count) { key in
            fingerprints[count] = store.fingerprint(of: key)
            count += 1
        }
        store.prefetch(fingerprints.span.extracting(first: count))
    }

    /// Returns what is to be sent next and remembers it as in flight in `batch`.
    ///
    /// Both at once: whoever asks for what is carried finds an entry here until the owner has confirmed it.
    mutating func takeNext(into batch: UInt64, includingSlots: Bool) -> OutboxItem? {
        guard let item = takeNext(includingSlots: includingSlots) else { return nil }
        if flights.last?.batch == batch {
            flights[flights.count - 1].items.append(item)
        } else {
            var items: [OutboxItem] = []
            items.reserveCapacity(1 + min(keys.count, limits.batchThreshold * 2))
            items.append(item)
            flights.append(Flight(batch: batch, items: items, firstNumber: takenNumber))
        }
        return item
    }

    /// Removes and returns what is to be sent next: changed keys before slots, because they are news.
    private mutating func takeNext(includingSlots: Bool) -> OutboxItem? {
        if let (key, waiting) = keys.popFirst() {
            keyByteCount -= key.count
            carriedByteCount -= waiting.carriedByteCount(forKey: key)
            takenNumber = waiting.number
            let isRepetition = waiting.isRepetition
            guard let form = waiting.carried else {
                return .held(
                    key: key, waiting.slot, waiting.version, waiting.delta, isRepetition: isRepetition)
            }
            if waiting.isHeld {
                let rest = Waiting(
                    slot: waiting.slot, isHeld: true, version: waiting.version, isRepetition: isRepetition)
                replace(nil, by: rest, forKey: key)
                renumberedBelow = mark
            }
            return .carried(key: key, waiting.slot, form, isRepetition: isRepetition)
        }
        takenNumber = .max
        if slots.hasGaps { return .gaps(slots.takeGaps()) }
        guard includingSlots else { return nil }
        if isScanning, let item = scan {
            scan = nil
            return item
        }
        if let delivery = deliveries.popFirst() { return .slot(delivery, from: .start) }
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
        for (key, waiting) in keys.elements {
            if let form = waiting.carried { carried.append((key, waiting.slot, form)) }
        }
        return carried
    }

    mutating func takeCarried() -> [(key: [UInt8], slot: KeySlot, form: StoredForm)] {
        var carried: [(key: [UInt8], slot: KeySlot, form: StoredForm)] = []
        let items = flights.flatMap(\.items)
        flights.removeAll()
        for item in items { putBack(item) }
        var held: [(key: [UInt8], slot: KeySlot)] = []
        while let (key, waiting) = keys.popFirst() {
            if waiting.isHeld { held.append((key, waiting.slot)) }
            if let form = waiting.carried { carried.append((key, waiting.slot, form)) }
        }
        carriedByteCount = 0
        keyByteCount = 0
        for (key, slot) in held { replace(nil, by: Waiting(slot: slot, isHeld: true), forKey: key) }
        renumberedBelow = mark
        return carried
    }

    mutating func expireCarried(at wall: WallTime) {
        guard firstExpiry <= wall else { return }
        firstExpiry = .maximum
        for (key, waiting) in keys.elements {
            guard let metadata = waiting.carried?.metadata, let expiry = waiting.carried?.end else {
                continue
            }
            var rest = waiting
            if expiry <= wall {
                rest.carried = StoredForm(metadata: metadata.tombstoneAfterExpiry, bytes: [])
            }
            replace(waiting, by: rest, forKey: key)
        }
    }

    // MARK: In flight

    /// Somebody waits for an acknowledgement, and is likely to do so again soon.
    mutating func noteWaiter() { promptBatchCount = 16 }

    /// Whether the acknowledgement of the next batch may be delayed.
    mutating func takeDelay() -> Bool {
        defer { promptBatchCount = max(0, promptBatchCount - 1) }
        return promptBatchCount == 0
    }

    /// A batch is written; if it had room for a part of a slot only, the next one goes on at `rest`.
    mutating func composed(_ batch: UInt64, oldestChange: HybridTimestamp?, rest: OutboxItem?) {
        // What waited may have gone to other owners meanwhile, this batch included.
        guard let last = flights.indices.last, flights[last].batch == batch else { return }
        flights[last].oldestChange = oldestChange
        guard let rest else { return }
        precondition(scan == nil, "two slots are sent in part at once")
        scan = rest
    }

    mutating func noteRefusal(of batch: UInt64, where isGivenUp: (KeySlot) -> Bool) {
        for item in flights.first(where: { $0.batch == batch })?.items ?? [] {
            switch item {
            case .held(_, let slot, _, _, _): if isGivenUp(slot) { refused.insert(slot) }
            case .slot(let delivery, _): if isGivenUp(delivery.slot) { refused.insert(delivery.slot) }
            case .carried, .complete, .gaps: break
            }
        }
    }

    mutating func confirm(_ batch: UInt64, at wall: WallTime) {
        guard let index = flights.firstIndex(where: { $0.batch == batch }) else { return }
        let flight = flights.remove(at: index)
        confirmedAt = wall
        if let oldest = flight.oldestChange { lag.add(wall.elapsed(since: oldest.wall)) }
    }

    mutating func retry(_ batch: UInt64, only missing: [RefusedDelta]) {
        guard let index = flights.firstIndex(where: { $0.batch == batch }) else { return }
        let items = flights.remove(at: index).items
        if PlantedDefect.lostHint.isPlanted { return }
        var bases = OrderedKeyMap<RefusedDelta>()
        for base in missing { _ = bases.insert(base, forKey: base.key) }
        for item in items {
            guard !missing.isEmpty,
                case .held(let key, let slot, let version, let delta, let isRepetition) = item
            else {
                putBack(item)
                continue
            }
            guard let base = bases[key] else { continue }
            let isCatchingUp = flights[index...].contains { $0.bringsBase(of: delta, forKey: key, in: slot) }
            let next = isCatchingUp ? delta : base.catchUp(after: delta)
            _ = enqueue(
                key,
                Waiting(slot: slot, isHeld: true, version: version, delta: next, isRepetition: isRepetition))
        }
        renumberedBelow = mark
        // Whoever says that the batch has to be sent again does it.
        isFlusherAwake = true
    }

    private mutating func putBack(_ item: OutboxItem) {
        switch item {
        case .held(let key, let slot, let version, _, let isRepetition):
            _ = enqueue(key, Waiting(slot: slot, isHeld: true, version: version, isRepetition: isRepetition))
        case .carried(let key, let slot, let form, let isRepetition):
            carryOn(key, in: slot, form, isRepetition: isRepetition)
        case .slot(let delivery, _):
            if case .slot(delivery, _) = scan { scan = nil }
            // What the owner has received of it does not differ any more.
            slots.insert(delivery.slot, for: delivery.isHandOver ? .handOver : .repair)
            _ = wake()
        case .gaps(let gaps):
            slots.insert(gaps, for: .gap)
        case .complete(let finished):
            _ = enqueue(finished, for: .handOver)
        }
    }
}
