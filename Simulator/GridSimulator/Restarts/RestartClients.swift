import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore

/// Writes and reads through the members of a ``RestartRehearsal``, and judges the reads by a ``RestartModel``.
struct RestartClients {
    private static let retryCount = 5

    let keyCount: Int
    /// Whether connections may be dead without anybody knowing, so that the first request on each fails.
    var wasPartitioned = false

    private let valueByteCounts: ClosedRange<Int>
    private let world: World
    private let cluster: RestartCluster
    private var chance: RandomStream
    private var model: RestartModel
    private var writeCount = 0

    init(
        keyCount: Int, valueByteCounts: ClosedRange<Int>, of cluster: RestartCluster, in world: World,
        chance: RandomStream
    ) {
        self.keyCount = keyCount
        self.valueByteCounts = valueByteCounts
        self.cluster = cluster
        self.world = world
        self.chance = chance
        model = RestartModel(keyCount: keyCount)
    }

    /// Gives every key a value that does not expire.
    mutating func fill() {
        for key in 0..<keyCount { change(key, to: nextValue(), for: nil, .always) }
    }

    /// Sets and deletes random keys; some are set only if they exist.
    mutating func write(count: Int, within duration: Duration) {
        for _ in 0..<count {
            let (key, value) = (chance.next(below: keyCount), chance.next(below: 4) == 0 ? nil : nextValue())
            let time = chance.next(below: 4) == 0 ? chance.duration(in: .seconds(1) ... .seconds(60)) : nil
            change(
                key, to: value, for: time, value != nil && chance.next(below: 4) == 0 ? .ifPresent : .always)
            world.cluster.advance(by: duration / count)
        }
    }

    /// Flushes all keys, and then gives the members two seconds to record that, which they can if `isDurable`.
    mutating func flush(isDurable: Bool) {
        guard let process = cluster.running.first else { return }
        var isFlushed: Bool?
        PlaneCalls.perform(.flush(nil), at: process.life, plane: 0, in: world) { findings, _ in
            isFlushed = findings != nil
        }
        world.cluster.live(until: world.now + .seconds(30)) { isFlushed != nil }
        world.cluster.remark(isFlushed == true ? "flushed" : "the flush has failed")
        model.flush(isAcknowledged: isFlushed == true, isDurable: isDurable, at: world.now)
        world.cluster.advance(by: .seconds(2))
    }

    /// Reads a key; returns whether it has a value, and what is wrong with that.
    mutating func read(_ key: Int, _ expectation: RestartModel.Expectation) -> (isHit: Bool, problem: String?)
    {
        var answer = request(.orderedRead(key: Self.name(of: key)))
        for _ in 0..<Self.retryCount where wasPartitioned {
            if case .failed = answer { answer = request(.orderedRead(key: Self.name(of: key))) }
        }
        if case .failed(let failure) = answer { return (false, "a read has failed: \(failure)") }
        let value: [UInt8]? = if case .found(let entry) = answer { entry.value } else { nil }
        return (value != nil, model.judge(value, of: key, expectation, at: world.now))
    }

    private mutating func change(
        _ key: Int, to value: [UInt8]?, for time: Duration?, _ condition: EntryUpdate.Condition
    ) {
        guard let member = cluster.running.first?.life.member else { return }
        let wall = world.cluster.moment(of: member).wall
        let expiresAt = time.map { world.now + $0 } ?? .distantFuture
        var update = EntryUpdate(
            key: Self.name(of: key), value: value.map { .store($0) } ?? .delete,
            expiry: value == nil ? .never : time.map { .at(wall + $0) } ?? .never)
        update.condition = condition
        guard case .updated(let result) = request(.update(update, concern: .one)) else {
            return model.change(key, to: value, expiringAt: expiresAt, isAcknowledged: false, at: world.now)
        }
        guard condition == .ifPresent, !result.isApplied else {
            return model.change(key, to: value, expiringAt: expiresAt, isAcknowledged: true, at: world.now)
        }
        // No snapshot may bring the key back now. A member that still holds it can, by handoff or after a partition.
        let name = Self.name(of: key)
        let isHeld = cluster.running.contains {
            $0.life.replica.store.metadata(forKey: name.span, in: KeySlot(of: name.span)) != nil
        }
        model.change(key, to: nil, expiringAt: expiresAt, isAcknowledged: !isHeld, at: world.now)
    }

    private mutating func request(_ request: CacheRequest) -> CacheAnswer {
        let running = cluster.running
        let life = running[chance.next(below: running.count)].life
        return world.cluster.request(request, life: life.number, of: life.member)
    }

    private mutating func nextValue() -> [UInt8] {
        writeCount += 1
        let count = valueByteCounts.lowerBound + chance.next(below: valueByteCounts.count)
        return Array("value \(writeCount) ".utf8)
            + (0..<count).map { _ in 0x21 + UInt8(chance.next(below: 90)) }
    }

    private static func name(of key: Int) -> [UInt8] { Array("key \(key)".utf8) }
}
