import GridCommands
import GridDeterminism
import GridIdentity
import GridNode
import GridRuntime
import GridStore
import Synchronization

/// Which clients of this node keep which keys in their own memory; from any thread.
///
/// They are told once when a key changes or expires, and track it again when they read it again. Of keys that other nodes own news
/// may be lost, so those are given up after a while.
final class TrackedKeys: Sendable {
    /// Takes the keys that a client must forget, on any thread; `nil` stands for all.
    typealias Receiver = @Sendable ([[UInt8]]?) -> Void

    private struct Registration {
        let client: Int64
        let key: [UInt8]
        /// When the client has to forget the key, even if nothing happens.
        var endsAt: WallTime?
    }

    private struct Clients {
        var receivers: [Int64: Receiver] = [:]
        /// Whether a timer looks for expired keys.
        var isSwept = false
    }

    private static let segmentCount = 16
    /// So many keys are tracked in each segment; clients forget further ones at once.
    private static let maximumCountPerSegment = 8_192
    /// For how long a client keeps a key that other nodes own.
    private static let foreignLifetime = Duration.seconds(10)
    /// How late a client hears that a key has expired.
    private static let period = Duration.milliseconds(250)

    private let replica: Replica
    private let loop: EventLoop
    private let clients = Mutex(Clients())
    private let segments = InlineArray<16, Mutex<[UInt64: [Registration]]>> { _ in Mutex([:]) }

    /// Expired keys are looked for on `loop`.
    init(of replica: Replica, on loop: EventLoop) {
        self.replica = replica
        self.loop = loop
    }

    /// Has `receiver` told when one of the keys changes; returns those that cannot be tracked.
    func insert(
        _ keys: [TrackedKey], of client: Int64, at now: WallTime, _ receiver: @escaping Receiver
    ) -> [[UInt8]] {
        clients.withLock { clients in
            if clients.receivers.isEmpty { watchChanges() }
            clients.receivers[client] = receiver
            if !clients.isSwept { clients.isSwept = beginSweeping() }
        }
        return keys.filter { !insert($0, of: client, at: now) }.map(\.key)
    }

    private func insert(_ tracked: TrackedKey, of client: Int64, at now: WallTime) -> Bool {
        let hash = ChangeWatch.hash(of: tracked.name.span)
        return segments[Int(hash % UInt64(Self.segmentCount))].withLock { segment in
            let known = segment[hash] ?? []
            guard !known.contains(where: { $0.client == client && $0.key == tracked.key }) else {
                return true
            }
            guard segment.count < Self.maximumCountPerSegment else { return false }
            // Looked up within the lock: a change that comes later waits for it, and then finds the registration.
            let slot = KeySlot(of: tracked.name.span)
            let expiry = replica.store.metadata(forKey: tracked.name.span, in: slot)?.expiry
            let endsAt = replica.owns(slot) ? expiry : now + Self.foreignLifetime
            segment[hash] = known + [Registration(client: client, key: tracked.key, endsAt: endsAt)]
            return true
        }
    }

    /// An owner elsewhere has told when the entry expires that is kept under `name`.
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
    var clientCount: Int { clients.withLock { $0.receivers.count } }

    /// How many keys they keep.
    var keyCount: Int {
        segments.indices.reduce(0) { sum, index in sum + segments[index].withLock { $0.count } }
    }

    /// The client is gone; what it kept is forgotten at the next opportunity.
    func removeClient(_ client: Int64) {
        clients.withLock { clients in
            guard clients.receivers.removeValue(forKey: client) != nil else { return }
            if clients.receivers.isEmpty { replica.changeWatch.end() }
        }
    }

    private func watchChanges() {
        replica.changeWatch.begin { [weak self] change in
            switch change {
            case .key(let hash): self?.changed(hash)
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
        for receiver in clients.withLock({ Array($0.receivers.values) }) { receiver(nil) }
    }

    /// Ends what has expired, and itself when nobody tracks anything any more.
    private func sweep(_ timer: LoopTimer) {
        let known = clients.withLock { clients in
            clients.isSwept = !clients.receivers.isEmpty
            return Set(clients.receivers.keys)
        }
        let now = SystemClock().wall
        for index in segments.indices {
            var ended: [Registration] = []
            segments[index].withLock { segment in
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
        guard known.isEmpty else { return timer.arm(at: SystemClock().monotonic + Self.period) }
        timer.onFire = nil
        timer.close()
    }

    private func tell(_ registrations: [Registration]) {
        for registration in registrations {
            clients.withLock { $0.receivers[registration.client] }?([registration.key])
        }
    }
}
