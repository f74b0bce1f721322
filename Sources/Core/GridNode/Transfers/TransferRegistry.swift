private import GridCollections
import GridDeterminism
import GridIdentity
import GridVersioning
private import Synchronization

/// The large collections that this node is fetching in parts, so that only one of its data planes fetches each.
///
/// All threads share it.
final class TransferRegistry: Sendable {
    struct Order: Sendable {
        let key: [UInt8]
        let source: NodeID
        /// Evictions of entries stamped up to this do not keep the collection out.
        var excluded = HybridTimestamp.zero
        /// Whether requests wait for the collection.
        var isAwaited = false
        fileprivate(set) var isClaimed = false
    }

    /// How a transfer has ended, which the store does not show when it keeps a newer copy, or none.
    enum Outcome: Equatable {
        case merged
        case refused(at: WallTime)
    }

    private struct State {
        var orders: [Order] = []
        var outcomes: [(key: [UInt8], version: Version, outcome: Outcome)] = []
    }

    /// Further orders are dropped, because their senders repeat them.
    private static let maximumCounts = (background: 2, awaited: 32)
    /// A sender that asks after so many further transfers causes another one.
    private static let maximumOutcomeCount = 64

    private let state = Locked(State())
    private let hasUnclaimed = Atomic(false)
    private let count = Atomic(0)

    /// Asks for a transfer, unless one is under way for the key.
    func add(_ order: Order) {
        state.withLock { state in
            if let index = state.orders.firstIndex(where: { $0.key == order.key }) {
                state.orders[index].excluded = max(state.orders[index].excluded, order.excluded)
                if order.isAwaited { state.orders[index].isAwaited = true }
                return
            }
            let limit = order.isAwaited ? Self.maximumCounts.awaited : Self.maximumCounts.background
            guard state.orders.count < limit else { return }
            state.orders.append(order)
            count.store(state.orders.count, ordering: .relaxed)
            hasUnclaimed.store(true, ordering: .relaxed)
        }
    }

    /// Returns the orders that no plane has taken up; the caller has to ``remove(_:)`` each.
    @inline(__always)
    func claim() -> [Order]? {
        _slowPath(hasUnclaimed.load(ordering: .relaxed)) ? claimAll() : nil
    }

    private func claimAll() -> [Order] {
        state.withLock { state in
            hasUnclaimed.store(false, ordering: .relaxed)
            let unclaimed = state.orders.filter { !$0.isClaimed }
            for index in state.orders.indices { state.orders[index].isClaimed = true }
            return unclaimed
        }
    }

    subscript(key: [UInt8]) -> Order? { state.withLock { $0.orders.first { $0.key == key } } }

    /// Whether requests wait for the transfer of one of the keys.
    func isAwaited(anyOf keys: @autoclosure () -> [[UInt8]]) -> Bool {
        guard count.load(ordering: .relaxed) > 0 else { return false }
        let keys = keys()
        return state.withLock { $0.orders.contains { $0.isAwaited && keys.contains($0.key) } }
    }

    func remove(_ key: [UInt8]) {
        state.withLock { state in
            state.orders.removeAll { $0.key == key }
            count.store(state.orders.count, ordering: .relaxed)
        }
    }

    func note(_ outcome: Outcome, of version: Version, forKey key: [UInt8]) {
        state.withLock {
            $0.outcomes = $0.outcomes.suffix(Self.maximumOutcomeCount - 1) + [(key, version, outcome)]
        }
    }

    func outcome(of version: Version, forKey key: [UInt8]) -> Outcome? {
        state.withLock { $0.outcomes.last { $0.version == version && $0.key == key }?.outcome }
    }
}
