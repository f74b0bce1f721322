import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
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
    private static let intervalDuringAbsence = Duration.seconds(1)

    private(set) var nextDeadline = Instant.distantFuture

    private let replica: Replica
    private var questions: WatermarkQuestions
    private var candidate: Candidate?
    /// A stamp that is at least as late as every removal record that waits to be dropped.
    private var wanted = HybridTimestamp.zero
    private var reached = HybridTimestamp.zero

    private var collections: CollectionEntries { CollectionEntries(of: replica.store) }

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        questions = WatermarkQuestions(for: .removalHorizon, timeout: configuration.batchTimeout)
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
        nextDeadline = now.instant + max(Self.shortestInterval, ownership.backgroundInterval)
        if questions.follow(ownership, over: &rpc) { candidate = nil }
        let delivered = Watermarks(replica: replica).deliveredStamp(of: ownership, at: stamp)
        let asOf = candidate?.asOf ?? stamp
        candidate = candidate ?? Candidate(delivered: delivered, asOf: stamp)
        questions.ask(upTo: asOf, over: &rpc, at: now)
    }

    /// A member has answered; `watermark` is `nil` when it cannot.
    mutating func receive(_ watermark: Watermark?, to request: PeerRequest.Key) {
        guard questions.receive(watermark, to: request) else { return }
        let watermarks = questions.watermarks
        guard let candidate, watermarks.missing(upTo: candidate.asOf).isEmpty else { return }
        self.candidate = nil
        guard candidate.delivered >= watermarks.placedAt, questions.isCurrent(at: replica) else { return }
        reached = max(reached, candidate.delivered)
        // Copies in other slots get no writes, so they may have diverged from what the owners have compared.
        collections.forgetRemovals(upTo: reached, in: watermarks.ownership.localSlots)
    }
}
