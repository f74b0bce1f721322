package import GridDeterminism
package import GridIdentity
package import GridLink
import GridMembership
package import GridNode
package import GridReplication
package import GridStore
package import GridVersioning

/// Names one state machine of a member: the control plane, or a data plane by its number.
package struct Machine: Hashable {
    /// 0 for the control plane, 1 and up for the data planes.
    package let index: Int

    package static let control = Machine(index: 0)

    package static func plane(_ number: Int) -> Machine { Machine(index: number + 1) }

    /// The number of the data plane, or `nil` for the control plane.
    var planeNumber: Int? { index == 0 ? nil : index - 1 }
}

/// One life of a member, from its start to its crash: the state machines, and what a driver must remember.
///
/// What every event uses goes without checks for overlapping changes; see `SimulatedCluster` for why.
package final class MemberLife {
    /// A data plane in a box, because an array cannot hold something noncopyable.
    package final class PlaneBox {
        @safe @exclusivity(unchecked) package var plane: DataPlane
        /// The history numbers of the operations under way.
        @safe @exclusivity(unchecked) package var operations: [UInt64: Int] = [:]
        /// When the last message of another thread reaches the plane; they stay in order.
        @safe @exclusivity(unchecked) var latestMail = Instant.zero
        package let calls = PlaneCalls()

        init(_ plane: consuming DataPlane) {
            self.plane = plane
        }

        /// How many messages it has sent and received.
        var messageCount: Int {
            Int(plane.statistics.sentMessageCount + plane.statistics.receivedMessageCount)
        }
    }

    /// An outbox in which something may wait.
    package struct BusyOutbox {
        package let outbox: Outbox
        /// When nothing was seen to wait in it.
        package fileprivate(set) var wasEmptyAt: Instant
    }

    package let member: Int
    /// Which of the member's lives it is, from 1.
    package let number: Int
    /// Whether it has ever stood still, or taken part with no more than half of the members.
    package var hasBeenApart = false
    /// When it last took each member back that it had declared dead.
    package var returnTimes: [NodeID: Instant] = [:]
    package var startedAt = Instant.zero
    /// Whether the process has been told to leave.
    package var isLeaving = false
    package let identity: LinkIdentity
    package let replica: Replica
    package let evictions: EvictionLog
    package let configuration: NodeConfiguration
    @safe @exclusivity(unchecked) package var node: Node
    package let planes: [PlaneBox]
    /// Which data plane gets the next accepted connection.
    private var nextPlane = 0
    /// The connections of each machine by link.
    @safe @exclusivity(unchecked) private var connections: [ConnectionTable]
    /// When each machine wants to be woken, and when it will be, a little later.
    @safe @exclusivity(unchecked) var deadlines: [Instant?]
    @safe @exclusivity(unchecked) package var wakes: [Instant?]
    /// When each machine has done with the bytes that it has written and read.
    lazy var threadsFreeAt = [Instant](repeating: .zero, count: planes.count + 1)
    /// Whether the life is over.
    @safe @exclusivity(unchecked) package var isOver = false
    /// Whether anybody has used the store since it was looked at.
    @safe @exclusivity(unchecked) var isStoreUsed = true
    /// Whether anybody has used the store since its invariants were checked.
    private var isStoreUnchecked = true
    /// What the store was last seen to hold and to have done.
    package private(set) var storeStatistics = StoreStatistics()
    /// What the clock had come to when the store was last seen to have dropped something for lack of room.
    ///
    /// Whoever holds a version knows of its stamp, so no later one can have been dropped.
    package private(set) var latestEvictionStamp: HybridTimestamp?
    /// Whether expired entries are being looked for: while there are entries.
    var isBeingSwept = false
    /// The outboxes whose flushers were woken, until they are seen to rest.
    package private(set) var busyOutboxes: [BusyOutbox] = []
    /// Who the node says it is, how often it contradicted others, and a fingerprint of the members as it sees them.
    ///
    /// Kept beside the node, of which whoever reads anything copies everything.
    @safe @exclusivity(unchecked) package private(set) var id: NodeID
    @safe @exclusivity(unchecked) package private(set) var incarnation: UInt64
    @safe @exclusivity(unchecked) package private(set) var viewHash: UInt64
    @safe @exclusivity(unchecked) private(set) var viewRevision: UInt64
    /// How many ownerships the node has published, and when the last one.
    package var ownershipCount = 0
    var latestOwnershipAt = Instant.zero
    package var ownedSlots = SlotSet()
    /// Whether the node has ever placed slots on another member, too: before that nobody knows of it.
    package var hasMetOthers = false
    /// Code outside of the simulation that wants to know what the process sees.
    var memberObservers: [@Sendable (MemberChange) -> Void] = []
    /// Set while the simulation has observers of messages.
    var messages: ReceivedMessages?

    init(
        member: Int, number: Int, configuration: NodeConfiguration, planeCount: Int,
        store: StoreConfiguration, clock: HybridLogicalClock, random: SeededRandom,
        placements: PlacementMemory
    ) {
        self.member = member
        self.number = number
        self.configuration = configuration
        identity = configuration.identity
        replica = Replica(
            node: identity.node, store: ShardedStore(store), clock: clock,
            nearCache: configuration.nearCache,
            readsFromPrimary: configuration.readsFromPrimary)
        evictions = EvictionLog(watching: replica)
        node = Node(
            configuration: configuration, replica: replica, random: random, placements: placements)
        (id, incarnation) = (node.id, node.incarnation)
        (viewHash, viewRevision) = (node.viewHash, node.viewRevision)
        let identity = identity
        let replica = replica
        planes = (0..<planeCount).map {
            PlaneBox(
                DataPlane(
                    number: $0, local: identity, replica: replica, configuration: configuration.dataPlane))
        }
        connections = Array(repeating: ConnectionTable(), count: planeCount + 1)
        deadlines = Array(repeating: nil, count: planeCount + 1)
        wakes = Array(repeating: nil, count: planeCount + 1)
    }

    package var origin: OriginTag { OriginTag(of: identity.node) }

    /// The machine that takes over an accepted connection of `lane`.
    func acceptor(of lane: Lane) -> Machine {
        switch lane {
        case .control: return .control
        case .data:
            defer { nextPlane = (nextPlane + 1) % planes.count }
            return .plane(nextPlane)
        }
    }

    /// Looks at the store, if anybody has used it since it was looked at.
    package func noteStoreStatistics() {
        guard isStoreUsed else { return }
        isStoreUsed = false
        isStoreUnchecked = true
        let formerCount = evictionCount
        storeStatistics = replica.store.statistics
        if evictionCount > formerCount { latestEvictionStamp = replica.clock.latest }
    }

    /// Traps when a component of the control plane or of a data plane contradicts itself.
    package func checkInvariants() {
        node.checkInvariants()
        for box in planes { box.plane.checkInvariants() }
    }

    /// Traps when the store contradicts itself, if anybody has used it since it was checked.
    func checkStore() {
        guard isStoreUnchecked else { return }
        isStoreUnchecked = false
        replica.store.checkInvariants()
    }

    /// How many entries and deletions the store was seen to have dropped for lack of room.
    package var evictionCount: UInt64 {
        storeStatistics.evictionCount + storeStatistics.evictedTombstoneCount
    }

    /// Whether the store was seen to have dropped entries for lack of room.
    package var hasLackedRoom: Bool { evictionCount > 0 }

    /// Whether the store holds anything, flushed entries included.
    package var hasEntries: Bool { !replica.store.isEmpty }

    /// The connection that a machine knows as `link`, and the end at which the machine is.
    package func connection(of link: LinkID, _ machine: Machine) -> (Connection, Connection.Side)? {
        connections[machine.index][link]
    }

    func remember(_ connection: Connection, _ side: Connection.Side, as link: LinkID, _ machine: Machine) {
        connections[machine.index].insert(connection, side, as: link)
    }

    package func forget(_ link: LinkID, _ machine: Machine) {
        connections[machine.index].remove(link)
    }

    /// Tells a machine that bytes which it wrote have left.
    func outputLeft(_ link: LinkID, _ machine: Machine, byteCount: Int) {
        if let number = machine.planeNumber {
            planes[number].plane.links.outputLeft(link, byteCount: byteCount)
        } else {
            node.links.outputLeft(link, byteCount: byteCount)
        }
    }

    /// What the control plane has received and sent.
    var membershipTraffic: FloodChecker.Traffic {
        // Reached like this, nothing but the two counts is copied.
        FloodChecker.Traffic(
            receivedCount: node.membership.statistics.receivedMessageCount,
            sentCount: node.membership.statistics.sentMessageCount)
    }

    /// How many connections the machine with the most of them has.
    var greatestLinkCount: Int { planes.reduce(node.links.count) { max($0, $1.plane.links.count) } }

    /// How many operations are under way at the data plane with the most of them.
    var greatestOperationCount: Int { planes.reduce(0) { max($0, $1.plane.operationCount) } }

    /// Whether for so long the node has published no ownership and has not been handed any slots.
    package func hasRested(for time: Duration, at now: Instant) -> Bool {
        max(latestOwnershipAt, replica.slots.latestHandoffAt) + time <= now
    }

    /// The node has done something after which its view has this revision.
    func noteView(_ revision: UInt64) {
        guard revision != viewRevision else { return }
        (id, incarnation) = (node.id, node.incarnation)
        (viewHash, viewRevision) = (node.viewHash, revision)
    }

    /// The flusher of an outbox was woken.
    func wake(_ outbox: Outbox, at now: Instant) {
        guard !busyOutboxes.contains(where: { $0.outbox === outbox }) else { return }
        busyOutboxes.append(BusyOutbox(outbox: outbox, wasEmptyAt: now))
    }

    /// Looks which outboxes are empty.
    ///
    /// Forgets those that rest, which change only after their flushers are woken, and those that were dropped.
    package func lookAtOutboxes(at now: Instant) {
        let present = replica.ownership.outboxes
        busyOutboxes.removeAll { busy in
            busy.outbox.isAtRest || !present.contains { $0 === busy.outbox }
        }
        for index in busyOutboxes.indices where busyOutboxes[index].outbox.statistics.isEmpty {
            busyOutboxes[index].wasEmptyAt = now
        }
    }

    /// What waits for other members, added up.
    package var outboxStatistics: OutboxStatistics {
        var total = OutboxStatistics()
        for outbox in replica.ownership.outboxes.compactMap({ $0 }) {
            let one = outbox.statistics
            total.waitingKeyCount += one.waitingKeyCount
            total.carriedByteCount += one.carriedByteCount
            total.waitingSlotCount += one.waitingSlotCount
            total.batchesInFlight += one.batchesInFlight
            total.overflowCount += one.overflowCount
        }
        return total
    }
}
