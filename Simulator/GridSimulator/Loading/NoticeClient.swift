import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// Changes a key of its own, has the change announced, and checks that the reads after the notice see it.
///
/// The write, the notice and the reads each go through any member. Between two changes every member reads the key, so that
/// those which do not own it have a near copy.
final class NoticeClient {
    /// An acknowledged or announced change of the key.
    private struct Change {
        let version: Version
        let isDeletion: Bool
    }

    private static let pause = Duration.milliseconds(150)
    /// How many questions a watcher asks before it gives up, as it must under faults.
    private static let maximumQuestionCount = 6

    private let number: Int
    private let key: [UInt8]
    private var chance: RandomStream
    /// When the latest change began.
    private var beganAt = Instant.zero
    /// The change that the latest message announces, and the content of that message.
    private var published: (change: Change, content: [UInt8])?
    /// Grows with every change; a read that the next change overlaps is judged only by the version that it finds.
    private var changeCount = 0

    init(_ number: Int, chance: RandomStream) {
        self.number = number
        self.chance = chance
        key = Array("announced-\(number)".utf8)
    }

    func start(in world: World) {
        world.cluster.messageObservers.append { [unowned world] in self.receive($0, at: $1, in: world) }
        world.schedule(at: world.now + world.scenario.workload.beginning) { self.step(in: $0) }
    }

    // MARK: Announcing

    private func step(in world: World) {
        guard world.now < .zero + (world.scenario.workload.end ?? world.scenario.duration) else { return }
        published = nil
        switch chance.next(below: 3) {
        case 0: write(in: world) { self.publish($0, in: $1) }
        case 1:
            write(in: world) { change, world in
                self.watch(in: world) { life, _, _, world in
                    self.read(change, after: "the start of a watcher", at: life, in: world)
                    self.rest(in: world)
                }
            }
        default:
            watch(in: world) { life, hub, watcher, world in
                self.write(in: world) { self.follow(watcher, of: hub, at: life, in: $1) }
            }
        }
    }

    private func rest(in world: World) {
        let warmAt = world.now + Self.pause + chance.exponential(mean: Self.pause)
        world.schedule(at: warmAt) { self.fillNearCaches(in: $0) }
        world.schedule(at: warmAt + Self.pause) { self.step(in: $0) }
    }

    private func fillNearCaches(in world: World) {
        for life in world.members.compactMap(\.life) {
            PlaneCalls.perform(.read(key: key, level: .one), at: life, plane: number, in: world) { _, _ in }
        }
    }

    private func write(in world: World, then announce: @escaping (Change, World) -> Void) {
        guard let life = chance.runningLife(in: world) else { return rest(in: world) }
        (beganAt, changeCount) = (world.now, changeCount + 1)
        let isDeletion = chance.next(below: 5) == 0
        let update = EntryUpdate(key: key, value: isDeletion ? .delete : .store(Array("\(changeCount)".utf8)))
        let concern: WriteConcern = chance.next(below: 4) == 0 ? .quorum : .one
        PlaneCalls.perform(.update(update, concern: concern), at: life, plane: number, in: world) {
            answer, world in
            guard case .updated(let result) = answer, let version = result.version else {
                return self.rest(in: world)
            }
            announce(Change(version: version, isDeletion: isDeletion), world)
        }
    }

    private func publish(_ change: Change, in world: World) {
        defer { rest(in: world) }
        guard let life = chance.runningLife(in: world), life.replica.servesUsers else { return }
        let message = ChannelMessage(channel: key, content: Array("\(changeCount)".utf8))
        published = (change, message.content)
        world.cluster.publish(message, at: life)
    }

    private func receive(_ message: ChannelMessage, at life: MemberLife, in world: World) {
        guard message.channel == key else { return }
        world.schedule(at: world.now) { world in
            guard let (change, content) = self.published, content == message.content else { return }
            self.read(change, after: "a message", at: life, in: world)
        }
    }

    // MARK: Watching

    private func watch(
        in world: World, then body: @escaping (MemberLife, ChangeHub, ChangeHub.Key, World) -> Void
    ) {
        var hub = ChangeHub()
        guard let life = chance.runningLife(in: world),
            let watcher = hub.add(ChangeFilter(key, isPrefix: false, wantsValues: false), after: nil)
        else { return rest(in: world) }
        ask(hub, at: life, in: world) { hub, world in
            guard hub.start(of: watcher) != nil else { return false }
            body(life, hub, watcher, world)
            return true
        }
    }

    private func follow(_ watcher: ChangeHub.Key, of hub: ChangeHub, at life: MemberLife, in world: World) {
        ask(hub, at: life, in: world) { hub, world in
            guard let record = hub.take(for: watcher) else { return false }
            if record.kind == .stored || record.kind == .deleted {
                let change = Change(version: record.version, isDeletion: record.kind == .deleted)
                self.read(change, after: "a change event", at: life, in: world)
            }
            self.rest(in: world)
            return true
        }
    }

    /// Asks the owners for changes until `isDone` returns `true`.
    private func ask(
        _ hub: ChangeHub, at life: MemberLife, remaining: Int = maximumQuestionCount, in world: World,
        until isDone: @escaping (inout ChangeHub, World) -> Bool
    ) {
        var hub = hub
        hub.nudge()
        guard remaining > 0,
            let question = hub.nextQuestion(at: world.members[life.member].wall(at: world.now))
        else { return rest(in: world) }
        PlaneCalls.perform(.changes(question), at: life, plane: number, in: world) { findings, world in
            _ = hub.receive(findings?.changes)
            guard !isDone(&hub, world) else { return }
            self.ask(hub, at: life, remaining: remaining - 1, in: world, until: isDone)
        }
    }

    // MARK: Checking

    /// Reads at the member that got the notice, and at any other.
    private func read(_ change: Change, after notice: String, at life: MemberLife, in world: World) {
        let (beganAt, count) = (beganAt, changeCount)
        for case let reader? in [life, chance.runningLife(in: world)] {
            PlaneCalls.perform(.read(key: key, level: .one), at: reader, plane: number, in: world) {
                [self] answer, world in
                let (isOld, mayBeEvicted): (Bool, Bool)
                switch answer {
                case .found(let entry): (isOld, mayBeEvicted) = (entry.version < change.version, false)
                case .missing where count == changeCount:
                    (isOld, mayBeEvicted) = (!change.isDeletion, isEvicted(change, in: world))
                case .missing, .updated, .decided, .failed, nil: return
                }
                guard !isOld || !mayBeEvicted && world.model.windows.isHealthy(since: beganAt) else {
                    return world.inspector.excuse(.notice, in: world)
                }
                let finding =
                    "announced-\(number): after \(notice) at \(life.id), \(reader.id) has read "
                    + "\(answer?.account ?? "nothing") instead of \(change.version)"
                world.inspector.report(.notice, isOld ? finding : nil, in: world)
            }
        }
    }

    /// Eviction causes a miss, as it does for any read.
    private func isEvicted(_ change: Change, in world: World) -> Bool {
        let key = key
        let slot = KeySlot(of: key.span)
        return world.members.contains { member in
            member.life.map { change.version.timestamp.packed <= $0.replica.store.evictedStamp(in: slot) }
                == true
        }
    }
}
