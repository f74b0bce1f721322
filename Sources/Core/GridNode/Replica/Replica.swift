private import GridCollections
package import GridDeterminism
package import GridIdentity
import GridPlacement
package import GridReplication
package import GridStore
package import GridVersioning
import Synchronization

/// What all threads of a node share: the store, the clock and the published ownership.
///
/// A read of a key that this node owns and holds stays on the caller's thread: hash, look up, copy. So does a
/// write that needs no other copy before it is acknowledged. The rest begins here and is finished by a
/// ``DataPlane``.
package final class Replica: Sendable {
    /// The identity of this node.
    package let node: NodeID
    package let store: ShardedStore
    package let clock: HybridLogicalClock
    package let clusterTime: ClusterTime
    package let stalls: StallWatch

    /// Copies of what others own.
    package let nearCache: NearCache
    package let decodedValues: DecodedValues
    let copyHolders: CopyHolders
    /// Reports changes to clients that keep copies outside of the cluster.
    package let changeWatch: ChangeWatch
    package let waits: KeyWaits
    package let tags: TagKeeper
    package let changeLog: ChangeLog
    package let snapshots: SnapshotHooks
    package let changedKeys = ChangedKeys()
    package let clients = ClientService()
    package let settings: ClientSettings
    package let publications: PublicationQueue
    package let inbox = MessageInbox()
    package let program = HostProgram()
    let collections = CollectionUse()
    let transfers = TransferRegistry()
    package let locks: KeyLocks
    package let upkeep = Upkeep()
    let audience = Audience()

    package let slots = SlotTable()
    let origin: OriginTag
    /// The slots in which a read of level `one` takes this node's own copy.
    let readable: AtomicSlotSet
    /// Whether a read of level `one` is answered by the primary while that can be reached.
    let readsFromPrimary: Bool
    let primaryState = PrimaryState()
    let recentWrites: RecentWrites
    let watchedAbsences = WatchedAbsences()
    let counters = ReplicaCounters()
    let completeness = Completeness()
    package let directWrites = DirectWrites()
    /// How many writes this node has replicated of slots whose primary is another member.
    let indirectWriteCount = Atomic<UInt64>(0)
    let refusedCopies = RefusedCopies()
    let refusedReplicas = RefusedReplicas()
    let losses = Losses()
    let recentLeaves = RecentLeaves()
    let backPressure = BackPressure()
    let entryPace = EntryPace()
    let historyCheck: HistoryCheck
    let forgotten: ForgottenMembers
    package let time: Timekeeper
    private let placementDue = Atomic(false)
    private let offersEnd = Atomic<UInt64>(0)
    private let agingTurn = Atomic<UInt64>(0)
    private let entryObservers = Locked<[EntryEvent.Observer]>([])

    package init(
        node: NodeID, store: ShardedStore, clock: HybridLogicalClock,
        nearCache: NearCacheSettings = NearCacheSettings(),
        readsFromPrimary: Bool = false
    ) {
        self.node = node
        self.store = store
        self.clock = clock
        clusterTime = ClusterTime(maximumOffset: clock.maximumOffset)
        (stalls, time) = (StallWatch(primaryState, clock), Timekeeper(clock, primaryState))
        self.nearCache = NearCache(nearCache, beside: store)
        decodedValues = DecodedValues(limitInBytes: nearCache.decodedLimitInBytes, beside: store)
        copyHolders = CopyHolders(beside: store)
        recentWrites = RecentWrites(memoryLimitInBytes: store.memoryLimitInBytes)
        self.readsFromPrimary = readsFromPrimary
        readable = readsFromPrimary ? primaryState.upToDate : slots.owned
        origin = OriginTag(of: node)
        locks = KeyLocks(origin: origin)
        (changeWatch, waits) = (ChangeWatch(for: audience), KeyWaits(for: audience))
        tags = TagKeeper(store: store, clock: clock, waits: waits, changeWatch: changeWatch)
        changeLog = ChangeLog(
            for: audience, clock: clock, origin: origin, memoryLimitInBytes: store.memoryLimitInBytes)
        (snapshots, settings) = (SnapshotHooks(store: store), ClientSettings(for: store))
        publications = PublicationQueue(of: node, memoryLimitInBytes: store.memoryLimitInBytes)
        historyCheck = HistoryCheck(gracePeriod: store.configuration.tombstoneGracePeriod)
        forgotten = ForgottenMembers(gracePeriod: store.configuration.tombstoneGracePeriod)
    }

    /// The ownership that was published last.
    package var ownership: Ownership { slots.ownership }

    /// The counters since the node started.
    package var statistics: ReplicaStatistics { counters.statistics }

    /// Makes every further client request fail, because the node has handed off or another process has its name.
    ///
    /// Nothing is read from this node's own memory any more, except by peers.
    package func refuseRequests() { slots.advance(by: .refuseRequests) }

    /// Stops executing changes as a primary, for clients and for peers.
    package func resign() { primaryState.resign() }

    /// Adds an observer of the events of entries in the store.
    ///
    /// What the store removes by itself is then a change for the ``changeWatch``, too.
    package func observeEntries(_ observer: @escaping EntryEvent.Observer) {
        entryObservers.withLock { observers in
            observers.append(observer)
            store.observeEntries { [observers, changeWatch] event, key, version in
                for observer in observers { observer(event, key, version) }
                if event != .added { changeWatch.noteChange(ofKey: key) }
            }
        }
    }

    /// Ends overdue holds and locks, and tells the store what a sweep has to keep; returns the time for that sweep.
    ///
    /// It belongs on the thread of the control plane, whose placement it depends on.
    package func prepareSweep(at now: Moment) -> WallTime {
        primaryState.endHolds(at: now.instant)
        // Until a node has joined, it does not know the cluster's time.
        let wall = ownership.localIndex == nil ? now.wall : followClock(at: now)
        locks.expire(at: now.instant)
        primaryState.covered.expire(at: now.instant)
        store.awaitOffers(!slots.isAlone && now.instant.nanoseconds < offersEnd.load(ordering: .relaxed))
        noteWhetherSoleCopy(under: ownership)
        return wall
    }

    /// Removes what has expired, and deletions that need not be remembered, as ``GridStore/ShardedStore/sweep(budget:at:)`` does.
    ///
    /// After each round the store makes room for what waits in the outboxes, and for copies of hot keys.
    package func continueSweep(budget: Int, at now: Moment) -> SweepResult {
        let wall = now.wall
        let result = store.sweep(budget: budget, at: wall)
        if result.didCompleteRound {
            maintainCopies(at: now.instant)
            tags.collector.advance(at: self, wall: wall)
            recentWrites.maintain(memoryLimitInBytes: store.memoryLimitInBytes, at: wall)
            watchedAbsences.expire(at: wall)
            copyHolders.expireWaiters(at: now.wall)
            changeLog.expire(at: now.wall)
            let outboxes = ownership.outboxes.compactMap { $0 }
            for outbox in outboxes { outbox.expireCarried(at: wall) }
            let tables =
                nearCache.byteCount + decodedValues.byteCount + copyHolders.byteCount + changeLog.byteCount
                + recentWrites.byteCount + min(tags.fences.byteCount, store.memoryLimitInBytes / 8)
            store.setAside(byteCount: outboxes.reduce(tables) { $0 + $1.byteCount }, at: wall)
            refusedReplicas.review(of: self, at: now.instant)
        }
        return result
    }

    /// Prepares and runs a sweep, for a driver with one thread.
    package func sweep(budget: Int, at now: Moment) -> SweepResult {
        continueSweep(budget: budget, at: Moment(instant: now.instant, wall: prepareSweep(at: now)))
    }

    /// Follows the memory limit, and frees the copies and decoded values that were not read for five to ten minutes.
    private func maintainCopies(at now: Instant) {
        nearCache.followMemoryLimit()
        decodedValues.followMemoryLimit()
        copyHolders.follow(memoryLimitInBytes: store.memoryLimitInBytes)
        // One segment every 20 seconds.
        let turn = now.nanoseconds / 20_000_000_000
        guard agingTurn.exchange(turn, ordering: .relaxed) != turn else { return }
        let segment = Int(turn) % BoundedTable<Never>.segmentCount
        nearCache.removeAll(unusedInSegment: segment)
        decodedValues.removeAll(unusedInSegment: segment)
    }

    /// Keeps tombstones five times as long until `end`, because former owners may still offer values that they delete.
    ///
    /// A tombstone can arrive when it is older than its grace period already, from an owner that kept it for this node.
    func awaitOffers(until end: Instant) {
        offersEnd.store(end.nanoseconds, ordering: .relaxed)
        store.awaitOffers(!slots.isAlone)
    }

    /// Advances the limit for timestamps to the trusted wall clock time, and returns that time.
    @discardableResult
    func followClock(at now: Moment) -> WallTime {
        time.follow(at: now, isAlone: ownership.table.members.count < 2)
    }

    // MARK: Ownership

    /// Publishes a new ownership; called by the control plane alone.
    func publish(_ ownership: Ownership) {
        let old = self.ownership
        let lost = old.localSlots.subtracting(ownership.localSlots).sorted
        recentWrites.ownershipChanged(to: ownership, losing: lost, at: clock.latest.wall)
        ownership.closeCopySources(of: old)
        primaryState.replace(old, by: ownership)
        watchedAbsences.keep(where: ownership.isPrimary)
        CollectionEntries(of: store).note(hasPeers: ownership.table.members.count > 1)
        HotEntries(of: store).note(areReplicated: ownership.table.ownerCount > 1)
        noteWhetherSoleCopy(under: ownership)
        changedKeys.note(hosts: ownership.nodes(ownership.hosts))
        slots.publish(ownership)
        if !lost.isEmpty { copyHolders.interrupt() }
        completeness.keep(ownership.localSlots)
        if !ownership.hasSameHosts(as: old) { changeWatch.note(.everything) }
        changeLog.ownershipChanged(to: ownership)
        waits.wakeAll(because: .placement)
    }

    private func noteWhetherSoleCopy(under ownership: Ownership) {
        CollectionEntries(of: store).note(
            isSoleCopy: ownership.table.members.count == 1 && completeness.absentees.isEmpty)
    }

    /// Whether entries may be on their way to new owners, or members may disagree on a primary.
    package func isRebalancing(at now: Instant) -> Bool {
        now.nanoseconds < offersEnd.load(ordering: .relaxed) || isLeaving
            || ownership.outboxes.contains { $0?.isHandingOff == true }
    }

    /// Whether this node has joined, and its ownership has every member that it knows.
    package var hasPlacedAllMembers: Bool { ownership.localIndex != nil && !isPlacementDue }

    /// Whether this node has lately stalled or changed its placement, so that peers may not have waited for it.
    package func wasOutOfTouch(within time: Duration, before now: Moment) -> Bool {
        stalls.hasEnded(within: time, before: now.wall) || now.instant < ownership.placedInstant + time
    }

    /// Whether a member has joined or gone since the published ownership was computed.
    var isPlacementDue: Bool {
        get { placementDue.load(ordering: .acquiring) }
        set { placementDue.store(newValue, ordering: .releasing) }
    }

    @inline(__always)
    package func owns(_ slot: KeySlot) -> Bool { slots.owned.contains(slot) }

    /// Whether this node is the primary of all these slots, and can lock them for one atomic change.
    package func decidesTogether(_ slots: [KeySlot], under ownership: Ownership) -> Bool {
        JointUpdate(of: store).canLock(slotCount: slots.count) && slots.allSatisfy(ownership.isPrimary)
    }

    /// Whether peers may take this node for an owner of the slot.
    ///
    /// A leaving node drops itself from the placement before its peers do, so it keeps and relays what they send. A node that has
    /// not joined has no placement, and keeps everything until it has one.
    func countsAsOwner(of slot: KeySlot) -> Bool {
        guard !owns(slot), !isLeaving else { return true }
        let ownership = ownership
        return ownership.localIndex == nil || ownership.owns(slot)
    }

    /// Whether a key of the slot that is not held here is held nowhere.
    @inline(__always)
    package func isSynced(_ slot: KeySlot) -> Bool { slots.isSynced(slot) }

    // MARK: Requests

    /// Whether the node accepts client requests.
    @inline(__always)
    package var acceptsRequests: Bool { slots.lifecycle.acceptsRequests }

    /// Whether the node accepts client requests, and neither a snapshot nor missing initial members hold them back.
    @inline(__always)
    package var servesUsers: Bool { acceptsRequests && snapshots.hold == .none }

    var isLeaving: Bool { slots.lifecycle.isLeaving }

    /// Whether this node has dropped itself from its placement, so that its successors do not consider themselves owners yet.
    var isAheadOfPeers: Bool { isLeaving && slots.ownedCount == 0 }

    /// Throws unless the node serves clients.
    package func checkIsServing() throws(OperationFailure) {
        guard !servesUsers else { return }
        throw acceptsRequests && snapshots.hold.isLoading ? .notReady : .shuttingDown
    }

    /// Throws if the key is empty or too long.
    func check(key: [UInt8]) throws(OperationFailure) {
        if let problem = Self.problem(withKey: key) { throw problem }
    }

    /// What is wrong with a key, if anything.
    package static func problem(withKey key: [UInt8]) -> OperationFailure? {
        isValid(keyByteCount: key.count)
            ? nil : .invalidKey(byteCount: key.count, maximum: StoreConfiguration.maximumKeyByteCount)
    }

    package static func isValid(keyByteCount: Int) -> Bool {
        keyByteCount > 0 && keyByteCount <= StoreConfiguration.maximumKeyByteCount
    }
}
