private import GridCollections

/// The task-local context of a running loader, which the loader's own cache calls use to avoid deadlocks.
///
/// The loader holds one permit, except while such a call waits, because the load that it waits for may need that permit.
final class LoadScope: Sendable {
    private struct State {
        /// The keys that its calls wait for.
        var awaited: [ObjectIdentifier: [[UInt8]]] = [:]
        var holdsPermit = true
        var isOver = false
    }

    /// The scope of the loader that the current task belongs to.
    @TaskLocal static var current: LoadScope?

    let keys: [[UInt8]]

    private let entries: NamespaceEntries
    private let state = Locked(State())

    private var permits: LoadPermits { entries.state.permits }
    private var graph: LoadGraph { entries.cache.namespaceStates.graph }

    var awaitedKeys: [[UInt8]] { state.withLock { Array($0.awaited.values.joined()) } }

    /// Takes over the permit that the caller holds.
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

    /// Gives up the permit while a call of the loader waits for keys of `cache`; call ``resume(after:)`` unless this throws.
    func suspend(for wait: TimedWait, keys: [[UInt8]], of cache: GridCache) throws(GridCacheError) {
        // Keys of another `GridCache` instance may belong to another cluster, so they are left out of the graph.
        let keys = cache === entries.cache ? keys : []
        // Noted first, so that of two loads which close a cycle together at least one sees it.
        state.withLock { $0.awaited[ObjectIdentifier(wait)] = keys }
        if let key = graph.key(among: keys, leadingTo: self) {
            state.withLock { $0.awaited[ObjectIdentifier(wait)] = nil }
            throw .recursiveLoad(key: String(decoding: key, as: UTF8.self))
        }
        givePermitBack()
    }

    /// Ends the wait of one call; the last waiting call takes a permit again, unless it is interrupted.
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
