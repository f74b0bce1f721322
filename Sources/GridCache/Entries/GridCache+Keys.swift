internal import GridCollections
internal import GridReplication

// Queries about all keys. They ask one member after the other, so they take time in a large cluster.
extension GridCache {
    /// The keys of the whole cluster, or those that match `pattern`.
    ///
    ///     for try await key in cache.keys(matching: "session:*") {
    ///         try await cache.delete(key)
    ///     }
    ///
    /// In a pattern, `?` matches one byte, `*` any number of bytes, `[abc]` and `[a-z]` one byte of a
    /// set, and `[^a]` one byte outside it; a backslash escapes the next character.
    ///
    /// Every key that exists throughout the iteration is returned, even during writes and membership
    /// changes; some may be returned twice. A key that is written or deleted meanwhile may or may not
    /// appear. Keys are fetched on demand; a step throws ``GridCacheError`` when too few members answer,
    /// and the next step retries.
    public func keys(matching pattern: String? = nil) -> Keys {
        Keys(cache: self, pattern: pattern.map { Array($0.utf8) })
    }

    /// The approximate number of keys in the whole cluster.
    ///
    /// Keys that changed within the last moments may be counted more or less than once, and expired ones until their memory is
    /// reclaimed.
    ///
    /// - Throws: ``GridCacheError`` when a member does not answer.
    public func keyCount() async throws(GridCacheError) -> Int {
        try await sender.find(.count).keyCount
    }

    /// The keys of a cluster, in no order; see ``GridCache/GridCache/keys(matching:)``.
    public struct Keys: AsyncSequence, Sendable {
        let cache: GridCache
        let pattern: [UInt8]?

        /// Begins at the first key.
        public func makeAsyncIterator() -> AsyncIterator {
            AsyncIterator(cache: cache, pattern: pattern)
        }

        /// Goes through the keys once.
        public struct AsyncIterator: AsyncIteratorProtocol {
            /// How many keys one request examines.
            private static let pageKeyCount = 1_000

            private let cache: GridCache
            private let pattern: GlobPattern?
            private let key: @Sendable (_ name: [UInt8]) -> [UInt8]?
            /// The rest of the latest page, in reverse order.
            private var page: [[UInt8]] = []
            private var cursor: KeyCursor?
            private var isAtEnd = false

            init(cache: GridCache, pattern: [UInt8]?) {
                self.cache = cache
                (self.pattern, key) = cache.naming.listing(matching: pattern)
            }

            /// The next key, or `nil` after the last one.
            ///
            /// - Throws: ``GridCacheError``; the next call resumes at the same position.
            public mutating func next() async throws(GridCacheError) -> [UInt8]? {
                while page.isEmpty, !isAtEnd {
                    let findings = try await cache.sender.find(
                        .list(from: cursor, limit: Self.pageKeyCount, matching: pattern))
                    page = findings.keys.reversed().compactMap(key)
                    cursor = findings.next
                    isAtEnd = findings.next == nil
                }
                return page.popLast()
            }
        }
    }
}
