internal import GridCollections
internal import GridNode
internal import GridReplication
internal import GridVersioning

/// The changes of a key or of a prefix in the whole cluster; see <doc:WatchingChanges>.
///
/// It is for one consumer, and stops watching when it is released. Iteration ends when the task is cancelled.
///
/// A watcher buffers up to 4,096 changes, and all watchers of a member together up to 32 MiB. Beyond that a watcher catches up
/// from the owners' change logs, and gets a gap only if those have dropped a change that it needs.
public final class CacheChanges: AsyncSequence, Sendable {
    /// The token that resumes at the beginning of these changes.
    public let startToken: ChangeToken

    private let cache: GridCache
    private let watcher: ChangeHub.Key
    private let wantsValues: Bool
    /// Whether a task is in `next()`.
    private let isAwaited = Locked(false)

    /// Registers a watcher, and returns once the owners log its changes.
    init(of cache: GridCache, _ filter: ChangeFilter, after token: ChangeToken?) async throws(GridCacheError)
    {
        let feed = cache.changeFeed
        let watcher = try feed.add(filter, after: token?.position)
        do {
            startToken = ChangeToken(position: try await feed.begin(watcher, of: cache))
        } catch {
            feed.remove(watcher)
            throw error
        }
        self.cache = cache
        self.watcher = watcher
        wantsValues = filter.wantsValues
    }

    deinit { cache.changeFeed.remove(watcher) }

    /// Makes an iterator that continues where an earlier one has stopped.
    public func makeAsyncIterator() -> AsyncIterator { AsyncIterator(changes: self) }

    /// Takes the changes one by one.
    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate let changes: CacheChanges

        /// The next change, or `nil` when the task is cancelled.
        ///
        /// - Throws: ``GridCacheError`` when the member cannot ask the others; the next call goes on at the same position.
        ///   ``GridCacheError/concurrentIteration`` when another task is waiting for it.
        public mutating func next() async throws(GridCacheError) -> CacheChange? {
            guard !changes.isAwaited.withLock({ exchange(&$0, with: true) }) else {
                throw .concurrentIteration
            }
            defer { changes.isAwaited.withLock { $0 = false } }
            guard
                let record = try await changes.cache.changeFeed.next(for: changes.watcher, of: changes.cache)
            else { return nil }
            let form = changes.wantsValues ? record.form : nil
            return CacheChange(
                record, key: changes.cache.naming.key(named: record.key),
                value: form?.value(maximumByteCount: ChangeLog.maximumValueByteCount))
        }
    }
}

extension GridCache {
    /// Watches the keys that begin with `prefix`, from now on or after `token`.
    ///
    ///     for try await change in try await cache.changes(prefix: "config/") {
    ///         if change.kind == .gap { try await reloadAll() } else { try await reload(change.key) }
    ///     }
    ///
    /// A read after this call sees every change that is not reported. A change may be reported by a later one of its key, or by a gap.
    ///
    /// - Throws: ``GridCacheError/tooManyWatchers(maximum:)``, and other cases when the member cannot ask the others.
    public func changes(
        prefix: some CacheBytes, includingValues: Bool = false, after token: ChangeToken? = nil
    ) async throws(GridCacheError) -> CacheChanges {
        let filter = ChangeFilter(naming.name(of: prefix), isPrefix: true, wantsValues: includingValues)
        return try await CacheChanges(of: self, filter, after: token)
    }

    /// Watches one key, as ``changes(prefix:includingValues:after:)`` does.
    public func changes(
        key: some CacheBytes, includingValues: Bool = false, after token: ChangeToken? = nil
    ) async throws(GridCacheError) -> CacheChanges {
        if let problem = Replica.problem(withKey: naming.name(of: key)) { throw GridCacheError(problem) }
        let filter = ChangeFilter(naming.name(of: key), isPrefix: false, wantsValues: includingValues)
        return try await CacheChanges(of: self, filter, after: token)
    }
}
