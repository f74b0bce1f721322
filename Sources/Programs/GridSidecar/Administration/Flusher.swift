import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridNode
import GridReplication
import GridRuntime
import GridStore
import GridVersioning
import Synchronization

/// Flushes the cache for clients, at once or later; from any thread.
///
/// The time of a delayed flush is a shared setting, so the flush outlives the node that was asked for it.
final class Flusher: Sendable {
    private let node: NodeDriver
    private let cancellation = Locked<Cancellation?>(nil)
    private let requests = Atomic(0)

    private struct Cancellation {
        let cancel: @Sendable () -> Void
    }

    /// How soon a flush that is due is tried again after it has failed.
    private static let retryDelay = Duration.milliseconds(100)

    init(of node: NodeDriver) {
        self.node = node
        node.replica.settings.observe(.flushTime) { [weak self] in
            self?.schedule(DelayedFlush(value: $0), after: .zero)
        }
    }

    /// How many flushes clients have asked for.
    var count: Int { requests.load(ordering: .relaxed) }

    /// Removes all entries if this node is the only live member.
    ///
    /// With several members, entries removed here would be restored from the other replicas by reads and repairs.
    func flush() -> AdministrativeAnswer {
        requests.add(1, ordering: .relaxed)
        guard node.overview.liveMemberCount <= 1 else { return .sharesEntries }
        node.replica.removeAll(at: node.replica.wall)
        return .done
    }

    /// Replaces any delayed flush, and completes when the other members know; without a delay, the flush is left to the caller.
    func flush(
        _ space: KeySpace, after delay: Duration, on plane: PlaneDriver,
        _ completion: @escaping (AdministrativeAnswer) -> Void
    ) {
        requests.add(1, ordering: .relaxed)
        let value = delay == .zero ? 0 : DelayedFlush(space, at: node.replica.wall + delay).value
        let isNew = value != node.replica.settings[.flushTime]?.value ?? 0
        node.share(isNew ? [(.flushTime, value)] : [], on: plane) {
            completion(delay == .zero ? .sharesEntries : .done)
        }
    }

    private func schedule(_ flush: DelayedFlush?, after shortestDelay: Duration) {
        let next = flush.map { flush in
            let delay = min(
                max(flush.time.elapsed(since: node.replica.wall), shortestDelay), .seconds(Int32.max))
            return Cancellation(
                cancel: node.planes[0].loop.schedule(after: delay) { [weak self] hasPassed in
                    if hasPassed { self?.perform(flush) }
                })
        }
        cancellation.withLock { exchange(&$0, with: next) }?.cancel()
    }

    /// Every sidecar flushes, unless it knows that another has done so; memcached's times have a resolution of a second.
    private func perform(_ flush: DelayedFlush) {
        let replica = node.replica
        guard replica.settings[.flushTime]?.value == flush.value,
            replica.store.flushFences.stamps[Int(flush.space.number)].wall < flush.time
        else { return }
        guard flush.time <= replica.wall else { return schedule(flush, after: .milliseconds(1)) }
        node.planes[0].perform(.flush(flush.space)) { [weak self] result in
            if case .failure = result { self?.schedule(flush, after: Self.retryDelay) }
        }
    }
}

private struct DelayedFlush {
    let space: KeySpace
    let time: WallTime

    init(_ space: KeySpace, at time: WallTime) { (self.space, self.time) = (space, time) }

    init?(value: UInt64) {
        guard value != 0, value >> 8 <= WallTime.maximum.milliseconds,
            let space = KeySpace(number: Int64(value & 0xFF))
        else { return nil }
        self.init(space, at: WallTime(milliseconds: value >> 8))
    }

    /// As a shared setting.
    var value: UInt64 { time.milliseconds << 8 | UInt64(space.number) }
}
