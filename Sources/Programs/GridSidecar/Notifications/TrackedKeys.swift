import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridNode
import GridReplication
import GridRuntime
import GridStore
import Synchronization

/// Which clients of this node keep which keys in their own memory; from any thread.
///
/// They are told once when a key changes or expires, and track it again when they read it again. Of keys that other nodes own news
/// may be lost, so those are given up after a while.
///
/// Who tracks prefixes is told of every change of keys that this node owns, and tracks what any client asks of others through it.
final class TrackedKeys: Sendable {
    private struct Registration {
        let client: Int64
        let key: [UInt8]
        /// When the client has to forget the key, even if nothing happens.
        var endsAt: WallTime?
    }

    private struct Clients {
        var ids: Set<Int64> = []
        /// Those who have to forget everything at the next sweep.
        var overtaxed: Set<Int64> = []
        /// Whether a timer looks for expired keys.
        var isSwept = false
        /// There is one while there are clients.
        var subscription: ChangeWatch.Subscription?
    }

    private static let segmentCount = 16
    /// So many keys are tracked in each segment; clients forget further ones at once.
    private static let maximumCountPerSegment = 8_192
    /// Clients forget longer keys at once, too, so that the number of keys bounds their memory.
    private static let maximumKeyByteCount = 1_024
    /// For how long a client keeps a key that other nodes own.
    private static let foreignLifetime = Duration.seconds(10)
    /// How late a client hears that a key has expired.
    private static let period = Duration.milliseconds(250)

    private let replica: Replica
    private let loop: EventLoop
    private let directory: TrackerDirectory
    private let prefixes = Locked<[Int64: [[UInt8]]]>([:])
    private let isBroadcasting = Atomic(false)
    private let clients = Locked(Clients())
    private let segments = InlineArray<16, Locked<[UInt64: [Registration]]>> { _ in Locked([:]) }

    /// Expired keys are looked for on `loop`.
    init(of replica: Replica, on loop: EventLoop, telling directory: TrackerDirectory) {
        self.directory = directory
        self.replica = replica
        self.loop = loop
    }

    /// Has a client told when one of the keys changes; returns those that cannot be tracked.
    func insert(_ keys: [TrackedKey], of client: Int64, at now: WallTime) -> [[UInt8]] {
        admit(client)
        return keys.filter { !insert($0, of: client, at: now) }.map(\.key)
    }

    /// Has a client told of changes of all keys that begin with one of the prefixes, in place of those before.
    func broadcast(_ latest: [[UInt8]], to client: Int64) {
        if !latest.isEmpty { admit(client) }
        prefixes.withLock { prefixes in
            prefixes[client] = latest.isEmpty ? nil : latest
            isBroadcasting.store(!prefixes.isEmpty, ordering: .relaxed)
        }
    }

    /// Whether anybody tracks prefixes.
    var hasPrefixes: Bool { isBroadcasting.load(ordering: .relaxed) }

    /// Tells those who track a prefix of a key that it has changed.
    private func broadcastChange(of name: Span<UInt8>) {
        guard hasPrefixes else { return }
        let key = KeySpace.key(named: [UInt8](copying: name))
        for client in clients(withPrefixOf: key) { directory[client]?(Invalidation(of: [key])) }
    }

    /// Somebody is about to read or write keys: if others own them, those who track their prefixes track them from now on.
    func note(_ request: CacheRequest, at now: WallTime) {
        guard hasPrefixes else { return }
        for name in request.keys where !replica.owns(KeySlot(of: name.span)) {
            let tracked = TrackedKey(name: name)
            for client in clients(withPrefixOf: tracked.key) where !insert(tracked, of: client, at: now) {
                // There is no room to remember it, and to be told now would be before the reply.
                clients.withLock { _ = $0.overtaxed.insert(client) }
            }
        }
    }

    private func clients(withPrefixOf key: [UInt8]) -> [Int64] {
        prefixes.withLock {
            $0.compactMap { client, prefixes in prefixes.contains { key.starts(with: $0) } ? client : nil }
        }
    }

    private func admit(_ client: Int64) {
        clients.withLock { clients in
            if clients.ids.isEmpty { clients.subscription = watchChanges() }
            clients.ids.insert(client)
            if !clients.isSwept { clients.isSwept = beginSweeping() }
        }
    }

    private func insert(_ tracked: TrackedKey, of client: Int64, at now: WallTime) -> Bool {
        let (name, key) = (tracked.name, tracked.key)
        guard key.count <= Self.maximumKeyByteCount else { return false }
        let (hash, slot) = (ChangeWatch.hash(of: name.span), KeySlot(of: name.span))
        let endsAt = replica.owns(slot) ? nil : now + Self.foreignLifetime
        let isTaken = segments[Int(hash % UInt64(Self.segmentCount))].withLock { segment in
            let known = segment[hash] ?? []
            guard !known.contains(where: { $0.client == client && $0.key == key }) else { return true }
            guard segment.count < Self.maximumCountPerSegment else { return false }
            segment[hash] = known + [Registration(client: client, key: key, endsAt: endsAt)]
            return true
        }
        // Looked up afterwards: a change in between finds the registration, and the store calls here within its locks.
        if let expiry = replica.store.metadata(forKey: name.span, in: slot)?.expiry {
            shorten(name, until: expiry)
        }
        return isTaken
    }

    /// It has become known when the entry expires that is kept under `name`.
    func shorten(_ name: [UInt8], until expiry: WallTime) {
        let hash = ChangeWatch.hash(of: name.span)
        segments[Int(hash % UInt64(Self.segmentCount))].withLock { segment in
            guard let registrations = segment[hash] else { return }
            segment[hash] = registrations.map { registration in
                var registration = registration
                registration.endsAt = min(registration.endsAt ?? expiry, expiry)
                return registration
            }
        }
    }

    /// How many clients keep keys.
    var clientCount: Int { clients.withLock { $0.ids.count } }

    /// How many keys they keep.
    var keyCount: Int {
        segments.indices.reduce(0) { sum, index in sum + segments[index].withLock { $0.count } }
    }

    /// The client is gone; what it kept is forgotten at the next opportunity.
    func removeClient(_ client: Int64) {
        if hasPrefixes { broadcast([], to: client) }
        clients.withLock { clients in
            guard clients.ids.remove(client) != nil else { return }
            if clients.ids.isEmpty { clients.subscription.take().map(replica.changeWatch.cancel) }
        }
    }

    private func watchChanges() -> ChangeWatch.Subscription {
        replica.changeWatch.subscribe { [weak self] change in
            switch change {
            case .key(let name):
                self?.changed(ChangeWatch.hash(of: name.span))
                self?.broadcastChange(of: name.span)
            case .copiedKey(let hash): self?.changed(hash)
            case .everything: self?.forgetEverything()
            }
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

    private func changed(_ hash: UInt64) {
        let registrations = segments[Int(hash % UInt64(Self.segmentCount))].withLock {
            $0.removeValue(forKey: hash)
        }
        if let registrations { tell(registrations) }
    }

    private func forgetEverything() {
        for index in segments.indices { segments[index].withLock { $0.removeAll() } }
        for client in clients.withLock({ $0.ids }) { directory[client]?(Invalidation(of: nil)) }
    }

    /// Ends what has expired, and itself when nobody tracks anything any more.
    private func sweep(_ timer: LoopTimer) {
        let isSwept = clients.withLock { clients in
            clients.isSwept = !clients.ids.isEmpty
            return clients.isSwept
        }
        for client in clients.withLock({ exchange(&$0.overtaxed, with: []) }) {
            directory[client]?(Invalidation(of: nil))
        }
        let now = replica.wall
        for index in segments.indices {
            var ended: [Registration] = []
            segments[index].withLock { segment in
                // Asked within the lock: whoever has a registration here was admitted before.
                let known = clients.withLock { $0.ids }
                for (hash, registrations) in segment {
                    let kept = registrations.filter { registration in
                        known.contains(registration.client) && registration.endsAt.map { now < $0 } ?? true
                    }
                    guard kept.count < registrations.count else { continue }
                    ended += registrations.filter { $0.endsAt.map { $0 <= now } ?? false }
                    segment[hash] = kept.isEmpty ? nil : kept
                }
            }
            tell(ended)
        }
        guard !isSwept else { return timer.arm(at: SystemClock().monotonic + Self.period) }
        timer.onFire = nil
        timer.close()
    }

    private func tell(_ registrations: [Registration]) {
        for registration in registrations {
            directory[registration.client]?(Invalidation(of: [registration.key]))
        }
    }
}
