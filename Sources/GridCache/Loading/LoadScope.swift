private import GridCollections

/// A running loader, as the calls see it that it makes itself.
///
/// It holds one permit, except while such a call waits: the load that it waits for may need that permit.
final class LoadScope: Sendable {
    private struct State {
        /// The keys that its calls wait for.
        var awaited: [ObjectIdentifier: [[UInt8]]] = [:]
        var holdsPermit = true
        var isOver = false
    }

    /// That of the loader which the task belongs to.
    @TaskLocal static var current: LoadScope?

    let keys: [[UInt8]]

    private let entries: NamespaceEntries
    private let state = Locked(State())

    private var permits: LoadPermits { entries.state.permits }
    private var graph: LoadGraph { entries.cache.namespaceStates.graph }

    var awaitedKeys: [[UInt8]] { state.withLock { Array($0.awaited.values.joined()) } }

    /// Takes over a permit.
    init(of entries: NamespaceEntries, keys: [[UInt8]]) {
        self.entries = entries
        self.keys = keys
        graph.add(self)
    }

    /// The loader has returned or was given up.
    func end() {
        graph.remove(self)
        state.withLock { $0.isOver = true }
        givePermitBack()
    }

    /// A call of the loader begins to wait for keys of `cache`; ``resume(after:)`` follows, unless this throws.
    func suspend(for wait: TimedWait, keys: [[UInt8]], of cache: GridCache) throws(GridCacheError) {
        // The keys of another member may be those of another cluster.
        let keys = cache === entries.cache ? keys : []
        // Noted first, so that of two loads which close a cycle together at least one sees it.
        state.withLock { $0.awaited[ObjectIdentifier(wait)] = keys }
        if let key = graph.key(among: keys, leadingTo: self) {
            state.withLock { $0.awaited[ObjectIdentifier(wait)] = nil }
            throw .recursiveLoad(key: String(decoding: key, as: UTF8.self))
        }
        givePermitBack()
    }

    /// That call has ended; the last one waits for a permit, unless it is interrupted.
    func resume(after wait: TimedWait) async {
        state.withLock { $0.awaited[ObjectIdentifier(wait)] = nil }
        func isNeeded(in state: State) -> Bool {
            state.awaited.isEmpty && !state.holdsPermit && !state.isOver
        }
        permits.enqueue(wait, isUrgent: true)
        defer { permits.withdraw(wait) }
        while state.withLock({ isNeeded(in: $0) }) {
            guard permits.take(limit: entries.options.maximumConcurrentLoadCount, for: wait) else {
                if Task.isCancelled || wait.interruption != nil { return }
                await wait.alarm.wait()
                continue
            }
            let isKept = state.withLock { state in
                guard isNeeded(in: state) else { return false }
                state.holdsPermit = true
                return true
            }
            if !isKept { permits.giveBack() }
        }
    }

    private func givePermitBack() {
        if state.withLock({ exchange(&$0.holdsPermit, with: false) }) { permits.giveBack() }
    }
}
