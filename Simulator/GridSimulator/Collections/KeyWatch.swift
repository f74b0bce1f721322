import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// What happens to the copies of the keys of a ``CollectionWorkload``: who owns them, who evicts them, and who ends with them.
final class KeyWatch {
    private static let interval = Duration.milliseconds(100)

    let workload: CollectionWorkload
    let keys: [(bytes: [UInt8], slot: KeySlot)]
    /// For each life and key, when the life was last seen not to own the key.
    private var strangerAt: [[Instant]] = []
    private var endedLifeCount = 0
    /// When a process was last seen to have ended other than by leaving a cluster without faults.
    private(set) var latestLossAt = Instant.zero

    init(_ workload: CollectionWorkload) {
        self.workload = workload
        keys = (0..<workload.totalKeyCount).map { key in
            let bytes = Array(workload.name(of: key).utf8)
            return (bytes, KeySlot(of: bytes.span))
        }
    }

    /// Looks at the cluster regularly, and lets `body` look too.
    func start(in world: World, looking body: @escaping (World) -> Void) {
        let lives = world.inspector.lives
        while strangerAt.count < lives.count { strangerAt.append(keys.map { _ in world.now }) }
        for (index, life) in lives.enumerated() where !life.isOver {
            for key in keys.indices where !life.replica.owns(keys[key].slot) {
                strangerAt[index][key] = world.now
            }
        }
        let endedCount = lives.count(where: \.isOver)
        if exchange(&endedLifeCount, with: endedCount) < endedCount, world.model.windows.hasHadFault {
            latestLossAt = world.now
        }
        body(world)
        world.schedule(at: world.now + Self.interval) { self.start(in: $0, looking: body) }
    }

    /// Whether a change must have outlived all crashes: none followed it, or its primary still runs and has owned the key since.
    func isDurable(_ version: Version, of key: Int, madeIn span: CallSpan, in world: World) -> Bool {
        latestLossAt < span.beganAt
            || zip(world.inspector.lives, strangerAt).contains { life, strangerAt in
                life.origin == version.origin && !life.isOver && strangerAt[key] < span.beganAt
            }
    }

    /// No later version of the key has been evicted anywhere; `nil` when none has.
    func evictedStamp(of key: Int, in world: World) -> HybridTimestamp? {
        let slot = keys[key].slot
        return world.inspector.lives.compactMap { life -> HybridTimestamp? in
            let logged = life.evictions[slot].clockOfLiveEntry
            guard logged != nil || life.hasLackedRoom else { return nil }
            let stamp = max(logged?.packed ?? 0, life.replica.store.evictedStamp(in: slot))
            return stamp == 0 ? nil : HybridTimestamp(packed: stamp)
        }.max()
    }

    /// The owners of a key, without those that hold nothing and have evicted in its slot.
    func owners(of key: Int, in world: World) -> [MemberLife] {
        let (bytes, slot) = keys[key]
        return world.cluster.core.filter { life in
            life.replica.owns(slot)
                && (life.replica.store.metadata(forKey: bytes.span, in: slot) != nil || !life.hasLackedRoom
                    || life.replica.store.evictedStamp(in: slot) == 0)
        }
    }

    /// Makes a request on the caller's thread if `isEmbedded` and the node can, otherwise through a data plane.
    func perform(
        _ request: CacheRequest, at life: MemberLife, plane: Int, isEmbedded: Bool, in world: World,
        _ completion: @escaping (CacheAnswer?, World) -> Void
    ) {
        guard isEmbedded, let answer = world.cluster.answerDirectly(request, by: life) else {
            return PlaneCalls.perform(request, at: life, plane: plane, in: world, completion)
        }
        completion(answer, world)
    }

    /// Adds a line to the account if the key is followed.
    func note(_ text: @autoclosure () -> String, about key: Int, in world: World) {
        guard world.followedKey == world.scenario.workload.firstCollectionKey + key else { return }
        world.cluster.note("\(workload.name(of: key)): \(text())", .key)
    }

    /// How a violation names a key.
    func title(of key: Int, in world: World) -> String {
        "\(workload.name(of: key)) (--key \(world.scenario.workload.firstCollectionKey + key))"
    }
}

extension Workload {
    /// The keys of a ``CollectionWorkload`` are followed under the numbers after those of all other clients.
    package var firstCollectionKey: Int { keyCount + (sequences?.keyCount ?? 0) + (loaders?.keyCount ?? 0) }
}
