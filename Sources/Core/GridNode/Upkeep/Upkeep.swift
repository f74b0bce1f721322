private import GridCollections
package import GridIdentity
import GridLink
import GridReplication
private import Synchronization

/// The work of a node that grows with its data, and so runs neither on an I/O thread nor beside the probes.
///
/// The planes queue the work here. The driver does it on a thread of its own, a step at a time, between the steps of the sweep:
///
///     if replica.upkeep.takeWakeUp() { wakeThread() }          // after every event of a plane
///     while let step = replica.upkeep.step(at: replica) { … }  // on that thread, for as long as it allows itself
package final class Upkeep: Sendable {
    /// What a step has done.
    package enum Step: Sendable {
        /// The data plane that the result names has to be given it.
        case compared(ComparisonResult)
        /// Entries of these slots were removed, because others own them and have them.
        case cleaned(SlotSet)
    }

    private struct Comparison: Sendable {
        let plane: Int
        let work: @Sendable () -> ComparisonResult.Content
    }

    /// Each peer has one question open, so more wait only if peers repeat theirs after a timeout.
    private static let maximumQuestionCount = 1_024

    private let comparisons = Locked<[Comparison]>([])
    /// Locked during a step, so that none is under way after ``stopCleanup()``.
    private let cleanup = Locked(Cleanup(of: SlotSet()))
    private let isCleaningUp = Atomic(false)
    private let hasNewWork = Atomic(false)

    /// Whether work has been added since the last call.
    package func takeWakeUp() -> Bool {
        hasNewWork.load(ordering: .relaxed) && hasNewWork.exchange(false, ordering: .acquiring)
    }

    /// Does one comparison, for which a peer waits, or else a piece of the cleanup; returns `nil` when there is no work.
    package func step(at replica: Replica) -> Step? {
        if let next = comparisons.withLock({ $0.isEmpty ? nil : $0.removeFirst() }) {
            return .compared(ComparisonResult(plane: next.plane, content: next.work()))
        }
        guard isCleaning else { return nil }
        return cleanup.withLock { cleanup in
            defer { isCleaningUp.store(!cleanup.isOver, ordering: .releasing) }
            return .cleaned(cleanup.step(at: replica))
        }
    }

    // MARK: Comparisons

    /// Whether so many comparisons wait that further questions of peers are dropped.
    var isBehind: Bool { comparisons.withLock { $0.count >= Self.maximumQuestionCount } }

    /// Has a part of a comparison done, whose result goes to a data plane.
    func compare(for plane: Int, _ work: @escaping @Sendable () -> ComparisonResult.Content) {
        comparisons.withLock { $0.append(Comparison(plane: plane, work: work)) }
        hasNewWork.store(true, ordering: .releasing)
    }

    // MARK: The cleanup

    var isCleaning: Bool { isCleaningUp.load(ordering: .acquiring) }

    func beginCleanup(of slots: SlotSet) {
        cleanup.withLock { cleanup in
            cleanup = Cleanup(of: slots)
            isCleaningUp.store(!slots.isEmpty, ordering: .releasing)
        }
        if !slots.isEmpty { hasNewWork.store(true, ordering: .releasing) }
    }

    /// Nothing more is removed once this has returned.
    func stopCleanup() { if isCleaning { beginCleanup(of: SlotSet()) } }
}

/// What the ``Upkeep`` has found out for a data plane.
package struct ComparisonResult: Sendable {
    enum Content: Sendable {
        /// The answer to the question of a peer.
        case answer(kind: UInt8, payload: [UInt8], request: UInt64, link: LinkID)
        /// What follows from the answers of the owner behind an outbox.
        case outcomes([ReplicaComparison.Outcome], rest: ReplicaComparison, Outbox)
    }

    /// The number of the plane.
    package let plane: Int
    let content: Content
}
