internal import GridCollections
internal import GridDeterminism
internal import GridDriver
internal import GridNode
internal import GridReplication
internal import GridStore
internal import GridVersioning

/// A namespace without its type: its keys, labels and expiries, and its values as bytes.
@usableFromInline
final class NamespaceEntries: Sendable {
    let cache: GridCache
    let state: NamespaceState
    let flights: Flights
    let options: NamespaceOptions
    let expiry: Expiry
    let tag: TagID

    /// A name up to this length is put together on the stack.
    private static var nameByteCount: Int { 256 }

    private let prefix: [UInt8]
    /// The beginning and the length of the prefix, which a local read copies without touching the array.
    private let head: SIMD32<UInt8>
    private let prefixByteCount: Int
    private let problems: [String]
    private let replica: Replica
    private let isLocalReadEnough: Bool
    private let localValues: LocalValues

    init(
        of cache: GridCache, name: String, expiring expiry: Expiry, _ options: NamespaceOptions,
        decoder: DecoderID
    ) {
        self.cache = cache
        self.options = options
        self.expiry = expiry
        state = cache.namespaceStates.acquire(name)
        flights = state.flights(of: UInt16(clamping: options.schemaVersion))
        tag = name.withCacheBytes { TagID(namespace: $0) }
        // The first colon ends the name, so that no two namespaces share a key.
        prefix =
            name.utf8.flatMap {
                $0 == UInt8(ascii: ":")
                    ? Array("%3A".utf8) : $0 == UInt8(ascii: "%") ? Array("%25".utf8) : [$0]
            } + ":".utf8
        head = SIMD32((prefix + repeatElement(0, count: 32)).prefix(32))
        prefixByteCount = prefix.count
        problems = options.problems(expiring: expiry)
        replica = cache.replica
        isLocalReadEnough = problems.isEmpty && cache.options.readLevel == .one
        let sliding: Duration =
            if options.slidesExpiry, case .after(let time) = expiry { time - time / 8 } else { .zero }
        localValues = LocalValues(
            of: cache, lead: max(options.refreshAhead, sliding, .zero), decoder: decoder,
            sharing: options.decodedValues)
    }

    deinit { cache.namespaceStates.release(state) }

    var writeConcern: WriteConcern { options.writeConcern ?? cache.options.writeConcern }

    var schemaVersion: UInt16 { UInt16(clamping: options.schemaVersion) }

    /// The limit of a request without a loader that begins now.
    var limit: CallLimit { CallLimit(deadline: problems.isEmpty ? cache.now + options.timeout : nil) }

    // MARK: Names and labels

    /// The key under which the cluster keeps a value.
    @usableFromInline
    func name(of key: Span<UInt8>) -> [UInt8] {
        var name = prefix
        name.append(copying: key)
        return name
    }

    /// The key within the namespace, as text.
    func key(named name: [UInt8]) -> String {
        String(decoding: name.dropFirst(prefixByteCount), as: UTF8.self)
    }

    func checkOptions() throws(GridCacheError) {
        guard problems.isEmpty else {
            throw .invalidOptions(problems.map { "namespace \(state.name): \($0)" })
        }
    }

    /// These tags, and that of the namespace.
    func tags(named names: [String]) throws(GridCacheError) -> [TagID] {
        try checkOptions()
        return [tag] + (try TagID.all(named: names))
    }

    // MARK: Reading

    /// The value, if this member holds one that is not due for a refresh or a new expiry.
    @usableFromInline
    func localValue(forKey key: Span<UInt8>) -> LocalValue {
        guard isLocalReadEnough else { return .nothing }
        guard
            _fastPath(
                prefixByteCount <= head.scalarCount && key.count <= Self.nameByteCount - head.scalarCount)
        else {
            let name = name(of: key)
            return localValues.value(named: name.span)
        }
        return unsafe withUnsafeTemporaryAllocation(byteCount: Self.nameByteCount, alignment: 16) { room in
            // The room is large enough for both, and both are copied before it is read.
            let start = unsafe room.baseAddress.unsafelyUnwrapped
            unsafe start.storeBytes(of: head, as: SIMD32<UInt8>.self)
            unsafe key.withUnsafeBytes { bytes in
                guard let source = bytes.baseAddress else { return }
                unsafe (start + prefixByteCount).copyMemory(from: source, byteCount: bytes.count)
            }
            let name = unsafe UnsafeBufferPointer(
                start: start.assumingMemoryBound(to: UInt8.self), count: prefixByteCount &+ key.count)
            return localValues.value(named: unsafe name.span)
        }
    }

    /// Decodes what was found under a name, unless that has been done; the value is kept for later hits.
    @usableFromInline
    func value<Value: Sendable>(of bytes: [UInt8], named name: [UInt8], decode: ([UInt8]) throws -> Value)
        rethrows -> Value
    {
        try localValues.value(of: bytes, named: name.span, decode: decode)
    }

    @usableFromInline
    func countHit() { state.countHit() }

    /// The live entry under a name, from whichever member has it; a sliding expiry is renewed.
    ///
    /// It is called after ``localValue(forKey:)``, so it does not check the near cache itself; the data plane does that.
    func entry(named name: [UInt8], atLeast version: Version?, within limit: CallLimit)
        async throws(GridCacheError)
        -> FoundEntry?
    {
        try checkOptions()
        let (level, wall) = (cache.options.readLevel, cache.wall)
        let known = level == .one && version == nil ? replica.localAnswer(forKey: name.span, at: wall) : nil
        var entry: FoundEntry?
        if case .found(let found) = known { entry = found }
        guard entry?.kind == nil else { throw .notAString }
        if known == nil {
            entry = try await cache.fetch(.read(key: name, level: level.core, floor: version), within: limit)
        }
        guard options.slidesExpiry, case .after(let time) = expiry, let end = entry?.expiry,
            time - end.elapsed(since: wall) >= time / 8
        else { return entry }
        let renewal = EntryUpdate(
            key: name, condition: .ifExpiry(.earlier), value: .keep, expiry: .at(wall + time))
        // The value does not wait long for its renewal, which goes on if it has been sent, and is otherwise left to a later read.
        let brief = CallLimit(
            deadline: min(cache.now + cache.sender.graceTime, limit.deadline ?? .distantFuture))
        if case .updated(let result) = try? await cache.sender.perform(
            .update(renewal, concern: .one), within: brief), result.isApplied
        {
            entry?.expiry = wall + time
        }
        return entry
    }

    /// The entry that this member's memory may answer with, also if it is stale or a cached absence.
    func localEntry(named name: [UInt8]) -> FoundEntry? {
        guard isLocalReadEnough else { return nil }
        return LoaderReads(of: replica).entry(
            forKey: name.span, at: Moment(instant: cache.now, wall: cache.wall))
    }

    /// An entry as the loaders of this schema version see it.
    func seen(_ entry: FoundEntry) -> FoundEntry { SchemaEntry.seen(entry, by: schemaVersion) }

    // MARK: Writing

    func decide(_ update: EntryUpdate) async throws(GridCacheError) -> UpdateResult {
        try await cache.decide(update, writeConcern, within: limit)
    }

    func write(_ update: EntryUpdate) async throws(GridCacheError) -> EntryVersion {
        try await cache.write(update, writeConcern, within: limit)
    }

    func revision(of name: [UInt8], tags: [TagID], expiring newExpiry: Expiry?) -> EntryRevision {
        EntryRevision(
            cache: cache, key: name, expiry: newExpiry, standardExpiry: expiry, tags: tags,
            staleWindow: options.staleWindow, concern: writeConcern, timeout: options.timeout)
    }
}
