import GridCollections
import GridDeterminism
import GridReplication
import Synchronization

/// One other member as the source of near copies, while the slots stay where they are: whether its news demonstrably arrives.
///
/// This node asks the member to renew a lease, and the member's next message of news repeats the lease's end. If no message is missing
/// before it, every change from before the request has been told, and copies serve until that end. A missing message begins a new
/// generation, in which no earlier copy serves.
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

    /// When the lease ends by the wall clock; ask before ``generation(at:)``, which a gap changes first.
    @inline(__always)
    var wallEnd: WallTime {
        PlantedDefect.endlessCopyLease.isPlanted
            ? .maximum : WallTime(milliseconds: leaseEndByWall.load(ordering: .acquiring))
    }

    /// The generation of the copies that serve at `now` and until ``wallEnd``; `nil` while none does.
    @inline(__always)
    func generation(at now: Instant) -> UInt32? {
        if !isUsed.load(ordering: .relaxed) { isUsed.store(true, ordering: .relaxed) }
        // The end first: a gap is noted before the end that comes with it.
        let end = leaseEnd.load(ordering: .acquiring)
        guard now.nanoseconds < end || PlantedDefect.endlessCopyLease.isPlanted && end > 0 else { return nil }
        return generationNumber.load(ordering: .acquiring)
    }

    /// Takes a message whose news has been applied; returns whether one is missing since the last.
    ///
    /// Only a lease that was asked for here counts, and from when it was: the message may have waited out a suspend.
    func receive(_ message: InvalidationMessage, at now: Instant) -> Bool {
        guard let position = message.position else { return false }
        return state.withLock { state in
            guard !state.isClosed else { return false }
            let former = exchange(&state.position, with: position)
            if former.map(position.follows) != true, !PlantedDefect.ignoredNewsGap.isPlanted {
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

    /// No copy serves any more, because the slots are placed anew.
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

    /// The member is about to be asked for a lease until `end`.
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
