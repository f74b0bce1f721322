import GridDeterminism
import GridIdentity
import GridNode
import GridSimulatedCluster
import GridStore
import GridVersioning

/// The database behind the ``Loaders``, and the checks of what is loaded from it: a value is the generation of its key.
final class Origin {
    /// A change of some keys that the cache is being told of.
    struct Change {
        fileprivate let generations: [(key: Int, generation: Int)]
        fileprivate let isInvalidation: Bool
        fileprivate let beganAt: Instant
    }

    /// The oldest generation that may be served, because of a change that began at that time.
    struct Floor {
        fileprivate var generation = 0
        fileprivate var since = Instant.zero
    }

    /// What a claim knew when it was sent.
    struct Claim {
        fileprivate let key: Int
        fileprivate let life: MemberLife
        fileprivate let beganAt: Instant
        /// `nil` when a change was under way.
        fileprivate let generation: Int?
    }

    private struct Holder {
        let claim: Claim
        let token: HybridTimestamp
        /// When the claim, or the latest renewal that was acknowledged, began.
        var renewedAt: Instant
    }

    private struct Row {
        var generation = 0
        var openChangeCount = 0
        /// Every member knows of an invalidation when it is acknowledged, but only the primary of a delete.
        var (everywhere, atPrimary) = (Floor(), Floor())
        var holder: Holder?
    }

    static let prefix = Array("loaded-".utf8)
    static let leaseDuration = Duration.seconds(3)

    private let tagCount: Int
    private var rows: [Row]

    init(keyCount: Int, tagCount: Int) {
        self.tagCount = tagCount
        rows = Array(repeating: Row(), count: keyCount)
    }

    static func bytes(of key: Int) -> [UInt8] { prefix + "\(key)".utf8 }

    func tag(of key: Int) -> TagID {
        let name = Array("tag-\(key % tagCount)".utf8)
        return TagID(tag: name.span)
    }

    func value(of key: Int) -> [UInt8] { Array("\(rows[key].generation)".utf8) }

    // MARK: Changes

    /// Changes a key, or all that share its tag.
    func beginChange(of key: Int, isInvalidation: Bool, at now: Instant) -> Change {
        let keys = isInvalidation ? Array(stride(from: key % tagCount, to: rows.count, by: tagCount)) : [key]
        for key in keys {
            rows[key].generation += 1
            rows[key].openChangeCount += 1
        }
        return Change(
            generations: keys.map { ($0, rows[$0].generation) }, isInvalidation: isInvalidation, beganAt: now)
    }

    func end(_ change: Change, isAcknowledged: Bool) {
        for (key, generation) in change.generations {
            rows[key].openChangeCount -= 1
            guard isAcknowledged else { continue }
            let floor = Floor(generation: generation, since: change.beganAt)
            if rows[key].atPrimary.generation < generation { rows[key].atPrimary = floor }
            if change.isInvalidation, rows[key].everywhere.generation < generation {
                rows[key].everywhere = floor
            }
        }
    }

    // MARK: Reads

    /// What a read has to heed that begins now.
    func floor(of key: Int, isAtPrimary: Bool) -> Floor {
        isAtPrimary ? rows[key].atPrimary : rows[key].everywhere
    }

    func check(_ value: [UInt8], of key: Int, against floor: Floor, at life: MemberLife, in world: World) {
        guard let generation = Int(String(decoding: value, as: UTF8.self)), generation <= rows[key].generation
        else {
            return world.inspector.report(.value, "loaded-\(key): \(life.id) served \(value)", in: world)
        }
        guard generation < floor.generation else {
            return world.inspector.report(.overtakenLoad, nil, in: world)
        }
        guard world.model.windows.isHealthy(since: floor.since) else {
            return world.inspector.excuse(.overtakenLoad, in: world)
        }
        world.inspector.report(
            .overtakenLoad,
            "loaded-\(key): \(life.id) served generation \(generation); \(floor.generation) is from \(floor.since)",
            in: world)
    }

    // MARK: Loads

    func claim(_ key: Int, at life: MemberLife, now: Instant) -> Claim {
        Claim(
            key: key, life: life, beganAt: now,
            generation: rows[key].openChangeCount > 0 ? nil : rows[key].generation)
    }

    /// A claim was granted.
    func beginLoad(under claim: Claim, token: HybridTimestamp, in world: World) {
        let row = rows[claim.key]
        rows[claim.key].holder = Holder(claim: claim, token: token, renewedAt: claim.beganAt)
        // Clocks differ by less than a second.
        guard let holder = row.holder, case let rival = holder.claim,
            rival.generation == row.generation, claim.generation == row.generation,
            !rival.life.isOver, !rival.life.isLeaving,
            world.now + .seconds(1) < holder.renewedAt + Self.leaseDuration
        else { return world.inspector.report(.singleFlight, nil, in: world) }
        let bytes = Self.bytes(of: claim.key)
        let slot = KeySlot(of: bytes.span)
        guard world.model.windows.isHealthy(since: rival.beganAt),
            !world.members.contains(where: { $0.life?.replica.store.hasEvicted(near: slot) == true })
        else { return world.inspector.excuse(.singleFlight, in: world) }
        world.inspector.report(
            .singleFlight,
            "loaded-\(claim.key): \(claim.life.id) loads while \(rival.life.id) does, since \(rival.beganAt)",
            in: world)
    }

    /// A renewal that began at `time` was acknowledged.
    func renew(_ claim: Claim, at time: Instant) {
        if rows[claim.key].holder?.claim.beganAt == claim.beganAt { rows[claim.key].holder?.renewedAt = time }
    }

    /// The holder is about to store its result, or to pass the turn on.
    func endLoad(under claim: Claim) {
        if rows[claim.key].holder?.claim.beganAt == claim.beganAt { rows[claim.key].holder = nil }
    }

    /// A load that was taken over has stored its result, which ends the lease of its successor.
    func endLease(of key: Int, token: HybridTimestamp) {
        if rows[key].holder?.token == token { rows[key].holder = nil }
    }
}
