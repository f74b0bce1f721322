import GridCollections
import GridDeterminism
import GridNode
import GridPlacement
import GridSimulatedCluster
import GridSnapshot
import GridSnapshotFormat

/// The processes of a ``RestartRehearsal``, which start and end as those of `gridcached` do.
final class RestartCluster {
    struct Process {
        let life: MemberLife
        let host: SimulatedSnapshotHost
        let service: SnapshotService
    }

    static let maximumAge = Duration.seconds(25)

    private let world: World
    private let disk: SimulatedDisk
    private var started: [Process] = []

    init(in world: World, on disk: SimulatedDisk) {
        self.world = world
        self.disk = disk
    }

    var running: [Process] { started.filter { !$0.life.isOver } }

    func start(_ member: Int) {
        world.cluster.start(world.members[member])
        guard let life = world.members[member].life else {
            preconditionFailure("member \(member) has not started")
        }
        var configuration = SnapshotConfiguration()
        (configuration.store, configuration.interval, configuration.maximumAge) = (
            disk, .seconds(10), Self.maximumAge
        )
        let host = SimulatedSnapshotHost(of: life, in: world, disk: disk)
        let service = SnapshotService(on: host, configuration)
        started.append(Process(life: life, host: host, service: service))
        service.start()
    }

    func kill(_ process: Process) {
        world.cluster.stop(life: process.life.number, of: process.life.member)
        process.service.stop()
    }

    /// Tells a process to end; that takes its time.
    func terminate(_ process: Process) {
        let stage = Stage()
        process.host.spawn { [host = process.host, service = process.service] in
            if case .handOff(let extraTime) = await service.close() {
                stage.value.withLock { $0 = .beginningToLeave(within: Stage.leaveTimeout + extraTime) }
                while stage.value.withLock({ $0 != .left }) { await host.sleep(for: Stage.interval) }
                await service.noteDeparture()
            }
            stage.value.withLock { $0 = .over }
        }
        var end = Instant.distantFuture
        func look(_: World) {
            switch stage.value.withLock({ $0 }) {
            case .closing, .left: break
            case .beginningToLeave(let timeout):
                stage.value.withLock { $0 = .leaving }
                end = world.now + timeout
                guard !process.life.isOver else { break }
                world.cluster.driveNode(of: process.life) { node, moment, effects in
                    node.leave(
                        handingOffFor: Node.handoffTime(within: timeout), at: moment,
                        into: &effects)
                }
            case .leaving:
                if process.life.isOver || process.life.node.hasLeft || world.now >= end {
                    stage.value.withLock { $0 = .left }
                }
            case .over: return kill(process)
            }
            world.schedule(at: world.now + Stage.interval, look)
        }
        look(world)
    }

    /// Lives on until all processes serve together, for 90 seconds at most; returns whether they do.
    func awaitService() -> Bool {
        let processes = running
        return world.cluster.live(until: world.now + .seconds(90)) {
            processes.allSatisfy {
                $0.life.replica.servesUsers
                    && $0.life.replica.ownership.table.members.count == processes.count
            }
        }
    }

    /// Lets all tasks end, which would otherwise keep the world.
    func finish() {
        started.forEach(kill)
        world.cluster.live(until: world.now + .seconds(120)) { started.allSatisfy { $0.host.taskCount == 0 } }
    }
}

/// How far a process has come with its end, for its task and the world.
private final class Stage: Sendable {
    enum Value: Equatable {
        case closing
        case beginningToLeave(within: Duration)
        case leaving, left, over
    }

    static let interval = Duration.milliseconds(5)
    static let leaveTimeout = Duration.seconds(10)

    let value = Locked(Value.closing)
}
