private import GridCollections
internal import GridNode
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
    private let waits: KeyWaits

    init(beside waits: KeyWaits) { self.waits = waits }

    /// Ends what this process has loaded for a key without the cluster, because no answer may come to do so.
    func noteChange(of key: [UInt8]) {
        noteLocalChange(of: key)
        waits.noteChange(ofKey: key.span)
    }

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

    /// Records a change that this member has made by itself, of which its ``GridNode/KeyWaits`` know already.
    @inline(__always)
    func noteLocalChange(of key: @autoclosure () -> [UInt8]) {
        if count.load(ordering: .sequentiallyConsistent) > 0 { hit(key()) }
    }

    private func hit(_ key: [UInt8]) {
        for watch in watches.withLock({ $0[key] }) ?? [] {
            watch.isHit.store(true, ordering: .sequentiallyConsistent)
        }
    }
}
