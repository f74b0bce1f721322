import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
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
        node.replica.settings.observe(.flushTime) { [weak self] milliseconds in
            let time = WallTime(milliseconds: min(milliseconds, WallTime.maximum.milliseconds))
            self?.schedule(milliseconds == 0 ? nil : time, after: .zero)
        }
    }

    /// How many flushes clients have asked for.
    var count: Int { requests.load(ordering: .relaxed) }

    /// Removes all entries if this node is the only live member; a delayed flush is cancelled in any case.
    ///
    /// With several members, entries removed here would be restored from the other replicas by reads and repairs.
    func flush(on plane: PlaneDriver) -> AdministrativeAnswer {
        requests.add(1, ordering: .relaxed)
        if node.replica.settings[.flushTime]?.value ?? 0 != 0 { node.share([(.flushTime, 0)], on: plane) {} }
        guard node.overview.liveMemberCount <= 1 else { return .sharesEntries }
        node.replica.removeAll(at: node.replica.wall)
        return .done
    }

    /// Flushes the cluster after `delay`, in place of any earlier such request; completes when the other members know.
    func flush(after delay: Duration, on plane: PlaneDriver, _ completion: @escaping () -> Void) {
        requests.add(1, ordering: .relaxed)
        node.share([(.flushTime, (node.replica.wall + delay).milliseconds)], on: plane, completion)
    }

    private func schedule(_ time: WallTime?, after shortestDelay: Duration) {
        let next = time.map { time in
            let delay = min(max(time.elapsed(since: node.replica.wall), shortestDelay), .seconds(Int32.max))
            return Cancellation(
                cancel: node.planes[0].loop.schedule(after: delay) { [weak self] hasPassed in
                    if hasPassed { self?.flush(dueAt: time) }
                })
        }
        cancellation.withLock { exchange(&$0, with: next) }?.cancel()
    }

    /// Every sidecar flushes, unless it knows that another has done so; memcached's times have a resolution of a second.
    private func flush(dueAt time: WallTime) {
        let replica = node.replica
        guard replica.settings[.flushTime]?.value == time.milliseconds,
            replica.store.flushFences.stamps.contains(where: { $0.wall < time })
        else { return }
        guard time <= replica.wall else { return schedule(time, after: .milliseconds(1)) }
        node.planes[0].perform(.flush(nil)) { [weak self] result in
            if case .failure = result { self?.schedule(time, after: Self.retryDelay) }
        }
    }
}
