import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

@testable import GridNode

func bytes(_ text: String) -> [UInt8] { [UInt8](text.utf8) }

/// `place`: the number of the address, if it is not that of the name.
func identity(_ number: Int, epoch: UInt64 = 1, at place: Int? = nil, capabilities: Capabilities = .current)
    -> LinkIdentity
{
    guard let cluster = ClusterName("grid"),
        let address = NodeAddress(host: "10.0.0.1", port: UInt16(7_000 + (place ?? number)))
    else { fatalError("name and address are valid") }
    return LinkIdentity(
        cluster: cluster, node: NodeID(name: "node-\(number)", epoch: epoch), address: address,
        settings: SharedSettings(PlacementConfiguration(), storeConfiguration), capabilities: capabilities)
}

private let storeConfiguration = StoreConfiguration(
    shardCount: 1, memoryLimitInBytes: 16 << 20, compressionThresholdInBytes: nil, hashSeed: 7)

func makeReplica(_ number: Int, epoch: UInt64 = 1, nearCacheCapacity: Int = 0, readsFromPrimary: Bool = false)
    -> Replica
{
    var nearCache = NearCacheSettings()
    nearCache.capacity = nearCacheCapacity
    return Replica(
        node: identity(number, epoch: epoch).node, store: ShardedStore(storeConfiguration),
        clock: HybridLogicalClock(maximumOffset: .milliseconds(500)),
        nearCache: nearCache, readsFromPrimary: readsFromPrimary)
}

/// The ownership that `local` sees in a cluster of `count` members with two copies of each key.
func makeOwnership(
    local: Int, count: Int, replicaCount: Int = 2, limits: Outbox.Limits = Outbox.Limits(),
    replacing former: Ownership = .none, at stamp: HybridTimestamp = .zero,
    zones: [String] = []
) -> Ownership {
    let members = (0..<count).map { RingMember(id: identity($0).node, zone: zones.isEmpty ? "" : zones[$0]) }
    let table = PlacementTable(
        members: members,
        configuration: PlacementConfiguration(virtualNodeCount: 64, replicaCount: replicaCount))
    let outboxes = (0..<count).map { number in
        number == local
            ? nil
            : former.outbox(of: identity(number).node)
                ?? Outbox(
                    peer: identity(number).node, address: identity(number).address, number: UInt32(number),
                    limits: limits)
    }
    return Ownership(
        table: table, localIndex: UInt16(local), addresses: (0..<count).map { identity($0).address },
        outboxes: outboxes, former: former.table, placedAt: stamp)
}

/// Some members, each with one data plane, that agree on who owns what.
final class PlaneCluster {
    let wire: VirtualWire<DataPlane>
    let replicas: [Replica]
    /// Whether request batches stay open until ``sendRequestBatches(at:)``.
    var holdsBatches = false
    /// Whether comparisons wait until ``runUpkeep(at:)``.
    var holdsUpkeep = false
    private(set) var answers: [Int: [OperationID: CacheAnswer]] = [:]
    /// What each member was asked for clients that trace their requests.
    private(set) var traced: [Int: [TracedRequest]] = [:]
    /// With whom each member wants to compare views.
    private(set) var dissenters: [Int: [NodeAddress]] = [:]
    private(set) var completedQueries:
        [Int: [ClusterQueryID: Result<ClusterQueryResults, OperationFailure>]] = [:]

    init(
        _ count: Int = 3, replicaCount: Int = 2, isSynced: Bool = true,
        limits: Outbox.Limits = Outbox.Limits(), nearCacheCapacity: Int = 0, readsFromPrimary: Bool = false,
        previousRelease: Set<Int> = [], zones: [String] = [],
        _ change: (inout DataPlaneConfiguration) -> Void = { _ in }
    ) {
        var configuration = DataPlaneConfiguration()
        change(&configuration)
        let replicas = (0..<count).map {
            makeReplica($0, nearCacheCapacity: nearCacheCapacity, readsFromPrimary: readsFromPrimary)
        }
        self.replicas = replicas
        wire = VirtualWire(
            (0..<count).map { number in
                let local = identity(
                    number, capabilities: previousRelease.contains(number) ? .required : .current)
                return Station(
                    DataPlane(local: local, replica: replicas[number], configuration: configuration),
                    identity: local)
            })
        for number in 0..<count {
            wire.stations[number].onEffects = { [unowned self] in perform($0, of: number) }
            let ownership = makeOwnership(
                local: number, count: count, replicaCount: replicaCount, limits: limits,
                zones: zones)
            replicas[number].publish(ownership)
            if isSynced { settle(number) }
            wire.run(number) { $0.ownershipChanged(to: ownership, at: $1, into: &$2) }
        }
    }

    func settle(_ number: Int) {
        replicas[number].slots.settle(.all)
        let ownership = replicas[number].ownership
        replicas[number].primaryState.confirm(
            SlotSet(ownership.primarySlots), by: ownership, delivered: .zero)
    }

    /// Lets one member place the slots on the first `count` members.
    func place(_ number: Int, on count: Int, replicaCount: Int = 2) {
        let ownership = makeOwnership(
            local: number, count: count, replicaCount: replicaCount, replacing: replicas[number].ownership,
            at: replicas[number].clock.stamp(at: wire.moment(of: number).wall))
        replicas[number].publish(ownership)
        wire.run(number) { $0.ownershipChanged(to: ownership, at: $1, into: &$2) }
    }

    private func perform(_ effects: DataPlaneEffects, of number: Int) {
        for completed in effects.completed {
            answers[number, default: [:]][completed.operation] = completed.answer.withoutStamp
        }
        for completed in effects.completedQueries {
            completedQueries[number, default: [:]][completed.clusterQuery] = completed.result
        }
        if let dissenter = effects.dissenter { dissenters[number, default: []].append(dissenter) }
        if !effects.traced.isEmpty { traced[number, default: []] += effects.traced }
        if effects.hasOpenRequestBatches, !holdsBatches { sendRequestBatches(at: number) }
        for waiter in effects.wokenWaiters { wire.run(number) { $0.resume(waiter, at: $1, into: &$2) } }
        for outbox in effects.wokenOutboxes {
            wire.run(number) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        }
        if !holdsUpkeep { runUpkeep(at: number) }
    }

    func runUpkeep(at number: Int) {
        while case .compared(let result) = replicas[number].upkeep.step(at: replicas[number]) {
            wire.run(number) { $0.resume(with: result, at: $1, into: &$2) }
        }
    }

    func sendRequestBatches(at number: Int) { wire.run(number) { $0.sendRequestBatches(at: $1, into: &$2) } }

    /// A key whose owners are exactly these members, in this order of preference.
    func key(ownedBy owners: [UInt16], _ prefix: String = "key") -> [UInt8] {
        for number in 0..<10_000 {
            let key = bytes("\(prefix)-\(number)")
            if Array(replicas[0].ownership.table.owners(of: KeySlot(of: key.span))) == owners { return key }
        }
        fatalError("no key is owned by \(owners)")
    }

    func begin(
        _ request: CacheRequest, tracedBy trace: TraceContext? = nil, at number: Int
    ) -> BegunOperation {
        wire.run(number) { $0.begin(request, tracedBy: trace, at: $1, into: &$2) }
    }

    /// The answer to a request, if there is one without time passing.
    func ask(_ request: CacheRequest, at number: Int) -> CacheAnswer? {
        switch begin(request, at: number) {
        case .answered(let answer): answer.withoutStamp
        case .pending(let operation): answers[number]?[operation]
        }
    }

    func answer(to operation: BegunOperation, at number: Int) -> CacheAnswer? {
        switch operation {
        case .answered(let answer): answer.withoutStamp
        case .pending(let operation): answers[number]?[operation]
        }
    }

    func write(
        _ value: String, _ key: [UInt8], _ concern: WriteConcern = .one, at number: Int
    ) -> CacheAnswer? {
        ask(.update(EntryUpdate(key: key, value: .store(bytes(value))), concern: concern), at: number)
    }

    func read(_ key: [UInt8], _ level: ReadLevel = .one, at number: Int) -> String? {
        text(ask(.read(key: key, level: level), at: number))
    }

    /// Makes one member ask another whether its copy differs, and lets the rest happen.
    func check(from asker: Int, to asked: Int) {
        guard let outbox = replicas[asker].ownership.outboxes[asked] else { return }
        if outbox.requestCheck() == .wakesFlusher {
            wire.run(asker) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        }
        wire.advance(by: .seconds(1))
    }

    /// What a member's store holds under a key.
    func held(_ key: [UInt8], at number: Int) -> String? {
        let value = replicas[number].store.value(
            forKey: key.span, replicas[number].store.fingerprint(of: key.span),
            at: wire.moment(of: number).wall)
        return value.map { String(decoding: $0, as: UTF8.self) }
    }

    /// Stores an entry at one member only.
    func plant(_ value: String, _ key: [UInt8], at number: Int, age: Duration = .zero) {
        let wall = wire.moment(of: number).wall
        let stamped = WallTime(milliseconds: wall.milliseconds - age.wholeMilliseconds)
        let version = Version(
            timestamp: HybridTimestamp(wall: stamped, counter: 0), origin: OriginTag(rawValue: 99))
        let receipt = replicas[number].merge(
            key: key.span, metadata: EntryMetadata(version: version), stored: bytes(value).span, at: wall)
        precondition(receipt == .merged, "the entry was not taken: \(receipt)")
    }

    /// What is under way at all members together; zero when nothing leaks.
    var leftovers: [Int] {
        for station in wire.stations { station.machine.checkInvariants() }
        return wire.stations.map { $0.machine.operationCount + $0.machine.rpc.pendingCount }
    }

    func text(_ answer: CacheAnswer?) -> String? {
        switch answer {
        case .found(let entry): String(decoding: entry.value, as: UTF8.self)
        case .missing: "missing"
        case .updated: "updated"
        case .decided: "decided"
        case .failed(let failure): "failed: \(failure)"
        case nil: nil
        }
    }
}

let applied = CacheAnswer.updated(
    UpdateResult(version: Version(timestamp: .zero, origin: OriginTag(rawValue: 0))))
let skipped = CacheAnswer.updated(UpdateResult())

extension CacheAnswer {
    /// The answer without the version of what was written, which tests cannot know.
    var withoutStamp: CacheAnswer {
        guard case .updated(let result) = self, result.isApplied, result.previous == nil else { return self }
        return applied
    }
}
