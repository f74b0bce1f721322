import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
private import Synchronization

/// Waits until the peers have acknowledged what this node's outboxes hold now: changed keys and invalidations.
///
/// It makes the outboxes send at once, regardless of the batch window. It waits for a busy peer, and for one that is reached
/// through another member, but not for a silent one.
struct OutboxDrain: ~Copyable {
    struct Backlog: Sendable {
        let outbox: Outbox
        let position: OutboxPosition
    }

    /// One wait; the caller keeps it, and passes it to ``OutboxDrain/advance(_:over:at:)`` until it is over.
    struct Wait: Sendable {
        let beganAt: Instant
        let ownership: Ownership
        /// How many *indirect* writes this node had made at the start: writes that their receivers may have to pass on.
        ///
        /// It is `nil` while any write may be one: across zones, during a handoff, and at a node that is leaving.
        let indirectWriteCount: UInt64?
        /// Marks the direct writes that were under way at the start; they must end first, because a failed one goes into an
        /// outbox.
        fileprivate let directWrites: UInt64
        /// What each outbox has yet to deliver; `nil` until the direct writes have ended.
        fileprivate var backlogs: [Backlog]?
    }

    private let replica: Replica
    private let probeDelay: Duration
    private let timeout: Duration
    /// The backlogs that have outlasted a wait.
    ///
    /// Their outboxes are skipped until they are acknowledged, so that a peer which answers probes but takes no batches, as
    /// with a wrong clock, delays only one wait.
    private var overdue: [Backlog] = []

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        probeDelay = configuration.probeDelay
        timeout = configuration.batchTimeout
    }

    func begin(at now: Instant) -> Wait {
        let ownership = replica.ownership
        let isCounting =
            !ownership.proximity.spansZones && !replica.isLeaving
            && !ownership.outboxes.contains { $0?.isHandingOff == true }
        return Wait(
            beganAt: now, ownership: ownership,
            indirectWriteCount: isCounting ? replica.indirectWriteCount.load(ordering: .acquiring) : nil,
            directWrites: replica.directWrites.moment)
    }

    /// Returns whether the wait is over.
    mutating func advance(_ wait: inout Wait, over rpc: inout PeerRPC, at now: Moment) -> Bool {
        let age = now.instant.elapsed(since: wait.beganAt)
        guard wait.backlogs != nil || replica.directWrites.haveEnded(since: wait.directWrites) else {
            return age >= timeout
        }
        let ownership = replica.ownership
        var remaining: [Backlog] = []
        for backlog in wait.backlogs ?? currentBacklogs(under: ownership, over: &rpc, at: now.instant) {
            let outbox = backlog.outbox
            guard ownership === wait.ownership || ownership.outbox(of: outbox.peer) === outbox,
                rpc.mayAnswer(outbox.address, at: now) || outbox.isReachedIndirectly,
                let admission = outbox.expedite(upTo: backlog.position, at: now.instant)
            else { continue }
            rpc.effects.wake(outbox, after: admission)
            if age >= probeDelay { rpc.probe(outbox.address, at: now) }
            remaining.append(backlog)
        }
        wait.backlogs = remaining
        guard age >= timeout else { return remaining.isEmpty }
        overdue += remaining.filter { !isOverdue($0.outbox) }
        return true
    }

    private mutating func currentBacklogs(
        under ownership: Ownership, over rpc: inout PeerRPC, at now: Instant
    )
        -> [Backlog]
    {
        replica.sendAllInvalidations(waking: &rpc.effects.wokenOutboxes)
        overdue.removeAll { backlog in
            ownership.outbox(of: backlog.outbox.peer) !== backlog.outbox
                || backlog.outbox.isAcknowledged(upTo: backlog.position, at: now)
        }
        var backlogs: [Backlog] = []
        for case let outbox? in ownership.outboxes where !isOverdue(outbox) {
            backlogs.append(Backlog(outbox: outbox, position: outbox.endPosition))
        }
        return backlogs
    }

    private func isOverdue(_ outbox: Outbox) -> Bool { overdue.contains { $0.outbox === outbox } }
}
