import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridNode
import GridReplication
import GridRuntime
import Synchronization

/// Flushes the cache for clients, at once or later; from any thread.
final class Flusher: Sendable {
    private let node: NodeDriver
    private let cancellation = Locked<Cancellation?>(nil)
    private let requests = Atomic(0)

    private struct Cancellation {
        let cancel: @Sendable () -> Void
    }

    init(of node: NodeDriver) { self.node = node }

    /// How many flushes clients have asked for.
    var count: Int { requests.load(ordering: .relaxed) }

    /// Removes all entries if this node is the only live member; a delayed flush is cancelled in any case.
    ///
    /// With several members, entries removed here would be restored from the other replicas by reads and repairs.
    func flush() -> AdministrativeAnswer {
        replacePending(by: nil)
        guard node.overview.liveMemberCount <= 1 else { return .sharesEntries }
        node.replica.removeAll(at: node.replica.wall)
        return .done
    }

    /// Flushes the cluster after `delay`, in place of any earlier such request to this node.
    func flush(after delay: Duration) {
        let plane = node.planes[0]
        let cancel = plane.loop.schedule(after: delay) { hasPassed in
            // No client waits for the outcome. Members that miss the flush learn of it by gossip.
            if hasPassed { plane.perform(.flush(nil)) { _ in } }
        }
        replacePending(by: Cancellation(cancel: cancel))
    }

    private func replacePending(by next: Cancellation?) {
        requests.add(1, ordering: .relaxed)
        cancellation.withLock { exchange(&$0, with: next) }?.cancel()
    }
}
