private import GridCollections
private import Synchronization

/// Tells a load under a lease whether this process has tried to change its key, in case the cluster cannot tell it.
///
/// ``GridNode/KeyWaits`` would also report the changes of the lease itself.
final class ChangeAttempts: Sendable {
    /// The attempts on one key since it was made; pass it to ``ChangeAttempts/remove(_:)``.
    final class Watch: Sendable {
        fileprivate let key: [UInt8]
        fileprivate let isHit = Atomic(false)

        fileprivate init(key: [UInt8]) { self.key = key }

        var hasAttempt: Bool { isHit.load(ordering: .sequentiallyConsistent) }
    }

    private let watches = Locked<[[UInt8]: [Watch]]>([:])
    private let count = Atomic(0)

    func add(for key: [UInt8]) -> Watch {
        let watch = Watch(key: key)
        count.add(1, ordering: .sequentiallyConsistent)
        watches.withLock { $0[key, default: []].append(watch) }
        return watch
    }

    func remove(_ watch: Watch) {
        watches.withLock { watches in
            let others = watches[watch.key]?.filter { $0 !== watch } ?? []
            watches[watch.key] = others.isEmpty ? nil : others
        }
        count.subtract(1, ordering: .relaxed)
    }

    @inline(__always)
    func note(on key: @autoclosure () -> [UInt8]) {
        if count.load(ordering: .sequentiallyConsistent) > 0 { hit(key()) }
    }

    private func hit(_ key: [UInt8]) {
        for watch in watches.withLock({ $0[key] }) ?? [] {
            watch.isHit.store(true, ordering: .sequentiallyConsistent)
        }
    }
}
