import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridNode
import GridReplication
import GridRuntime
import GridStore
import GridVersioning
import Synchronization

/// Sends invalidations to this node's `CLIENT TRACKING` clients when the keys that they cache change; thread-safe.
///
/// A client gets one invalidation when a key changes or expires, and tracks the key again when it rereads it. An invalidation
/// from another node may be lost, so keys that other nodes own are tracked only for a while.
///
/// A `BCAST` client is notified of the matching keys that this node owns, and of other keys that any client accesses through this node.
final class TrackedKeys: Sendable {
    private struct Clients {
        var trackers: [ObjectIdentifier: Tracker] = [:]
        /// The clients for which a key could not be tracked, and which get a full invalidation at the next sweep.
        var overtaxed: [ObjectIdentifier: Tracker] = [:]
        /// Whether a timer looks for expired keys.
        var isSwept = false
        /// The subscription to the replica's changes, which exists while any client tracks.
        var subscription: ChangeWatch.Subscription?
    }

    /// Longer keys are invalidated at once, so that the number of keys bounds the table's memory.
    private static let maximumKeyByteCount = 1_024
    /// How long a key that other nodes own is tracked before it is invalidated.
    private static let foreignLifetime = Duration.seconds(10)
    /// The interval of the sweep for expired keys, and thus the longest delay of their invalidations.
    private static let period = Duration.milliseconds(250)

    private let replica: Replica
    private let loop: EventLoop
    private let table = TrackingTable()
    private let echoes = Locked(WriteEchoes())
    private let clients = Locked(Clients())
    private let broadcasts = Locked<[(tracker: Tracker, prefixes: [[UInt8]])]>([])
    private let hasClients = Atomic(false)
    private let hasPrefixes = Atomic(false)

    /// Expired keys are looked for on `loop`.
    init(of replica: Replica, on loop: EventLoop) {
        self.replica = replica
        self.loop = loop
    }

    // MARK: Clients

    /// Whether any client tracks; if so, requests and their answers have to be noted.
    var isInUse: Bool { hasClients.load(ordering: .relaxed) }

    /// Registers a client for invalidations of the keys that it inserts, and of all keys that begin with one of `prefixes`.
    func admit(_ tracker: Tracker, prefixes: [[UInt8]]) {
        clients.withLock { clients in
            if clients.trackers.isEmpty { clients.subscription = watchChanges() }
            clients.trackers[ObjectIdentifier(tracker)] = tracker
            hasClients.store(true, ordering: .relaxed)
            if !clients.isSwept { clients.isSwept = beginSweeping() }
        }
        broadcast(prefixes, to: tracker)
    }

    /// Unregisters a client; the next sweep removes its keys.
    func remove(_ tracker: Tracker) {
        tracker.end()
        broadcast([], to: tracker)
        clients.withLock { clients in
            clients.trackers[ObjectIdentifier(tracker)] = nil
            guard clients.trackers.isEmpty else { return }
            hasClients.store(false, ordering: .relaxed)
            clients.subscription.take().map(replica.changeWatch.cancel)
        }
    }

    private func broadcast(_ prefixes: [[UInt8]], to tracker: Tracker) {
        broadcasts.withLock { broadcasts in
            broadcasts.removeAll { $0.tracker === tracker }
            if !prefixes.isEmpty { broadcasts.append((tracker, prefixes)) }
            hasPrefixes.store(!broadcasts.isEmpty, ordering: .relaxed)
        }
    }

    private func trackers(withPrefixOf key: [UInt8]) -> [Tracker] {
        broadcasts.withLock { $0.filter { $0.prefixes.contains { key.starts(with: $0) } }.map(\.tracker) }
    }

    var statistics: TrackingStatistics {
        var statistics = table.statistics
        statistics.clientCount = clients.withLock { $0.trackers.count }
        statistics.prefixCount = Set(broadcasts.withLock { $0.flatMap(\.prefixes) }).count
        return statistics
    }

    // MARK: Keys

    /// The limit on tracked keys; lowering it invalidates the excess keys.
    var maximumKeyCount: Int {
        get { table.maximumKeyCount }
        set {
            table.maximumKeyCount = newValue
            tell(table.removeEnded(at: replica.wall))
        }
    }

    /// Tracks a key for a client; returns `false` if the key is too long or the table is full.
    func insert(
        _ name: [UInt8], of tracker: Tracker, isOfPrefix: Bool = false, until expiry: WallTime? = nil,
        at now: WallTime
    ) -> Bool {
        guard KeySpace.key(named: name).count <= Self.maximumKeyByteCount else { return false }
        let (hash, slot) = (ChangeWatch.hash(of: name.span), KeySlot(of: name.span))
        let endsAt = replica.owns(slot) ? nil : now + Self.foreignLifetime
        let isTracked = table.insert(
            .init(tracker: tracker, name: name, endsAt: endsAt, isOfPrefix: isOfPrefix), for: hash)
        // Read the expiry after inserting, so that no change is missed, and outside the table's lock, which the store takes within its own.
        if let expiry = replica.store.metadata(forKey: name.span, in: slot)?.expiry ?? expiry {
            table.shorten(hash, until: expiry)
        }
        return isTracked
    }

    /// Tracks a key that other nodes own for the `BCAST` clients whose prefixes match it, until it changes or reaches `expiry`.
    func follow(_ name: [UInt8], until expiry: WallTime? = nil, at now: WallTime) {
        guard hasPrefixes.load(ordering: .relaxed), isForeign(name) else { return }
        for tracker in trackers(withPrefixOf: KeySpace.key(named: name))
        where !insert(name, of: tracker, isOfPrefix: true, at: now) {
            // The key cannot be tracked, and invalidating it now would precede the reply, so invalidate everything at the next sweep.
            clients.withLock { $0.overtaxed[ObjectIdentifier(tracker)] = tracker }
        }
        if let expiry { table.shorten(ChangeWatch.hash(of: name.span), until: expiry) }
    }

    private func isForeign(_ name: [UInt8]) -> Bool { !replica.owns(KeySlot(of: name.span)) }

    // MARK: Requests

    /// Whether a request for this key, of a client that tracks nothing itself, has to be noted.
    func concerns(_ name: Span<UInt8>) -> Bool {
        guard !table.contains(ChangeWatch.hash(of: name)) else { return true }
        guard hasPrefixes.load(ordering: .relaxed) else { return false }
        let name = [UInt8](copying: name)
        return isForeign(name) && !trackers(withPrefixOf: KeySpace.key(named: name)).isEmpty
    }

    /// Records that a client, tracking or not, is about to send this request.
    func note(_ request: CacheRequest, at now: WallTime) {
        guard isInUse else { return }
        for name in request.keys { follow(name, at: now) }
        for (update, _) in request.writes(answeredBy: nil) where isForeign(update.key) {
            echoes.withLock { $0.beginWrite(of: ChangeWatch.hash(of: update.key.span)) }
        }
    }

    /// Records the answer to a request: the expiry of a value that was read, and the versions that were written.
    func note(_ request: CacheRequest, _ answer: CacheAnswer) {
        guard isInUse else { return }
        if case .found(let entry) = answer, let expiry = entry.expiry {
            let name = request.key
            table.shorten(ChangeWatch.hash(of: name.span), until: expiry)
        }
        for (update, version) in request.writes(answeredBy: answer) where isForeign(update.key) {
            let hash = ChangeWatch.hash(of: update.key.span)
            if let change = echoes.withLock({ $0.endWrite(of: hash, as: version) }) { tell(change) }
        }
    }

    // MARK: Changes

    private func watchChanges() -> ChangeWatch.Subscription {
        replica.changeWatch.subscribe { [weak self] change in self?.hear(change) }
    }

    private func hear(_ change: ChangeWatch.Change) {
        switch change {
        case .key(let name, let version):
            tell(table.removeAll(for: ChangeWatch.hash(of: name.span)).filter { !$0.isOfPrefix }, of: version)
            guard hasPrefixes.load(ordering: .relaxed) else { return }
            let notice = Tracker.Notice(key: KeySpace.key(named: name), version: version)
            for tracker in trackers(withPrefixOf: notice.key) { tracker.tell(notice) }
        case .copiedKey(let hash, let version):
            let written = WriteEchoes.Change(hash: hash, version: version)
            if echoes.withLock({ $0.admits(written) }) { tell(written) }
        case .everything:
            table.removeAll()
            for tracker in clients.withLock({ $0.trackers }).values { tracker.tellOfEverything() }
        }
    }

    private func tell(_ change: WriteEchoes.Change) {
        let registrations = table.removeAll(for: change.hash)
        if let name = registrations.first?.name {
            AnnouncedChanges(at: replica).note(change.version, ofKey: name.span)
        }
        // It may be a late echo that ends the tracking of a later read, so `NOLOOP` must not hide it by its version.
        tell(registrations)
    }

    private func tell(_ registrations: [TrackingTable.Registration], of version: Version? = nil) {
        for registration in registrations {
            let key = KeySpace.key(named: registration.name)
            registration.tracker.tell(Tracker.Notice(key: key, version: version))
        }
    }

    /// Returns `false` when the loop has ended; then there are no clients either.
    private func beginSweeping() -> Bool {
        loop.submit { [self] in
            let timer = LoopTimer(on: loop)
            timer.onFire = { [self] in sweep(timer) }
            timer.arm(at: SystemClock().monotonic + Self.period)
        }
    }

    /// Invalidates expired keys, and stops the timer when no client tracks any more.
    private func sweep(_ timer: LoopTimer) {
        let isSwept = clients.withLock { clients in
            clients.isSwept = !clients.trackers.isEmpty
            return clients.isSwept
        }
        for tracker in clients.withLock({ exchange(&$0.overtaxed, with: [:]) }).values {
            tracker.tellOfEverything()
        }
        for change in echoes.withLock({ $0.age() }) { tell(change) }
        tell(table.removeEnded(at: replica.wall))
        guard !isSwept else { return timer.arm(at: SystemClock().monotonic + Self.period) }
        for change in echoes.withLock({ $0.age() }) { tell(change) }
        timer.onFire = nil
        timer.close()
    }
}
