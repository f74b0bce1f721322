private import GridCollections
package import GridDeterminism
package import GridIdentity
import GridPlacement
package import GridReplication
package import GridStore
package import GridVersioning
private import Synchronization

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

    /// Copies of what others own.
    package let hotCache: HotCache
    let copyHolders = CopyHolders()
    /// What changes, for those who keep copies outside of the cluster.
    package let changeWatch = ChangeWatch()

    let origin: OriginTag
    private let published: Locked<Ownership>
    private let owned = AtomicSlotSet()
    private let settled = AtomicSlotSet()
    /// The slots in which a read of level `one` takes this node's own copy.
    let readable: AtomicSlotSet
    /// The slots of other owners in which this node may hold entries.
    let leftovers = AtomicSlotSet()
    let primacy = Primacy()
    let recentWrites = RecentWrites()
    let watchedAbsences = WatchedAbsences()
    /// Whether a read of level `one` is answered by the primary while that can be reached.
    let readsFromPrimary: Bool
    private let settledOnce = Atomic(false)
    private let completedOnce = Atomic(false)
    let counters = ReplicaCounters()
    private let isServing = Atomic(true)
    private let leaving = Atomic(false)
    private let hasStrays = Atomic(false)
    private let alone = Atomic(false)
    private let latestHandOver = Atomic<UInt64>(0)
    private let offersEnd = Atomic<UInt64>(0)

    let completeness = Completeness()
    let directWrites = DirectWrites()
    let refusedCopies = RefusedCopies()
    let backPressure = BackPressure()
    let kinship: Kinship
    private let steadyClock = Locked(SteadyWallClock())
    private let placementDue = Atomic(false)
    private let servingAddress = Locked<NodeAddress?>(nil)

    package init(
        node: NodeID, store: ShardedStore, clock: HybridLogicalClock, hotCache: HotCache = HotCache(),
        readsFromPrimary: Bool = false
    ) {
        self.node = node
        self.store = store
        self.clock = clock
        self.hotCache = hotCache
        self.readsFromPrimary = readsFromPrimary
        readable = readsFromPrimary ? primacy.confirmed : owned
        origin = OriginTag(of: node)
        kinship = Kinship(gracePeriod: store.configuration.tombstoneGracePeriod)
        published = Locked(.none)
    }

    /// The ownership that was published last.
    package var ownership: Ownership { published.withLock { $0 } }

    /// Whether that has no other member, which costs less to ask.
    var isAlone: Bool { alone.load(ordering: .acquiring) }

    /// How many slots this node owns and answers for.
    package var ownedSlotCount: Int { owned.count }

    /// How many owned slots this node is settled in: it has received what the others held of them.
    package var settledSlotCount: Int { settled.count }

    /// Whether this node was ever settled in a slot.
    var wasSettled: Bool { settledOnce.load(ordering: .relaxed) }

    /// Whether this node ever had everything that others held of the slots that it owned.
    package var wasComplete: Bool { completedOnce.load(ordering: .relaxed) }

    /// Whether this node has received what others held of every slot that it owns.
    var isSettledEverywhere: Bool { settled.count == owned.count }

    /// What happened here since the start.
    package var statistics: ReplicaStatistics { counters.statistics }

    /// Whether this node is handing over what it owns, and the others have not been told that it leaves.
    var isLeaving: Bool {
        get { leaving.load(ordering: .relaxed) }
        set { leaving.store(newValue, ordering: .relaxed) }
    }

    /// Makes every further request of this node's users fail: it has handed over, or another process has its name.
    ///
    /// Nothing is read from this node's own memory any more, except by peers.
    package func refuseRequests() {
        isServing.store(false, ordering: .releasing)
        owned.removeAll()
    }

    /// Decides no more changes, for users or for peers.
    package func resign() { primacy.resign() }

    /// Takes requests of this node's users again, because the process that seemed to have replaced it is a former one.
    ///
    /// It answers for its slots once they are placed anew. What was written meanwhile went to the other process.
    func acceptRequests() { isServing.store(true, ordering: .releasing) }

    /// Where this node serves clients of the Redis protocol, if it does; peers pass it on to their clients.
    package var clientAddress: NodeAddress? {
        get { servingAddress.withLock { $0 } }
        set { servingAddress.withLock { $0 = newValue } }
    }

    /// Removes what has expired, and deletions that need not be remembered, as ``GridStore/ShardedStore/sweep(budget:at:)`` does.
    ///
    /// After each round the store makes room for what waits in the outboxes, and for copies of hot keys.
    package func sweep(budget: Int, at now: Moment) -> SweepResult {
        // Before it takes part, a node does not know what time it is for others.
        let wall = ownership.localIndex == nil ? now.wall : followClock(at: now)
        let awaitsOffers = !isAlone && now.instant.nanoseconds < offersEnd.load(ordering: .relaxed)
        let result = store.sweep(
            budget: budget, at: wall, extendingGraceBy: awaitsOffers ? kinship.oldAge : .zero)
        if result.didCompleteRound {
            hotCache.removeOldCopies(at: now.wall)
            watchedAbsences.expire(at: wall)
            let outboxes = ownership.outboxes.compactMap { $0 }
            for outbox in outboxes { outbox.expireCarried(at: wall) }
            store.setAside(byteCount: outboxes.reduce(hotCache.byteCount) { $0 + $1.byteCount }, at: wall)
        }
        return result
    }

    /// Keeps tombstones half as long again until `end`: former owners have yet to offer what they hold, and may not know of them.
    func awaitOffers(until end: Instant) { offersEnd.store(end.nanoseconds, ordering: .relaxed) }

    /// Lets stamps follow the wall clock as far as it is believed; returns what time it is.
    @discardableResult
    func followClock(at now: Moment) -> WallTime {
        let isAlone = ownership.table.members.count < 2
        return steadyClock.withLock { steady in
            let wall = steady.reading(at: now, stamped: clock.latest.wall, isAlone: isAlone)
            clock.limit(to: steady.stampLimit)
            return wall
        }
    }

    /// What other members are told of this node's clock.
    func announcedTime(at now: Moment) -> HybridTimestamp {
        let wall = steadyClock.withLock { $0.announcement(at: now) }
        return max(clock.latest, HybridTimestamp(wall: wall, counter: 0))
    }

    // MARK: Ownership

    /// Publishes a new ownership; called by the control plane alone.
    func publish(_ ownership: Ownership) {
        let old = self.ownership
        // What this node has written there, the new owners may not have yet.
        for slot in old.localSlots.subtracting(ownership.localSlots).sorted {
            recentWrites.note(slot, at: clock.latest.wall)
        }
        primacy.replace(old, by: ownership)
        watchedAbsences.keep(where: ownership.isPrimary)
        owned.formIntersection(ownership.localSlots)
        settled.formIntersection(ownership.localSlots)
        alone.store(ownership.table.members.count == 1, ordering: .releasing)
        published.withLock { $0 = ownership }
        // After that: whoever stores what is owned looks up the other owners, and must find those of now.
        if acceptsRequests { owned.formUnion(ownership.localSlots) }
        // Another thread may have stopped the node in between.
        if !acceptsRequests { owned.removeAll() }
        completeness.keep(ownership.localSlots)
        changeWatch.note(.everything)
    }

    /// Whether there are `members`, and the slots were placed without them because all have left gracefully.
    func haveLeft(_ members: [NodeID]) -> Bool {
        let (table, dead) = (ownership.table, completeness.absentees)
        return !members.isEmpty && members.allSatisfy { table.index(of: $0) == nil && !dead.contains($0) }
    }

    /// Whether somebody takes part or is gone whom the published ownership does not reflect.
    var isPlacementDue: Bool {
        get { placementDue.load(ordering: .acquiring) }
        set { placementDue.store(newValue, ordering: .releasing) }
    }

    @inline(__always)
    package func owns(_ slot: KeySlot) -> Bool { owned.contains(slot) }

    /// Whether peers may take this node for an owner of the slot.
    ///
    /// One that hands over, to leave, places the slots without itself before the others do. It keeps what they send and passes
    /// it on. One that has not joined has no view of its own, and keeps everything until it has one.
    func countsAsOwner(of slot: KeySlot) -> Bool {
        guard !owns(slot), !isLeaving else { return true }
        // What was published just now may not have reached ``owned`` yet.
        let ownership = ownership
        return ownership.localIndex == nil || ownership.owns(slot)
    }

    /// Whether a key of the slot that is not held here is held nowhere.
    @inline(__always)
    package func isSettled(_ slot: KeySlot) -> Bool { settled.contains(slot) }

    func settle(_ slot: KeySlot) {
        guard owned.contains(slot) else { return }
        settled.insert(slot)
        settledOnce.store(true, ordering: .relaxed)
    }

    /// Which of the slots this node is settled in.
    func settledSlots(among slots: SlotSet) -> SlotSet { settled.intersection(slots) }

    /// Settles every slot that is owned, apart from `others`; `isOver` tells whether nothing is expected any more.
    func settleEverything(except others: SlotSet = SlotSet(), isOver: Bool = true) {
        guard acceptsRequests else { return }
        let slots = ownership.localSlots.subtracting(others)
        settled.formUnion(slots)
        settledOnce.store(true, ordering: .relaxed)
        if isOver { completedOnce.store(true, ordering: .relaxed) }
    }

    /// This node has become an owner of the slot, and others hold something of it.
    func unsettle(_ slot: KeySlot) { settled.remove(slot) }

    func unsettleEverything() { settled.removeAll() }

    /// When a peer last sent whole slots, or tried in vain; tells the control plane that others still hand over.
    package var latestHandOverAt: Instant { Instant(nanoseconds: latestHandOver.load(ordering: .relaxed)) }

    /// Takes note that a peer had something for this node that could not be taken for now; it will come again.
    package func refusedBatch(at now: Instant) {
        latestHandOver.max(now.nanoseconds, ordering: .relaxed)
    }

    /// Takes note that an entry was stored whose slot this node does not own.
    func noteStray(in slot: KeySlot) {
        leftovers.insert(slot)
        if !hasStrays.load(ordering: .relaxed) { hasStrays.store(true, ordering: .relaxed) }
    }

    /// Whether such entries may be here that nobody has looked for yet.
    var holdsStrays: Bool { hasStrays.load(ordering: .relaxed) }

    /// Whether that has happened since the last call.
    func takeStrayNote() -> Bool { hasStrays.exchange(false, ordering: .relaxed) }

    /// Takes note that `slots` have been received completely from a node that was settled in them.
    package func receivedWhole(_ slots: SlotSet, at now: Instant) {
        guard !slots.isEmpty else { return }
        latestHandOver.max(now.nanoseconds, ordering: .relaxed)
        let whole = owned.intersection(slots)
        settled.formUnion(whole)
        settledOnce.store(true, ordering: .relaxed)
        // Some may have gone to other owners in between.
        for slot in whole.subtracting(owned.intersection(whole)).sorted { unsettle(slot) }
        if !wasComplete, isSettledEverywhere { completedOnce.store(true, ordering: .relaxed) }
    }

    /// The slots of which the store holds anything; none while it cannot tell.
    func filledSlots(at wall: WallTime) -> SlotSet {
        guard ownership.table.members.count > 1, store.prepareDigests(at: wall) else { return SlotSet() }
        return store.digests(asOf: WallTime(milliseconds: 0)).filled(among: .all)
    }

    // MARK: Requests

    /// Whether the node takes requests of its users.
    package var acceptsRequests: Bool { isServing.load(ordering: .acquiring) }

    /// Requires that the node takes requests of its users.
    package func checkIsServing() throws(OperationFailure) {
        guard acceptsRequests else { throw .shuttingDown }
    }

    /// Requires that the key is neither empty nor too long.
    func check(key: [UInt8]) throws(OperationFailure) {
        if let problem = Self.problem(withKey: key) { throw problem }
    }

    /// What is wrong with a key, if anything.
    static func problem(withKey key: [UInt8]) -> OperationFailure? {
        isValid(keyByteCount: key.count)
            ? nil : .invalidKey(byteCount: key.count, maximum: StoreConfiguration.maximumKeyByteCount)
    }

    package static func isValid(keyByteCount: Int) -> Bool {
        keyByteCount > 0 && keyByteCount <= StoreConfiguration.maximumKeyByteCount
    }
}
