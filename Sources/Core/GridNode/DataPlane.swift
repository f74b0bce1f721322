import GridCollections
package import GridDeterminism
import GridIdentity
package import GridLink
import GridPlacement
import GridReplication
import GridVersioning
import GridWire

/// What one I/O loop does with data: operations of users, requests of peers, and the outboxes assigned to it.
///
/// A node has one data plane per loop, numbered from 0; each has connections of its own to the peers, and all share
/// one ``Replica``. The outbox of a peer is flushed by the plane whose number is the outbox's number modulo the
/// number of planes. A plane performs no input or output and reads no clock:
///
///     let begun = plane.begin(request, at: now, into: &effects)
///     perform(effects)
///     wakeUp(at: plane.nextDeadline)
package struct DataPlane: ~Copyable, LinkOwner {
    package typealias Effects = DataPlaneEffects

    package let replica: Replica
    package let configuration: DataPlaneConfiguration
    var rpc: PeerRPC
    var reads: ReadCoordinator
    var boundedReads: BoundedReadCoordinator
    var writes: WriteCoordinator
    var fences: FlushCoordinator
    var barrier: DeliveryBarrier
    var traces = RequestTraces()
    var ownership = Ownership.none
    var deadlines = Timetable<Deadline>()
    var flushes: [OutboxFlush] = []
    /// The pace at which this plane sends slots and hints, and that at which it calls for slots.
    var handOverBytes: RateLimit
    var pulledBytes: RateLimit
    var surveys = GenerationalTable<Survey>()
    /// Names the next operation or survey of a user.
    var nextNumber: UInt64 = 0

    /// What the plane has to do later, beside what its components have.
    enum Deadline: Hashable, Sendable {
        /// To give up a batch, or a question about slots or keys.
        case request(PeerRequest.Key)
        case flush(outbox: UInt32)
        /// To close the connections to where a member was.
        case disconnect(NodeAddress)
    }

    package init(local: LinkIdentity, replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
        rpc = PeerRPC(local: local, clock: replica.clock, configuration: configuration)
        reads = ReadCoordinator(replica: replica, configuration: configuration)
        boundedReads = BoundedReadCoordinator(replica: replica, configuration: configuration)
        writes = WriteCoordinator(replica: replica, configuration: configuration)
        fences = FlushCoordinator(replica: replica, configuration: configuration)
        barrier = DeliveryBarrier(replica: replica, configuration: configuration)
        handOverBytes = RateLimit(countPerSecond: configuration.handOverBytesPerSecond)
        pulledBytes = handOverBytes
    }

    package var links: LinkTable {
        _read { yield rpc.links }
        _modify { yield &rpc.links }
    }

    /// What the plane has done so far.
    package var statistics: DataPlaneStatistics { rpc.statistics }

    /// When ``reachedDeadline(at:into:)`` is due, or `nil` when the plane waits for nothing.
    ///
    /// It is mutating for the same reason as that of ``Node``.
    package var nextDeadline: Instant? {
        mutating get {
            while case .request(let request) = deadlines.first, !rpc.isPending(request) {
                deadlines.removeFirst()
            }
            var next = min(deadlines.next, rpc.links.nextDeadline ?? .distantFuture)
            next = min(next, reads.nextDeadline)
            next = min(next, boundedReads.nextDeadline)
            next = min(next, writes.nextDeadline)
            next = min(next, fences.nextDeadline)
            next = min(next, barrier.nextDeadline)
            return next == .distantFuture ? nil : next
        }
    }

    /// How many operations of users and peers are under way.
    package var operationCount: Int { reads.count + boundedReads.count + writes.count + fences.count }

    /// Does what is due; early, late and repeated calls are harmless.
    package mutating func reachedDeadline(at now: Moment, into effects: inout DataPlaneEffects) {
        while let deadline = deadlines.takeDue(at: now.instant) {
            switch deadline {
            case .request(let request): expireRequest(request, at: now, into: &effects)
            case .flush(let number): flushIfDue(number, at: now, into: &effects)
            case .disconnect(let address):
                if !ownership.addresses.contains(address) { disconnect(address, at: now, into: &effects) }
            }
        }
        superviseLinks(at: now, into: &effects)
        writes.reachedDeadline(over: &rpc, at: now, into: &effects)
        resumeDegradedReads(at: now, into: &effects)
        reads.reachedDeadline(over: &rpc, at: now, into: &effects)
        boundedReads.reachedDeadline(over: &rpc, at: now, into: &effects)
        fences.reachedDeadline(over: &rpc, at: now, into: &effects)
        for survey in barrier.reachedDeadline(over: &rpc, at: now, into: &effects) {
            resumeSurvey(survey, at: now, into: &effects)
        }
        links.flush(into: &effects.links)
    }

    /// Another ownership was published.
    ///
    /// Connections to members that no longer take part are dropped, and what they were asked fails.
    package mutating func ownershipChanged(
        to ownership: Ownership, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        let departed = ownership.addressesGone(since: self.ownership)
        let formerIndexes = ownership.table.indexes(in: self.ownership.table)
        self.ownership = ownership
        reads.ownershipChanged(to: ownership)
        for address in departed {
            // The answers of a primary that has left may be on their way; without them nobody knows what it has decided.
            if rpc.awaitsOrder(at: address), !rpc.isSilent(address, at: now) {
                deadlines.add(.disconnect(address), at: now.instant + configuration.probeDelay)
            } else {
                disconnect(address, at: now, into: &effects)
            }
        }
        var dropped: [LinkID] = []
        if let index = ownership.localIndex {
            dropped += links.introduce(as: ownership.table.members[Int(index)].id, into: &effects.links)
        }
        for (index, former) in formerIndexes.enumerated() where former == nil {
            // A member that was started again may have the address of its former process.
            dropped += links.drop(
                ownership.addresses[index], except: ownership.table.members[index].id, into: &effects.links)
        }
        for link in dropped { failRequests(on: link, wereSent: true, at: now, into: &effects) }
        flushes.removeAll { flush in !ownership.outboxes.contains { $0 === flush.outbox } }
        links.flush(into: &effects.links)
    }

    package mutating func linkWasLost(_ lost: LostLink, at now: Moment, into effects: inout DataPlaneEffects)
    {
        failRequests(on: lost.link, wereSent: lost.wasEstablished, at: now, into: &effects)
    }

    private mutating func disconnect(
        _ address: NodeAddress, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        let wasConnected = links.isConnected(to: address)
        for link in links.drop(address, into: &effects.links) {
            failRequests(on: link, wereSent: wasConnected, at: now, into: &effects)
        }
    }

    /// Fails everything that was asked on a connection and is not answered.
    private mutating func failRequests(
        on link: LinkID, wereSent: Bool, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        for key in rpc.requests(on: link) {
            if let request = rpc.take(key) { fail(request, key, wasSent: wereSent, at: now, into: &effects) }
        }
        resumeDegradedReads(at: now, into: &effects)
    }
}

/// What a data plane has done since it was made.
package struct DataPlaneStatistics: Hashable, Sendable {
    package var sentMessageCount: UInt64 = 0
    package var receivedMessageCount: UInt64 = 0
    /// Messages of kinds that are not known here.
    package var skippedMessageCount: UInt64 = 0
    /// Operations that needed other nodes.
    package var remoteOperationCount: UInt64 = 0
    /// Operations that ended without a proper answer.
    package var failedOperationCount: UInt64 = 0
    /// Batches that were sent to owners.
    package var sentBatchCount: UInt64 = 0
    /// Batches that had to be sent again.
    package var retriedBatchCount: UInt64 = 0
    /// Batches of other members that were passed on to owners whom those did not reach.
    package var indirectBatchCount: UInt64 = 0
    /// Owners that were sent a newer version because a read found them behind.
    package var repairedCopyCount: UInt64 = 0
    /// How often another owner was asked whether its copy differs.
    package var checkCount: UInt64 = 0
    /// Slots in which such a check found a difference.
    package var differingSlotCount: UInt64 = 0

    package init() {}
}
