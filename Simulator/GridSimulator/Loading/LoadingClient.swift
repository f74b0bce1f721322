import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning
import Synchronization

/// One client of ``Loaders``: it makes one call after the other, each at a member of its choice.
final class LoadingClient {
    /// Rung by a member, which may not reach into the world.
    private final class Bell: Sendable {
        let isRung = Atomic(false)
    }

    private static let bellInterval = Duration.milliseconds(5)

    private let number: Int
    private let loaders: Loaders
    private let origin: Origin
    private let watchers: [WatchingClient]
    private var chance: RandomStream
    private var key = 0
    private var wait: (at: MemberLife, wait: KeyWaits.Wait, bell: Bell)?

    init(
        _ number: Int, _ loaders: Loaders, _ origin: Origin, telling watchers: [WatchingClient],
        chance: RandomStream
    ) {
        self.number = number
        self.loaders = loaders
        self.origin = origin
        self.watchers = watchers
        self.chance = chance
    }

    /// Ends a call, and plans the next one.
    func rest(for least: Duration = .zero, in world: World) {
        if let wait = wait.take() { wait.at.replica.waits.remove(wait.wait) }
        let time = world.now + least + chance.exponential(mean: loaders.pause)
        if !isOver(at: time, in: world) { world.schedule(at: time) { self.call(in: $0) } }
    }

    private func isOver(at time: Instant, in world: World) -> Bool {
        time >= .zero + (world.scenario.workload.end ?? world.scenario.duration)
    }

    private func call(in world: World) {
        guard let life = chance.runningLife(in: world) else { return rest(in: world) }
        key = chance.next(below: loaders.keyCount)
        switch chance.next(below: 20) {
        case 0: invalidate(at: life, in: world)
        case 1, 2: delete(at: life, in: world)
        case 3, 4: claim(at: life, in: world)
        default: read(at: life, in: world)
        }
    }

    // MARK: Changes

    private func invalidate(at life: MemberLife, in world: World) {
        let change = origin.beginChange(of: key, isInvalidation: true, at: world.now)
        note("invalidates the tag", at: life, in: world)
        PlaneCalls.perform(.invalidate([origin.tag(of: key)]), at: life, plane: number, in: world) {
            [self] findings, world in
            note(findings == nil ? "has failed" : "has invalidated", at: life, in: world)
            origin.end(change, isAcknowledged: findings != nil)
            rest(in: world)
        }
    }

    private func delete(at life: MemberLife, in world: World) {
        let change = origin.beginChange(of: key, isInvalidation: false, at: world.now)
        note("deletes", at: life, in: world)
        write(EntryUpdate(key: Origin.bytes(of: key), value: .delete), isVisible: true, at: life, in: world) {
            [self] version, world in
            origin.end(change, isAcknowledged: version != nil)
            rest(in: world)
        }
    }

    /// Sends an update, and tells its version if it was applied; watchers must be told of it if it `isVisible`.
    private func write(
        _ update: EntryUpdate, isVisible: Bool, at life: MemberLife, in world: World,
        _ completion: @escaping (Version?, World) -> Void
    ) {
        let beganAt = world.now
        PlaneCalls.perform(.update(update, concern: .one), at: life, plane: number, in: world) {
            [self] answer, world in
            let version = if case .updated(let result) = answer { result.version } else { nil as Version? }
            note("has written: \(version.map { "\($0)" } ?? answer?.account ?? "lost")", at: life, in: world)
            // A value that has expired on its way is no change.
            if let version, isVisible, update.expiry.isAfter(version.timestamp.wall) {
                for watcher in watchers {
                    watcher.expect(version, of: update.key, begunAt: beganAt, at: world.now)
                }
            }
            completion(version, world)
        }
    }

    // MARK: Loading

    private func read(at life: MemberLife, in world: World) {
        let floor = origin.floor(of: key, isAtPrimary: false)
        let request = CacheRequest.read(key: Origin.bytes(of: key), level: .one)
        PlaneCalls.perform(request, at: life, plane: number, in: world) { [self] answer, world in
            guard case .found(let entry) = answer else { return claim(at: life, in: world) }
            origin.check(entry.value, of: key, against: floor, at: life, in: world)
            rest(in: world)
        }
    }

    private func claim(at life: MemberLife, in world: World) {
        guard !life.isOver, !isOver(at: world.now, in: world) else { return rest(in: world) }
        let wall = world.members[life.member].wall(at: world.now)
        let (floor, noted) = (
            origin.floor(of: key, isAtPrimary: true), origin.claim(key, at: life, now: world.now)
        )
        var claim = LeaseClaim(
            of: Origin.bytes(of: key), tags: [origin.tag(of: key)], staleWindow: .seconds(key % 2),
            for: Origin.leaseDuration, at: life.replica, wall: wall)
        claim.keepsToken = true
        func take(_ step: LeaseClaim.Step, in world: World) {
            switch step {
            case .send(let update):
                PlaneCalls.perform(.update(update, concern: .one), at: life, plane: number, in: world) {
                    answer, world in
                    guard let answer else { return self.rest(in: world) }
                    self.note("has claimed \(update.condition): \(answer.account)", at: life, in: world)
                    let wall = world.members[life.member].wall(at: world.now)
                    take(claim.receive(answer, at: wall) { $0.standing(at: wall) == .fresh }, in: world)
                }
            case .found(let entry):
                origin.check(entry.value, of: key, against: floor, at: life, in: world)
                rest(in: world)
            case .granted(let lease): load(under: lease, noted, at: life, in: world)
            case .busy(let limit): awaitBell(until: world.now + limit, at: life, in: world)
            case .failed: rest(in: world)
            }
        }
        take(claim.begin(at: wall), in: world)
    }

    private func awaitBell(until end: Instant, at life: MemberLife, in world: World) {
        guard let bell = wait?.bell else {
            let bell = Bell()
            let added = life.replica.waits.add(for: Origin.bytes(of: key), tags: [origin.tag(of: key)]) { _ in
                bell.isRung.store(true, ordering: .relaxed)
            }
            wait = (life, added, bell)
            return claim(at: life, in: world)
        }
        if bell.isRung.exchange(false, ordering: .relaxed) || end <= world.now {
            return claim(at: life, in: world)
        }
        world.schedule(at: world.now + Self.bellInterval) { self.awaitBell(until: end, at: life, in: $0) }
    }

    /// Of 100 loads, one hangs, one is as slow but renews its lease, three fail, and two have nothing to store.
    private func load(under lease: Lease, _ claim: Origin.Claim, at life: MemberLife, in world: World) {
        origin.beginLoad(under: claim, token: lease.token, in: world)
        let (value, fate) = (origin.value(of: key), chance.next(below: 100))
        note(
            "loads \(String(decoding: value, as: UTF8.self)), as of \(lease.label.basis)", at: life, in: world
        )
        let end =
            world.now + (fate < 2 ? Origin.leaseDuration * 1.5 : chance.exponential(mean: loaders.loadTime))
        let timeToLive = chance.duration(in: .seconds(1) ... .seconds(6))
        hold(lease, claim, until: end, renews: fate != 0, at: life, in: world) { [self] lease, world in
            origin.endLoad(under: claim)
            let wall = world.members[life.member].wall(at: world.now)
            guard fate >= 95 else {
                return fill(lease, with: value, until: wall + timeToLive, at: life, in: world)
            }
            write(
                fate < 98 ? lease.failure(retryAt: wall) : lease.release, isVisible: false, at: life,
                in: world
            ) {
                self.rest(in: $1)
            }
        }
    }

    private func hold(
        _ lease: Lease, _ claim: Origin.Claim, until end: Instant, renews: Bool, at life: MemberLife,
        in world: World,
        then finish: @escaping (Lease, World) -> Void
    ) {
        let next = world.now + Origin.leaseDuration / 3
        guard renews, next < end else {
            return world.schedule(at: max(end, world.now)) { finish(lease, $0) }
        }
        let renew: (World) -> Void = { [self] world in
            let (beganAt, wall) = (world.now, world.members[life.member].wall(at: world.now))
            write(lease.renewal(until: wall + Origin.leaseDuration), isVisible: false, at: life, in: world) {
                [self] version, world in
                var lease = lease
                if let version {
                    lease.version = version
                    origin.renew(claim, at: beganAt)
                }
                hold(lease, claim, until: end, renews: version != nil, at: life, in: world, then: finish)
            }
        }
        world.schedule(at: next, renew)
    }

    /// Stores a result; if the lease has changed, it is followed once.
    private func fill(
        _ lease: Lease, with value: [UInt8], until expiry: WallTime, follows: Bool = true,
        at life: MemberLife,
        in world: World
    ) {
        write(lease.fill(with: value, expiry: .at(expiry)), isVisible: true, at: life, in: world) {
            [self] version, world in
            if version != nil, !follows { origin.endLease(of: key, token: lease.token) }
            guard version == nil, follows else { return rest(in: world) }
            let look = CacheRequest.update(LeaseClaim.look(at: lease.key), concern: .one)
            PlaneCalls.perform(look, at: life, plane: number, in: world) { [self] answer, world in
                var lease = lease
                guard case .updated(let result) = answer,
                    lease.follow(result.previous, at: world.members[life.member].wall(at: world.now))
                else { return rest(in: world) }
                fill(lease, with: value, until: expiry, follows: false, at: life, in: world)
            }
        }
    }

    /// The keys are followed under the numbers after those of all other clients.
    private func note(_ text: @autoclosure () -> String, at life: MemberLife, in world: World) {
        let workload = world.scenario.workload
        guard
            let followed = world.followedKey.map({
                $0 - workload.keyCount - (workload.sequences?.keyCount ?? 0)
            }),
            followed >= 0, origin.tag(of: followed) == origin.tag(of: key)
        else { return }
        world.cluster.note(
            "loaded-\(key): loader \(number) at \(life.id.name) \(text())", .key, by: life.member)
    }
}

extension EntryUpdate.ExpiryChange {
    fileprivate func isAfter(_ wall: WallTime) -> Bool {
        if case .at(let end) = self { wall < end } else { true }
    }
}
