import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire
private import Synchronization

/// Finds out up to which stamp this node's collections may forget their removals.
///
/// A collection that has dropped its removal records treats every element without a record as removed at that stamp. It would
/// thus lose earlier additions that are yet to come from a diverged copy. So first this node's writes up to the stamp must reach
/// their owners, which merge them into whatever they hold. Then every member must confirm with its ``GridReplication/Watermark``
/// that what it had for this node by then has arrived. A missing member confirms nothing.
///
/// One data plane does it, and only while removals wait.
struct RemovalHorizon: ~Copyable {
    /// The writes up to `delivered` had reached their owners at `asOf`.
    private struct Candidate: Sendable {
        let delivered: HybridTimestamp
        let asOf: HybridTimestamp
    }

    private static let shortestInterval = Duration.milliseconds(40)
    /// The interval grows with the cluster, so that a node sends at most about 100 questions per second.
    private static let intervalPerMember = Duration.milliseconds(10)
    private static let intervalDuringAbsence = Duration.seconds(1)

    private(set) var nextDeadline = Instant.distantFuture

    private let replica: Replica
    private let timeout: Duration
    private var watermarks = GatheredWatermarks(.none)
    private var requests: [(member: UInt16, key: PeerRequest.Key)] = []
    private var candidate: Candidate?
    /// A stamp that is at least as late as every removal record that waits to be dropped.
    private var wanted = HybridTimestamp.zero
    private var reached = HybridTimestamp.zero

    private var collections: CollectionEntries { CollectionEntries(of: replica.store) }

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        timeout = configuration.batchTimeout
    }

    /// Takes up the work if there are new removals, and no other plane has done so.
    @inline(__always)
    mutating func claim(at now: Moment) {
        if _slowPath(replica.collections.isUsed) { claimIfWanted(at: now) }
    }

    @inline(never)
    private mutating func claimIfWanted(at now: Moment) {
        let gate = replica.collections
        guard !gate.isHorizonClaimed.load(ordering: .relaxed), collections.hasNewRemovals,
            !gate.isHorizonClaimed.exchange(true, ordering: .acquiring)
        else { return }
        nextDeadline = now.instant + Self.shortestInterval
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        guard nextDeadline <= now.instant else { return }
        let hasNewRemovals = collections.takeNewRemovals()
        let (ownership, stamp) = (replica.ownership, replica.clock.stamp(at: now.wall))
        if hasNewRemovals { wanted = stamp }
        guard reached < wanted, !ownership.others.isEmpty else {
            nextDeadline = .distantFuture
            replica.collections.isHorizonClaimed.store(false, ordering: .releasing)
            return
        }
        guard replica.completeness.absentees.isEmpty else {
            return nextDeadline = now.instant + Self.intervalDuringAbsence
        }
        nextDeadline =
            now.instant + max(Self.shortestInterval, Self.intervalPerMember * ownership.table.members.count)
        if watermarks.ownership !== ownership { restart(under: ownership, over: &rpc) }
        let delivered = Watermarks(replica: replica).deliveredStamp(of: ownership, at: stamp)
        let asOf = candidate?.asOf ?? stamp
        candidate = candidate ?? Candidate(delivered: delivered, asOf: stamp)
        ask(watermarks.missing(upTo: asOf), over: &rpc, at: now)
    }

    /// A member has answered; `watermark` is `nil` when it cannot.
    mutating func receive(_ watermark: Watermark?, to request: PeerRequest.Key) {
        guard let index = requests.firstIndex(where: { $0.key == request }) else { return }
        let member = requests.remove(at: index).member
        guard let watermark else { return }
        watermarks.receive(watermark, from: member)
        guard let candidate, watermarks.missing(upTo: candidate.asOf).isEmpty else { return }
        self.candidate = nil
        guard candidate.delivered >= watermarks.placedAt, watermarks.ownership === replica.ownership,
            !replica.isPlacementDue, replica.completeness.absentees.isEmpty
        else { return }
        reached = max(reached, candidate.delivered)
        // Copies in other slots get no writes, so they may have diverged from what the owners have compared.
        collections.forgetRemovals(upTo: reached, in: watermarks.ownership.localSlots)
    }

    private mutating func restart(under ownership: Ownership, over rpc: inout PeerRPC) {
        for request in exchange(&requests, with: []) { rpc.take(request.key) }
        // What a member wrote while it was away is in no outbox.
        let wasAnyLost = ownership.outboxes.contains { $0.map { $0.lostAt != .zero } ?? false }
        (watermarks, candidate) = (GatheredWatermarks(ownership, needsComparison: wasAnyLost), nil)
    }

    private mutating func ask(_ members: [UInt16], over rpc: inout PeerRPC, at now: Moment) {
        let (placedAt, needsComparison) = (watermarks.placedAt, watermarks.needsComparison)
        for member in members where !requests.contains(where: { $0.member == member }) {
            let request = rpc.ask(
                watermarks.ownership.addresses[Int(member)], kind: DataKind.watermark,
                purpose: .removalHorizon,
                at: now
            ) {
                $0.write(placedAt.packed)
                $0.write(UInt8(needsComparison ? 1 : 0))
            }
            guard let request else { continue }
            requests.append((member, request))
            rpc.set(.request(request), at: now.instant + timeout)
        }
    }
}
