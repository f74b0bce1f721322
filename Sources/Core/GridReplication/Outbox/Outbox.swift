private import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridStore
package import GridVersioning
package import GridWire
private import Synchronization

/// The queue of what this node has to send to one owner: changed keys, and slots to compare.
///
/// The outbox holds only the key, and the entry is read from the store when it is sent, so overwrites coalesce and memory stays
/// small. Only a node that does not own the key *carries* the entry itself here. While the owner is unreachable, the keys stay
/// queued, as in hinted handoff. When more keys wait than ``Limits`` allow, their slots are marked instead, and later compared
/// with the owner's copy. The outbox remembers each batch until the owner confirms it.
///
/// Any thread may add to it. Only the *flusher*, the data plane that the outbox is assigned to, takes from it.
package final class Outbox: Sendable {
    /// How much an outbox holds.
    package struct Limits: Hashable, Sendable {
        /// How many changed keys wait before their slots are marked instead.
        package var keyCount = 100_000
        /// How many bytes these keys have together before that happens.
        package var keyByteCount = 16 << 20
        /// How many bytes of carried entries, keys included, wait before further ones are refused.
        package var carriedByteCount = 16 << 20
        /// How many entries wait before they are sent without waiting for the window to pass.
        package var batchThreshold = 64

        package init() {}
    }

    /// What the caller of an `enqueue` has to do.
    package enum Admission: Hashable, Sendable {
        /// Nothing: the flusher knows already.
        case queued
        /// Tell the data plane that flushes this outbox.
        case wakesFlusher
        /// The entry was not taken, because too much waits already.
        case full
    }

    /// The member that the outbox sends to.
    package let peer: NodeID
    /// Where it is reached.
    package let address: NodeAddress
    /// A number that is unique within the node, and selects the data plane that flushes the outbox.
    package let number: UInt32
    package let limits: Limits
    /// When this node saw the member die or leave, if it has returned since; zero for a member that is new.
    package let lostAt: HybridTimestamp
    private let state: Locked<OutboxState>
    private let isIndirect = Atomic(false)
    private let needsPrompt = Atomic(false)

    package init(
        peer: NodeID, address: NodeAddress, number: UInt32, limits: Limits = Limits(),
        lostAt: HybridTimestamp = .zero
    ) {
        self.peer = peer
        self.address = address
        self.number = number
        self.limits = limits
        self.lostAt = lostAt
        state = Locked(OutboxState(limits: limits))
    }

    /// Remembers that the entry of `key`, which this node holds, has changed, or, if `isRepetition`, only that the owner may lack
    /// it.
    ///
    /// If the entry of `version` is evicted before it is sent, the owner is told to drop what is older. With a `delta` only the
    /// changes since then are sent; a retry sends the whole entry.
    package func enqueue(
        _ key: Span<UInt8>, in slot: KeySlot, version: Version? = nil, delta: PriorVersion? = nil,
        isRepetition: Bool = false
    ) -> Admission {
        state.withLock {
            $0.enqueue(key, KeyChange(slot: slot, version: version, delta: delta, isRepetition: isRepetition))
        }
    }

    /// Takes an entry that this node does not hold.
    package func enqueue(
        _ key: [UInt8], in slot: KeySlot, carrying form: StoredForm, isRepetition: Bool = false
    ) -> Admission {
        state.withLock {
            $0.carry(key, in: slot, form, isRepetition: isRepetition, wasAdmitted: false)
        }
    }

    /// Whether a carried entry of so many bytes would be taken.
    package func canCarry(byteCount: Int) -> Bool { state.withLock { $0.canCarry(byteCount: byteCount) } }

    /// Takes over a carried entry from the outbox of a former owner, regardless of the limits.
    package func enqueue(_ key: [UInt8], in slot: KeySlot, carryingOn form: StoredForm) -> Admission {
        state.withLock { $0.carry(key, in: slot, form) }
    }

    /// Has these slots compared with the owner's copies.
    package func enqueue(_ slots: SlotSet, for reason: RepairReason) -> Admission {
        state.withLock { $0.enqueue(slots, for: reason) }
    }

    /// Forgets the handoffs that have not been sent, except those of the slots that the member still owns.
    package func cancelHandoffs(except owned: SlotSet = SlotSet()) {
        state.withLock { $0.cancelHandoffs(except: owned) }
    }

    /// Remembers that the owner asked for entries of a slot.
    package func enqueue(_ selection: SlotSelection, of slot: KeySlot, in range: ScanRange? = nil)
        -> Admission
    {
        state.withLock { $0.enqueue(selection, of: slot, in: range) }
    }

    // MARK: Invalidations of near copies

    /// Remembers that a key has changed of which the member keeps a copy, although it is no owner.
    package func enqueue(_ invalidation: KeyInvalidation) -> Admission {
        updateInvalidations { $0.append(invalidation) }
    }

    /// Makes the member drop all its copies of this node's keys.
    package func interruptInvalidations() -> Admission { updateInvalidations { $0.interrupt() } }

    /// Renews the member's lease for near copies until `end` on its clock, effective once it has all invalidations so far.
    package func renewCopyLease(until end: Instant, localEnd: Instant) -> Admission {
        updateInvalidations { $0.renew(until: end, localEnd: localEnd) }
    }

    /// When the member has stopped serving copies at the latest, by this node's clock.
    package var copyLeaseEnd: Instant { state.withLock { $0.invalidations.localLeaseEnd } }

    /// Removes and returns the waiting invalidations; every flush begins with this.
    package func takeInvalidations() -> [InvalidationMessage] {
        state.withLock { state in
            state.isExpedited = false
            return state.invalidations.takeMessages(stream: number)
        }
    }

    /// The member has applied the invalidations up to the message with this number; `nil` when it has not said so.
    package func acknowledgeInvalidations(upTo number: UInt64?) {
        state.withLock { $0.invalidations.acknowledge(upTo: number) }
    }

    private func updateInvalidations(_ change: (inout InvalidationQueue) -> Void) -> Admission {
        state.withLock { state in
            change(&state.invalidations)
            return state.wake()
        }
    }

    // MARK: Draining

    /// Whether the last batch that the owner confirmed went through another member, and that route has not failed since.
    package var isReachedIndirectly: Bool {
        get { isIndirect.load(ordering: .relaxed) }
        set { isIndirect.store(newValue, ordering: .relaxed) }
    }

    /// The position behind the changed keys and the invalidations that were put in so far.
    package var endPosition: OutboxPosition { state.withLock { $0.endPosition } }

    /// Whether the member has acknowledged everything before `position`, overflowed changes included.
    package func isAcknowledged(upTo position: OutboxPosition, at now: Instant) -> Bool {
        state.withLock { $0.isAcknowledged(upTo: position, at: now) }
    }

    /// Has what is before `position` sent and acknowledged without delay; returns `nil` once it is acknowledged.
    package func expedite(upTo position: OutboxPosition, at now: Instant) -> Admission? {
        state.withLock { $0.expedite(upTo: position, at: now) }.map {
            prompt() == .wakesFlusher ? .wakesFlusher : $0
        }
    }

    /// Has the owner send the acknowledgements that it is delaying, and delay none of the next batches.
    package func prompt() -> Admission {
        guard state.withLock({ $0.prompt() }) else { return .queued }
        needsPrompt.store(true, ordering: .releasing)
        return .wakesFlusher
    }

    /// Returns whether the flusher has to prompt the owner.
    package func takePrompt() -> Bool {
        needsPrompt.load(ordering: .relaxed) && needsPrompt.exchange(false, ordering: .acquiring)
    }

    // MARK: Comparing slots

    /// Whether slots wait to be compared, or are being compared, or the owner is to be asked whether any differ.
    package var needsComparison: Bool {
        state.withLock { $0.slots.isCheckDue || $0.slots.count > 0 }
    }

    /// Schedules a check, which asks the owner whether its copy differs from this node's.
    package func requestCheck() -> Admission {
        state.withLock { state in
            state.slots.requestCheck()
            return state.wake()
        }
    }

    /// Returns whether a check is due; the caller then has to send it.
    package func takeCheck() -> Bool {
        state.withLock { $0.slots.takeCheck() }
    }

    /// Queues for repair the `differing` slots of a check, and some of the differing slots with evictions.
    ///
    /// - Returns: those of the `evicted` slots that were queued.
    package func finishCheck(differing: SlotSet, evicted: [KeySlot], at wall: WallTime) -> SlotSet {
        state.withLock { state in
            // Overflowed slots that have been repaired are forgotten before they wait for another reason.
            _ = state.missingSlots(includingHandoffs: false)
            let (due, comparedAt) = state.slots.finishCheck(differing: differing, evicted: evicted, at: wall)
            state.record.latestCheck = comparedAt
            if !differing.isEmpty || !due.isEmpty { _ = state.wake() }
            return due
        }
    }

    /// Makes the next checks skip a slot.
    package func pauseComparisons(_ pause: ComparisonPause) { state.withLock { $0.slots.pause(pause) } }

    /// How many entries that comparisons have named wait to be sent.
    package var namedEntryCount: Int { state.withLock { $0.namedEntryCount } }

    /// When the owner last answered a check whose repairs have been delivered; see ``watermark(at:_:)``.
    package func checkedAt(asOf now: HybridTimestamp, _ writes: DirectWrites) -> WallTime {
        state.withLock { $0.record(at: now, writes).checked }
    }

    /// Whether slots wait for a check, because they are suspected or ``missed``.
    package var needsCheck: Bool { state.withLock { $0.slots.hasSuspicions || !$0.missed.slots.isEmpty } }

    /// Returns the next slots to compare with the owner's copies, or `nil` when there are none.
    ///
    /// - Precondition: the slots that were returned before are finished or abandoned.
    package func beginComparison(at now: Instant = .distantFuture) -> (slots: SlotSet, reason: RepairReason)?
    {
        state.withLock { $0.beginComparison(at: now) }
    }

    /// Notes that a handoff comparison has begun; the owner will not be told that it is synced in the `unsynced` slots.
    package func noteHandoff(unsynced: SlotSet) { state.withLock { $0.noteHandoff(unsynced: unsynced) } }

    /// The slots that wait for a ``RepairReason/laterHandoff`` are not compared before `end`.
    package func postponeLaterHandoffs(until end: Instant) {
        state.withLock { $0.laterHandoffsAt = max($0.laterHandoffsAt ?? end, end) }
    }

    /// Shortens a postponement that would last beyond `end`.
    package func limitPostponement(to end: Instant) {
        state.withLock { $0.laterHandoffsAt = $0.laterHandoffsAt.map { min($0, end) } }
    }

    package var missed: MissedChanges { state.withLock { $0.missed } }

    /// The owner may have missed changes of these slots that were made after `stamp`.
    package func noteMissed(_ slots: SlotSet, since stamp: HybridTimestamp) {
        state.withLock { $0.missed.insert(slots, since: stamp) }
    }

    /// Removes slots from ``missed``, because the member holds no outdated value of them or does not own them.
    ///
    /// Unless `evenIfWaiting`, a slot stays if it is queued for another handoff or repair.
    package func forgetMissed(_ slots: SlotSet, evenIfWaiting: Bool = false) {
        guard !slots.isEmpty else { return }
        state.withLock { $0.missed.remove(evenIfWaiting ? slots : slots.subtracting($0.slots.undelivered)) }
    }

    /// Ends the comparison of a slot, and queues the entries that the owner lacks.
    ///
    /// With a `range` only that page is finished, and the comparison of the slot goes on.
    package func finishComparison(
        of slot: KeySlot, in range: ScanRange? = nil, isHandoff: Bool, lacking selection: SlotSelection,
        mayReplace: Bool = true,
        hasVeto: Bool = false
    ) {
        let delivery = SlotDelivery(
            slot: slot, selection: selection, isHandoff: isHandoff, mayReplace: mayReplace,
            hasVeto: hasVeto, range: range)
        state.withLock { $0.finishComparison(with: delivery) }
    }

    /// Ends the comparison of slots that are empty here; in a handoff, the owner will be told that it has all of them.
    package func finishComparison(ofEmpty slots: SlotSet, isHandoff: Bool) {
        guard !slots.isEmpty else { return }
        state.withLock { $0.finishComparison(ofEmpty: slots, isHandoff: isHandoff) }
    }

    /// The owner did not answer: the slots that are being compared wait again.
    package func abandonComparison() {
        state.withLock { $0.slots.abandon() }
    }

    // MARK: Sending

    /// Writes the next entries into `writer` as one batch and remembers them as in flight under `batch`.
    ///
    /// Entries from slot comparisons follow all changed keys, up to `slotByteLimit`; with a limit of zero they wait. With
    /// `allowsDelay`, a batch of a few changed keys lets the owner delay its acknowledgement, unless a caller has recently asked
    /// what was delivered. Of changes in `referencedSlots` only key and version are written, because another owner passes the
    /// bytes on. `synced` returns those slots of a set that are synced at this node; the owner is synced in them too once it has
    /// all their entries.
    ///
    /// - Returns: what is in the batch, or `nil` when there was nothing to send; nothing is written then.
    package func writeBatch(
        _ batch: UInt64, from store: ShardedStore, byteLimit: Int, slotByteLimit: Int? = nil,
        allowsDeltas: Bool = false, allowsDelay: Bool = false,
        referencedSlots: SlotSet? = nil, into writer: inout WireWriter, synced: (SlotSet) -> SlotSet
    ) -> BatchContent? {
        var composer = BatchComposer(
            byteLimit: byteLimit, slotByteLimit: slotByteLimit ?? byteLimit, allowsDeltas: allowsDeltas,
            referencedSlots: referencedSlots,
            behind: exchange(&writer, with: WireWriter()))
        var group = state.withLock { exchange(&$0.spareGroup, with: KeyLog.Group()) }
        while !composer.isFull {
            let item: OutboxItem? = state.withLock { state in
                state.takeKeys(into: batch, &group)
                return group.changes.isEmpty
                    ? state.takeNext(into: batch, includingSlots: slotByteLimit != 0) : nil
            }
            if let item {
                composer.add(item, from: store)
                continue
            }
            guard !group.changes.isEmpty else { break }
            let restCount = group.changes.count - composer.add(group, from: store)
            if restCount > 0 { state.withLock { $0.giveBack(keyCount: restCount) } }
        }
        var synced = synced(composer.finishedSlots)
        if !synced.isEmpty { synced = synced.subtracting(state.withLock { $0.comparedUnsynced }) }
        writer = composer.finish(syncedSlots: synced)
        guard !composer.isEmpty else {
            state.withLock { $0.spareGroup = group }
            return nil
        }
        var content = composer.content
        content.finishedSlots.formUnion(composer.finishedSlots)
        state.withLock { state in
            state.spareGroup = group
            content.remarks.allowsDelay = state.takeDelay() && allowsDelay && composer.hasFewChanges
            state.composed(
                batch, oldestChange: composer.oldestChange, isDelayed: content.remarks.allowsDelay,
                hasReference: composer.hasReference, rest: composer.scan)
            state.lostChange = max(state.lostChange, composer.evictedChange)
            guard !composer.shortSlots.isEmpty else { return }
            state.missed.insert(composer.shortSlots.subtracting(state.missed.slots), since: .zero)
            state.slots.insert(composer.shortSlots, for: .repair)
        }
        return content
    }

    /// The owner confirmed a batch.
    package func confirm(_ batch: UInt64, at wall: WallTime) {
        state.withLock { $0.confirm(batch, at: wall) }
    }

    /// The owner has refused entries of a batch that is yet to be confirmed; it does not say which.
    ///
    /// All changes of the batch count as lost. Those of its slots that this node is giving up are remembered as refused. `now` is
    /// the latest stamp.
    package func noteRefusal(of batch: UInt64, at now: HybridTimestamp, where isGivenUp: (KeySlot) -> Bool) {
        state.withLock { $0.noteRefusal(of: batch, at: now, where: isGivenUp) }
    }

    /// The owner has refused a change that was sent to it directly.
    package func noteRefusal(of version: Version) {
        state.withLock { $0.lostChange = max($0.lostChange, version.timestamp) }
    }

    /// Whether the owner may lack a change after `stamp` that is not sent again: it was refused, evicted here, or found no room here.
    package func hasLostChange(after stamp: HybridTimestamp) -> Bool {
        state.withLock { $0.lostChange > stamp }
    }

    /// The slots of which the owner has yet to confirm changes that overflowed, and with `includingHandoffs` their handoff.
    package func missingSlots(includingHandoffs: Bool) -> SlotSet {
        state.withLock { $0.missingSlots(includingHandoffs: includingHandoffs) }
    }

    /// A comparison has found that the owner lacks nothing of a slot.
    package func forgetRefusal(in slot: KeySlot) { state.withLock { _ = $0.refused.remove(slot) } }

    package func hasRefused(_ slot: KeySlot) -> Bool { state.withLock { $0.refused.contains(slot) } }

    package var refusedSlotCount: Int { state.withLock { $0.refused.count } }

    /// The owner confirmed a change that was sent to it directly.
    package func noteArrival(of version: Version, at wall: WallTime) {
        state.withLock { $0.lag.add(wall.elapsed(since: version.timestamp.wall)) }
    }

    /// A mark behind everything that was put in so far, for ``hasDelivered(before:)``.
    package var mark: UInt64 {
        state.withLock { state in
            state.noteWaiter()
            return state.mark
        }
    }

    /// Whether the owner has confirmed everything that was put in before `mark`.
    ///
    /// What is put in later does not matter, so this comes true under steady load, too.
    package func hasDelivered(before mark: UInt64) -> Bool {
        state.withLock { $0.frontier.map { mark <= $0 } ?? false }
    }

    /// Whether the owner has confirmed the changed keys before `mark`, regardless of comparisons and handoffs.
    package func hasDeliveredKeys(before mark: UInt64) -> Bool {
        state.withLock { $0.keyFrontier.map { mark <= $0 } ?? false }
    }

    /// The stamps up to which the owner has every write that this node accepted for it, and everything that this node held.
    ///
    /// They advance only when they are asked for. `now` is the latest stamp: a write with an earlier one is in the outbox, among
    /// the direct `writes`, or delivered.
    package func watermark(
        at now: HybridTimestamp, _ writes: DirectWrites
    ) -> (delivered: HybridTimestamp, compared: HybridTimestamp) {
        let record = state.withLock { $0.record(at: now, writes) }
        return (record.delivered, record.compared)
    }

    /// The first stamp of ``watermark(at:_:)`` for the changed keys alone; it says nothing of the ``owedSlots``.
    package func keysDelivered(at now: HybridTimestamp, _ writes: DirectWrites) -> HybridTimestamp {
        state.withLock { $0.keysDelivered(at: now, writes) }
    }

    /// The slots that have yet to be compared or delivered; the `later` ones wait for a ``RepairReason/laterHandoff``.
    package var owedSlots: (first: SlotSet, later: SlotSet) {
        state.withLock { ($0.dueSlots, $0.slots[.laterHandoff]) }
    }

    /// Queues `slots`, which are all that both own, for a comparison, unless such a comparison was queued after `stamp` already.
    ///
    /// `now` is the latest stamp.
    package func enqueue(
        comparing slots: @autoclosure () -> SlotSet, since stamp: HybridTimestamp, at now: HybridTimestamp
    ) -> Admission {
        state.withLock { state in
            guard state.record.latestComparison < stamp else { return .queued }
            state.record.latestComparison = now
            state.slots.insert(slots(), for: .doubt)
            return state.wake()
        }
    }

    /// Whether a change of this key waits, or was sent and is not confirmed; if so, the next acknowledgements are not delayed.
    package func isSending(_ key: [UInt8]) -> Bool {
        state.withLock { state in
            guard state.isSending(key) else { return false }
            state.noteWaiter()
            return true
        }
    }

    /// The entry of a key that this node carries for the owner, and that has not been confirmed.
    package func carriedForm(of key: [UInt8]) -> StoredForm? { state.withLock { $0.carriedForm(of: key) } }

    /// The changed keys that wait or are in flight.
    package var unconfirmedChanges: [(key: [UInt8], slot: KeySlot, version: Version?)] {
        state.withLock { $0.unconfirmedChanges }
    }

    /// The version of the latest change of a key that the owner has not confirmed.
    ///
    /// A carried entry counts only if it is a repetition, and not if this node has merely accepted the write.
    package func latestChange(of key: [UInt8]) -> Version? { state.withLock { $0.latestChange(of: key) } }

    /// A batch may not have arrived: its entries wait again.
    ///
    /// If the owner has named the keys whose bases are `missing`, it has merged the others.
    package func retry(_ batch: UInt64, only missing: [RefusedDelta] = []) {
        state.withLock { $0.retry(batch, only: missing) }
    }

    /// How many keys, and how many whole slots, the owner needs and has not confirmed.
    package var missing: (keyCount: Int, slotCount: Int) { state.withLock { $0.missing } }

    /// Lets the flusher sleep until something is added; returns `true` if work is still waiting, so that it must not sleep.
    ///
    /// While the flusher `isComparing` slots, further slots and checks do not count as waiting work.
    package func rest(isComparing: Bool) -> Bool {
        state.withLock { $0.rest(isComparing: isComparing) }
    }

    /// The entries that this node carries for the owner, because it does not own them itself.
    package var carried: [(key: [UInt8], slot: KeySlot, form: StoredForm)] {
        state.withLock { $0.carried }
    }

    /// Removes the entries that this node carries for the owner, because it is no owner any more.
    package func takeCarried() -> [(key: [UInt8], slot: KeySlot, form: StoredForm)] {
        state.withLock { $0.takeCarried() }
    }

    /// Forgets the entries that are carried and were written before `bound`.
    package func dropCarried(stampedBefore bound: WallTime) -> Admission {
        state.withLock { state in
            let admission = state.wake()
            for (key, slot, form) in state.takeCarried() where form.metadata.version.timestamp.wall >= bound {
                state.carry(key, in: slot, form)
            }
            return admission
        }
    }

    /// Keeps only the versions of carried entries that have expired: the owner may hold older values, which have to go.
    ///
    /// - Complexity: O(keys that wait) if there are such entries.
    package func expireCarried(at wall: WallTime) { state.withLock { $0.expireCarried(at: wall) } }

    /// About how much memory the keys and entries take that wait.
    package var byteCount: Int { state.withLock { $0.byteCount } }

    /// The back-pressure on writers: 0 until half of a limit is reached, and 100 at the limit.
    ///
    /// It is 0 for an owner that has confirmed nothing since `bound`: slowing writers down would not help that owner.
    package func pressure(confirmingSince bound: WallTime) -> Int {
        state.withLock { $0.confirmedAt < bound ? 0 : max(0, min(100, $0.filledPercentage) * 2 - 100) }
    }

    /// Whether slots wait to be handed off, or entries of slots to be sent.
    package var isHandingOff: Bool { state.withLock { $0.isHandingOff } }

    /// Grows whenever a handoff to the owner makes progress.
    package var handoffProgress: UInt64 { state.withLock { $0.handoffProgress } }

    /// The owner has fetched a part of a large collection.
    package func noteFetchedPart() { state.withLock { $0.handoffProgress += 1 } }

    /// Whether entries from slot comparisons wait, and no changed keys.
    package var holdsOnlySlots: Bool {
        state.withLock { $0.holdsOnlySlots }
    }

    /// Whether only changed keys wait, and so few that they may wait for more.
    package var holdsFewKeys: Bool { state.withLock { $0.holdsFewKeys } }

    /// Whether enough entries wait that they should be sent at once, or a caller waits for their delivery.
    package var isOverThreshold: Bool {
        state.withLock { $0.isExpedited || $0.waitingCount >= limits.batchThreshold }
    }

    /// Whether nothing waits, apart from what is in flight.
    package var isEmpty: Bool {
        state.withLock { $0.waitingCount == 0 }
    }

    /// Whether nothing waits or is in flight, and whatever is added next wakes the flusher.
    package var isAtRest: Bool {
        state.withLock { $0.isAtRest }
    }

    /// What waits here.
    package var statistics: OutboxStatistics {
        state.withLock { $0.statistics }
    }
}

/// What waits in an ``Outbox``.
package struct OutboxStatistics: Hashable, Sendable {
    package var waitingKeyCount = 0
    package var carriedByteCount = 0
    package var waitingSlotCount = 0
    package var batchesInFlight = 0
    /// How often keys were turned into slots for lack of room.
    package var overflowCount: UInt64 = 0
    /// How long it took from accepting a change to the confirmation by this owner.
    package var lag = LagDistribution()

    package init() {}

    package var isEmpty: Bool { waitingKeyCount == 0 && waitingSlotCount == 0 && batchesInFlight == 0 }
}
