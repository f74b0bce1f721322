internal import GridCollections
internal import GridIdentity
internal import GridReplication

/// Translates between the keys of an app and the names under which the cluster keeps them; see ``KeySpace``.
struct KeyNaming: Sendable {
    /// Whether the app's keys are used as names unchanged; otherwise they are keys of database 0.
    let isVerbatim: Bool

    func name(of key: some CacheBytes) -> [UInt8] {
        isVerbatim ? key.copiedBytes : KeySpace.zero.name(of: key.copiedBytes)
    }

    /// Lends the name of `key`, which is copied only if it is escaped.
    @inline(__always)
    func withName<Result, Failure: Error>(
        of key: some CacheBytes, _ body: (Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        try key.withCacheBytes { (bytes) throws(Failure) in try withName(ofBytes: bytes, body) }
    }

    @inline(__always)
    func withName<Result, Failure: Error>(
        ofBytes key: Span<UInt8>, _ body: (Span<UInt8>) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        guard KeySpace.escapes(key) else { return try body(key) }
        return try name(of: [UInt8](copying: key)).withCacheBytes(body)
    }

    /// The key that is kept under `name`; a name of another database stays as it is.
    func key(named name: [UInt8]) -> [UInt8] { isVerbatim ? name : KeySpace.zero.key(named: name) ?? name }

    /// The pattern that members match names against, and a function that turns each name into a key or drops it.
    func listing(matching pattern: [UInt8]?) -> (
        namePattern: GlobPattern?, key: @Sendable (_ name: [UInt8]) -> [UInt8]?
    ) {
        guard !isVerbatim else { return (pattern.map { GlobPattern($0) }, { $0 }) }
        let keys = KeyPattern(pattern, in: .zero)
        return (keys.namePattern, { keys.key(named: $0) })
    }
}
