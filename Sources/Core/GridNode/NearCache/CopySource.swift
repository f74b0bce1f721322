import GridCollections
import GridDeterminism
import GridReplication
import Synchronization

/// The lease on all near copies from one other member, for one placement; it proves that the member's invalidations arrive.
///
/// This node asks the member to renew the lease, and the member's next invalidation message repeats the lease's end. If no
/// earlier message is missing, this node knows of every change from before its request, and serves the copies until that end. A
/// missing message begins a new generation, in which no earlier copy is served.
///
/// A lease ends when either clock says so: the wall clock can be set back, and the monotonic one stops with a suspended machine.
final class CopySource: Sendable {
    private struct State: Sendable {
        var position: InvalidationMessage.Position?
        var isClosed = false
        /// The ends that were asked for and have not been granted, the latest last.
        var requests: [Moment] = []
    }

    /// More than are sent in the lifetime of a lease.
    private static let maximumRequestCount = 16

    private let state = Locked(State())
    private let leaseEnd = Atomic<UInt64>(0)
    private let leaseEndByWall = Atomic<UInt64>(0)
    private let generationNumber = Atomic<UInt32>(0)
    private let isUsed = Atomic(false)
    private let isRenewed = Atomic(false)

    /// When the lease ends by the wall clock; read it before ``generation(at:)``, because a gap changes the generation first.
    @inline(__always)
    var wallEnd: WallTime {
        PlantedDefect.endlessCopyLease.isPlanted
            ? .maximum : WallTime(milliseconds: leaseEndByWall.load(ordering: .acquiring))
    }

    /// The generation of the copies that serve at `now` and until ``wallEnd``; `nil` while none does.
    @inline(__always)
    func generation(at now: Instant) -> UInt32? {
        if !isUsed.load(ordering: .relaxed) { isUsed.store(true, ordering: .relaxed) }
        // Read the end first: `receive` advances the generation before it stores the end from the same message.
        let end = leaseEnd.load(ordering: .acquiring)
        guard now.nanoseconds < end || PlantedDefect.endlessCopyLease.isPlanted && end > 0 else { return nil }
        return generationNumber.load(ordering: .acquiring)
    }

    /// Processes a message whose invalidations have been applied; returns whether a message is missing before it.
    ///
    /// The lease counts from the time of this node's request, not of the message, which may have waited through a suspend.
    func receive(_ message: InvalidationMessage, at now: Instant) -> Bool {
        let position = message.position
        return state.withLock { state in
            guard !state.isClosed else { return false }
            let former = exchange(&state.position, with: position)
            if former.map(position.follows) != true, !PlantedDefect.ignoredInvalidationGap.isPlanted {
                generationNumber.wrappingAdd(1, ordering: .releasing)
            }
            if let end = state.requests.first(where: { $0.instant == message.leaseEnd }) {
                leaseEndByWall.store(end.wall.milliseconds, ordering: .releasing)
                leaseEnd.store(end.instant.nanoseconds, ordering: .releasing)
                state.requests.removeAll { $0.instant <= max(end.instant, now) }
            }
            return former.map(position.follows) == false
        }
    }

    /// Ends the lease for good, because the placement has changed.
    func close() {
        state.withLock { state in
            state.isClosed = true
            leaseEnd.store(0, ordering: .releasing)
        }
    }

    var isClosed: Bool { state.withLock { $0.isClosed } }

    // MARK: Renewing

    /// Returns `true` to the one data plane that is to renew the lease.
    func claimRenewal() -> Bool {
        !isRenewed.load(ordering: .relaxed) && !isRenewed.exchange(true, ordering: .relaxed)
    }

    /// Records that this node is about to ask the member for a lease until `end`.
    func noteRequest(until end: Moment) {
        state.withLock { state in
            if state.requests.count == Self.maximumRequestCount { state.requests.removeFirst() }
            state.requests.append(end)
        }
    }

    func resignRenewal() { isRenewed.store(false, ordering: .relaxed) }

    /// Whether a read has wanted a copy since the last call.
    func takeUse() -> Bool { isUsed.exchange(false, ordering: .relaxed) }
}
