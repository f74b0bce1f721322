private import GridCollections
import GridDeterminism
import GridPlacement
import GridStore
import GridVersioning

/// Drops the tag fences of this node once no entry below them is left, and none can arrive; all threads share it.
///
/// A member that has a fence passes the entries below it on as tombstones. So each node decides for itself, a batch at a time:
///
/// 1. Every member has confirmed the fences (``FenceExchange``).
/// 2. The horizon of tombstones has passed that moment, so no member is missing, and what was sent before has arrived.
/// 3. A sweep has since gone through the store, and the near cache is checked.
///
/// Values outside the stores are covered by holds: those of running loads, and those in snapshots.
package final class FenceCollector: Sendable {
    /// Keeps the fences that have not yet reached every member when it is taken, and all later ones.
    package struct Hold: Sendable {
        fileprivate let batchNumber: UInt64
    }

    private struct Batch: Sendable {
        let position: UInt64
        /// The stamp that the horizon has to pass.
        let horizon: HybridTimestamp
        /// The revision that the sweep has to reach, once it is asked for.
        var revision: UInt64?
    }

    private struct State: Sendable {
        var deliveredPosition: UInt64 = 0
        var recordedPosition = UInt64.max
        var collectedPosition: UInt64 = 0
        var batch: Batch?
        var batchNumber: UInt64 = 0
        /// The holds from before the latest batch was chosen, which delay it, and those since.
        var holdCounts = (earlier: 0, later: 0)
        var forgetsAt = WallTime(milliseconds: 0)
    }

    /// Fewer fences are not worth a sweep.
    private static let leastBatchCount: UInt64 = 4_096
    /// The time for requests that carry a label, and were under way when the last member got the fence.
    private static let margin = Duration.seconds(5)
    /// While a missing member or a failing snapshot store prevents collection, this many fences of namespaces are kept in any case,
    /// and all of this age or less.
    private static let remembered = (namespaceCount: 1_000_000, age: Duration.seconds(600))

    private let state = Locked(State())

    package func hold() -> Hold {
        state.withLock { state in
            state.holdCounts.later += 1
            return Hold(batchNumber: state.batchNumber)
        }
    }

    package func release(_ hold: Hold) {
        state.withLock { state in
            if hold.batchNumber == state.batchNumber {
                state.holdCounts.later -= 1
            } else {
                state.holdCounts.earlier -= 1
            }
        }
    }

    /// Keeps the fences after `position` for the records beside the snapshots; each call replaces the one before.
    package func keepFences(after position: UInt64?) {
        state.withLock { state in
            state.recordedPosition = position ?? .max
            if let batch = state.batch, batch.position > state.recordedPosition { state.batch = nil }
        }
    }

    /// Notes up to which position all present members have the fences; it falls when one joins or returns.
    func noteDelivered(upTo position: UInt64) {
        state.withLock { state in
            state.deliveredPosition = position
            if let batch = state.batch, batch.position > position { state.batch = nil }
        }
    }

    /// Takes the next step; it belongs after a round of the sweep.
    func advance(at replica: Replica, wall: WallTime) {
        let entries = LabelledEntries(of: replica.store)
        // While changes are recorded, entries of a snapshot may still be restored; that lasts for a limited time.
        guard entries.fences.revision != 0, !replica.changedKeys.isRecording else { return }
        forgetIfOverdue(entries.fences, at: wall)
        guard let batch = state.withLock({ $0.batch }) else { return chooseBatch(at: replica, wall: wall) }
        guard let revision = batch.revision else {
            guard entries.isPastHorizon(batch.horizon, at: wall) else { return }
            let revision = entries.fences.askForSweep()
            return state.withLock { $0.batch?.revision = revision }
        }
        guard entries.hasSwept(since: revision) else { return }
        let isDue = state.withLock { state in
            guard state.holdCounts.earlier == 0, state.batch.take() != nil else { return false }
            state.collectedPosition = batch.position
            return true
        }
        guard isDue else { return }
        replica.nearCache.removeInvalidated()
        entries.waitForReaders()
        entries.fences.collect(upTo: batch.position)
    }

    private func chooseBatch(at replica: Replica, wall: WallTime) {
        // The others need a turn with each member to pass the same fences on, and would otherwise bring them back.
        let wait = Self.margin + FenceExchange.turn * replica.ownership.table.members.count
        let horizon = HybridTimestamp(wall: max(wall, replica.clock.latest.wall) + wait, counter: 0)
        state.withLock { state in
            let position = min(state.deliveredPosition, state.recordedPosition)
            guard position >= state.collectedPosition + Self.leastBatchCount else { return }
            state.batch = Batch(position: position, horizon: horizon)
            state.batchNumber += 1
            state.holdCounts = (state.holdCounts.earlier + state.holdCounts.later, 0)
        }
    }

    private func forgetIfOverdue(_ fences: TagFences, at wall: WallTime) {
        let isDue = state.withLock { state in
            guard state.forgetsAt <= wall else { return false }
            state.forgetsAt = wall + Self.remembered.age / 10
            return true
        }
        guard isDue else { return }
        fences.forgetNamespaces(
            keeping: Self.remembered.namespaceCount,
            before: HybridTimestamp(wall: wall - Self.remembered.age, counter: 0))
    }
}
