/// The changes of a namespace, or of one of its keys, in the whole cluster; see <doc:WatchingChanges>.
///
/// Like ``CacheChanges``, it is for one consumer and stops watching when it is released.
///
/// A loader's leases and cached absences are not reported as `stored`. A value that does not decode is reported as `nil`, and
/// counted in ``NamespaceStatistics/decodeFailureCount``.
public struct NamespaceChanges<Value: Sendable>: AsyncSequence, Sendable {
    fileprivate let changes: CacheChanges
    fileprivate let namespace: CacheNamespace<Value>

    /// The token that resumes at the beginning of these changes.
    public var startToken: ChangeToken { changes.startToken }

    /// Makes an iterator that continues where an earlier one has stopped.
    public func makeAsyncIterator() -> AsyncIterator {
        AsyncIterator(
            changes: changes.makeAsyncIterator(), namespace: namespace,
            prefixByteCount: namespace.name(of: "").count)
    }

    /// Takes the changes one by one.
    public struct AsyncIterator: AsyncIteratorProtocol {
        fileprivate var changes: CacheChanges.AsyncIterator
        fileprivate let namespace: CacheNamespace<Value>
        fileprivate let prefixByteCount: Int

        /// The next change, or `nil` when the task is cancelled.
        ///
        /// - Throws: ``GridCacheError``, as the iterator of ``CacheChanges`` does.
        public mutating func next() async throws(GridCacheError) -> NamespaceChange<Value>? {
            guard let change = try await changes.next() else { return nil }
            // A value that does not decode is counted, and must not end the watch.
            let value = change.value.flatMap { try? namespace.decoded($0, named: change.key) }
            return NamespaceChange(
                kind: change.kind, key: Array(change.key.dropFirst(prefixByteCount)), version: change.version,
                value: value, token: change.token)
        }
    }
}

extension CacheNamespace {
    /// Watches all keys of the namespace, from now on or after `token`.
    ///
    ///     for try await change in try await users.changes(includingValues: true) {
    ///         if change.kind == .gap { try await reloadAll() } else { show(change.keyText, change.value) }
    ///     }
    ///
    /// Every change that begins after this call has returned is reported, or a later one of its key, or a gap.
    ///
    /// - Throws: ``GridCacheError/tooManyWatchers(maximum:)``, and other cases when the member cannot ask the others.
    public func changes(
        includingValues: Bool = false, after token: ChangeToken? = nil
    ) async throws(GridCacheError) -> NamespaceChanges<Value> {
        try entries.checkOptions()
        let changes = try await entries.cache.changes(
            prefix: name(of: ""), includingValues: includingValues, after: token)
        return NamespaceChanges(changes: changes, namespace: self)
    }

    /// Watches one key, as ``changes(includingValues:after:)`` does.
    public func changes(
        key: some CacheKey, includingValues: Bool = false, after token: ChangeToken? = nil
    ) async throws(GridCacheError) -> NamespaceChanges<Value> {
        try entries.checkOptions()
        let changes = try await entries.cache.changes(
            key: name(of: key), includingValues: includingValues, after: token)
        return NamespaceChanges(changes: changes, namespace: self)
    }
}
