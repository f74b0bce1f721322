internal import GridCollections
internal import GridDeterminism
package import GridDriver
internal import GridIdentity
internal import GridLink
package import GridNode
internal import GridReplication
internal import GridRuntime
internal import GridStore
internal import GridVersioning

/// A member of a cache cluster, inside your own process.
///
///     let cache = try GridCache()
///     try await cache.waitUntilReady()
///     try await cache.set("greeting", to: "hello", expiring: .after(.seconds(60)))
///     let greeting = try await cache.get("greeting", as: String.self)
///
/// The processes that name one another as seeds form the cluster; each key lives on ``Options/replicaCount`` of
/// them. Every member can read and write every key. What this member owns or has in its near cache is read on the caller's
/// thread, without suspending; anything else is fetched from an owner. A change goes to the first owner of its key, the primary.
///
/// While members reach each other, the changes of a key take effect in the order in which they were acknowledged, and a member
/// reads its own writes. Under faults the write with the latest stamp wins. See <doc:ConsistencyModel>.
///
/// All operations may be called from any task or thread. In a cancelled task they return at once; see
/// ``GridCacheError/cancelled(mayBeApplied:)``.
public final class GridCache: Sendable {
    /// What runs the node.
    package let host: any NodeHost
    /// The state that the node's threads share; stored here, so that a local read need not go through the host.
    package let replica: Replica
    let eventFeed = MemberEventFeed()
    let namespaceStates = NamespaceRegistry()
    let changeFeed: ChangeFeed
    let subscriptions = ChannelSubscriptions()
    let lockQueues = LockQueues()
    let leftovers = Leftovers()
    let sender: RequestSender
    let changeAttempts: ChangeAttempts
    let outages: Outages
    let loadEvents: LoadEvents
    let ending = MemberEnding()
    private let hook = Locked<(any LoadHook)?>(nil)
    package let options: Options
    let naming: KeyNaming
    let clock: MemberClock
    /// The executors that renew locks and loader leases; separate, so that storing many results delays no lock renewal.
    let lockExecutor: (any TaskExecutor)?
    let loadExecutor: (any TaskExecutor)?

    /// Starts a member: claims its port, starts its threads and begins to look for the cluster.
    ///
    /// - Throws: ``GridCacheError/invalidOptions(_:)`` or ``GridCacheError/cannotListen(_:)``; nothing runs then.
    public convenience init(options: Options = Options()) throws(GridCacheError) {
        try self.init(options: options, observer: { _ in })
    }

    /// Starts a member that passes its events to `observer`, on one of the member's threads.
    package convenience init(
        options: Options, log: NodeEventLog? = nil, observer: @escaping @Sendable (NodeEvent) -> Void
    ) throws(GridCacheError) {
        self.init(host: try NodeDriver.running(options, observer: observer), options: options, log: log)
    }

    /// Wraps a node that is running already.
    package init(host: any NodeHost, options: Options, log: NodeEventLog? = nil) {
        sender = RequestSender(on: host, options: options)
        changeAttempts = ChangeAttempts(beside: host.replica.waits)
        loadEvents = LoadEvents(log: log)
        outages = Outages(of: host.replica, events: loadEvents)
        self.host = host
        self.options = options
        naming = KeyNaming(isVerbatim: options.keysSpanDatabases)
        replica = host.replica
        clock = host.clock
        lockExecutor = host.makeDedicatedExecutor(named: "grid-locks")
        loadExecutor = host.makeDedicatedExecutor(named: "grid-loads")
        changeFeed = ChangeFeed(of: host.replica)
        host.observeMembers { [eventFeed] in eventFeed.publish($0) }
        host.observeChannels(subscriptions.observer)
    }

    deinit {
        eventFeed.finish()
        subscriptions.finish()
        host.cacheWasReleased()
    }

    /// The member's name.
    public var memberName: String { host.identity.node.name }

    /// Where peers reach the member, as `host:port`, with the port that the system picked if it was asked to.
    public var address: String { host.identity.address.description }

    /// Wraps the calls of loaders in all namespaces from now on.
    public var loadHook: (any LoadHook)? {
        get { hook.withLock { $0 } }
        set { hook.withLock { $0 = newValue } }
    }

    // MARK: Reading

    /// The value of `key`, or `nil` when there is none.
    ///
    /// As many owners must answer as `level` says, or ``Options/readLevel`` if it is not given. With `version`, which
    /// ``set(_:to:expiring:concern:)`` or ``delete(_:concern:)->_`` returned at any member, further owners are asked until
    /// one has seen that write: so you read your own writes, whichever member you ask. An older value is never returned.
    ///
    /// - Returns: a copy of the value.
    /// - Throws: ``GridCacheError`` when the owners cannot be asked, or have only what is older than `version`; that is never reported as `nil`.
    @inlinable
    public func get(
        _ key: some CacheBytes, level: ReadLevel? = nil, atLeast version: EntryVersion? = nil
    ) async throws(GridCacheError) -> [UInt8]? {
        if version == nil, isOneEnough(at: level) {
            var value: [UInt8]?
            // The value is borrowed until the array has copied it.
            if visitLocalValue(of: key, { value = unsafe $0.withUnsafeBufferPointer { unsafe [UInt8]($0) } })
            {
                return value
            }
        }
        return try await fetchValue(of: key, level, atLeast: version)
    }

    /// The value of `key`, or `nil` when there is none, proven to be no older than `maximumStaleness`.
    ///
    /// No write is missing that was acknowledged longer ago than that, give or take as much as clocks differ. An owner that
    /// cannot prove it is not asked for its value; when none can, the read fails, and the caller may go elsewhere. Zero asks
    /// for everything that was acknowledged before the call.
    ///
    /// A dead member blocks every proof, because it may still accept writes behind a partition; see
    /// <doc:ConsistencyModel>.
    ///
    /// - Returns: a copy of the value.
    /// - Throws: ``GridCacheError/stalenessUnproven(holdingBack:)``, which names the members that stand in the way, and other
    ///   cases of ``GridCacheError``.
    public func get(
        _ key: some CacheBytes, maximumStaleness: Duration
    ) async throws(GridCacheError) -> [UInt8]? {
        var (value, isCollection) = ([UInt8]?.none, false)
        let wall = wall
        let visit: Replica.LocalVisit = naming.withName(of: key) { bytes in
            let stamp = replica.latestStamp(before: maximumStaleness, at: wall)
            guard replica.isComplete(KeySlot(of: bytes), upTo: stamp) else { return .elsewhere }
            return replica.visitLocalEntry(forKey: bytes, replica.fingerprint(of: bytes), at: wall) {
                found, outline in
                (value, isCollection) = ([UInt8](copying: found), outline.kind != nil)
            }
        }
        guard !isCollection else { throw .notAString }
        guard visit == .elsewhere else { return value }
        let request = CacheRequest.boundedRead(key: naming.name(of: key), maximumStaleness: maximumStaleness)
        return try await fetch(request)?.value
    }

    /// The text under `key`, or `nil` when there is no value.
    ///
    /// - Returns: the value as UTF-8 text.
    /// - Throws: ``GridCacheError/notText(byteCount:)`` when the value is not UTF-8, and what
    ///   ``get(_:level:atLeast:)`` throws.
    public func get(
        _ key: some CacheBytes, as type: String.Type, level: ReadLevel? = nil,
        atLeast version: EntryVersion? = nil
    ) async throws(GridCacheError) -> String? {
        guard let bytes = try await get(key, level: level, atLeast: version) else { return nil }
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw .notText(byteCount: bytes.count)
        }
        return text
    }

    /// The value of `key` as `Data` or any other collection of bytes, or `nil` when there is none.
    ///
    ///     let photo = try await cache.get("photo:7", as: Data.self)
    ///
    /// - Returns: a copy of the value; from this member's own memory it is copied once.
    /// - Throws: ``GridCacheError``, as ``get(_:level:atLeast:)`` does.
    @inlinable
    public func get<Bytes: RangeReplaceableCollection<UInt8>>(
        _ key: some CacheBytes, as type: Bytes.Type, level: ReadLevel? = nil,
        atLeast version: EntryVersion? = nil
    ) async throws(GridCacheError) -> Bytes? {
        if version == nil, isOneEnough(at: level) {
            var value: Bytes?
            // The value is borrowed until the collection has copied it.
            if visitLocalValue(of: key, { value = unsafe $0.withUnsafeBufferPointer { unsafe Bytes($0) } }) {
                return value
            }
        }
        return try await fetchValue(of: key, level, atLeast: version).map { Bytes($0) }
    }

    /// Calls `body` with the value of `key`; returns `nil` when there is none.
    ///
    /// When this member owns the key, the value is borrowed from the store and not copied. It takes no lock, but until `body` returns
    /// no memory of that part of the store is used again, and a write that needs some waits. So `body` should take microseconds,
    /// and it must not call the cache; for longer work get a copy.
    @inlinable
    public func withValue<Result>(
        forKey key: some CacheBytes, level: ReadLevel? = nil, _ body: (Span<UInt8>) throws -> Result
    ) async throws -> Result? {
        if isOneEnough(at: level) {
            switch try withLocalValue(forKey: key, body) {
            case .hit(let result): return result
            case .missing: return nil
            case .elsewhere: break
            }
        }
        guard let value = try await fetchValue(of: key, level) else { return nil }
        return try body(value.span)
    }

    // MARK: Writing

    /// Stores `value` under `key`, replacing what was there.
    ///
    /// The entry is served until `expiry`. The write is acknowledged when as many copies are held as `concern` says,
    /// or ``Options/writeConcern`` if it is not given.
    ///
    /// - Returns: the version of the write, for reads that have to see it.
    /// - Throws: ``GridCacheError``. After ``GridCacheError/timedOut(answered:required:silentMembers:)`` the write
    ///   may have been applied.
    @discardableResult
    public func set(
        _ key: some CacheBytes, to value: some CacheBytes, expiring expiry: Expiry = .standard,
        concern: WriteConcern? = nil
    ) async throws(GridCacheError) -> EntryVersion {
        let expiry = expiryChange(expiry, of: key)
        if let version = try storeLocally(value, forKey: key, expiry, concern ?? options.writeConcern) {
            return version
        }
        return try await write(
            EntryUpdate(key: naming.name(of: key), value: .store(value.copiedBytes), expiry: expiry), concern)
    }

    /// Deletes `key`, whether or not it has a value.
    ///
    /// It is acknowledged when as many owners know as `concern` says, or ``Options/writeConcern`` if it is not given.
    ///
    /// - Returns: the version of the deletion, for reads that have to see it.
    /// - Throws: ``GridCacheError``, as ``set(_:to:expiring:concern:)`` does.
    @discardableResult
    public func delete(
        _ key: some CacheBytes, concern: WriteConcern? = nil
    ) async throws(GridCacheError) -> EntryVersion {
        try await write(EntryUpdate(key: naming.name(of: key), value: .delete), concern)
    }

    // MARK: Private

    /// The member's monotonic time.
    var now: Instant { sender.now }

    /// The member's wall clock time.
    var wall: WallTime { clock.simulatedNow?.wall ?? replica.wall }

    /// The near copy of a key that this member does not own.
    private func localNearCopy(ofKey key: some CacheBytes) -> [UInt8]? {
        guard replica.nearCache.isEnabled else { return nil }
        return naming.withName(of: key) { replica.nearCopy(ofKey: $0, by: clock)?.value }
    }

    /// Reads a value that the local store could not answer, from the near cache or from the owners.
    @usableFromInline
    func fetchValue(
        of key: some CacheBytes, _ level: ReadLevel?, atLeast version: EntryVersion? = nil
    ) async throws(GridCacheError) -> [UInt8]? {
        let level = level ?? options.readLevel
        if level == .one, version == nil, let copy = localNearCopy(ofKey: key) { return copy }
        return try await fetch(.read(key: naming.name(of: key), level: level.core, floor: version?.core))?
            .value
    }

    func fetch(_ request: CacheRequest, within limit: CallLimit = CallLimit()) async throws(GridCacheError)
        -> FoundEntry?
    {
        switch try await sender.perform(request, within: limit) {
        case .found(let entry) where entry.kind != nil: throw .notAString
        case .found(let entry): return entry
        case .missing: return nil
        case .failed(let failure): throw GridCacheError(failure)
        case .updated, .decided: preconditionFailure("a read was answered like an update")
        }
    }

    /// Stores a value on this thread without an extra copy; returns `nil`, having done nothing, if other members are needed.
    @_specialize(where Key == String, Value == [UInt8])
    @_specialize(where Key == String, Value == String)
    @_specialize(where Key == [UInt8], Value == [UInt8])
    private func storeLocally<Key: CacheBytes, Value: CacheBytes>(
        _ value: Value, forKey key: Key, _ expiry: EntryUpdate.ExpiryChange, _ concern: WriteConcern
    ) throws(GridCacheError) -> EntryVersion? {
        guard !concern.core.demandsOwners, !Task.isCancelled else { return nil }
        let time: WallTime? = if case .at(let time) = expiry { time } else { nil }
        do throws(OperationFailure) {
            let version = try naming.withName(of: key) { (key) throws(OperationFailure) in
                try value.withCacheBytes { (value) throws(OperationFailure) in
                    try host.storeLocally(value, forKey: key, expiry: time, concern.core)
                }
            }
            changeAttempts.noteLocalChange(of: naming.name(of: key))
            return version.map(EntryVersion.init)
        } catch {
            throw GridCacheError(error)
        }
    }

    /// Makes a change that has no condition.
    func write(
        _ update: EntryUpdate, _ concern: WriteConcern?, within limit: CallLimit = CallLimit()
    ) async throws(GridCacheError) -> EntryVersion {
        guard let version = try await decide(update, concern, within: limit).version else {
            preconditionFailure("a blind write was not made")
        }
        return EntryVersion(version)
    }
}
