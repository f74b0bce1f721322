import GridDeterminism
import GridNode
import GridSimulatedCluster
import GridStore

/// The ``GridNode/RequestGate`` of each data plane, served as the driver of a real node serves it.
///
/// Threads of limited speed need this back-pressure. Without it their clients overload them as real clients cannot.
final class ClientGates {
    private final class Admission {
        let gate: RequestGate
        /// When it is served next.
        var dueAt: Instant?

        init(_ gate: RequestGate) { self.gate = gate }
    }

    /// By member and plane.
    private var admissions: [[Admission]]

    init?(_ scenario: Scenario) {
        guard scenario.capacity != nil || scenario.threadBytesPerSecond != nil else { return nil }
        admissions = Array(repeating: [], count: scenario.nodeCount)
    }

    func gate(_ plane: Int, of life: MemberLife) -> RequestGate {
        let gate = admissions[life.member][plane].gate
        gate.follow(life.replica.ownership)
        return gate
    }

    func began(_ life: MemberLife, in world: World) {
        let byteLimit = RequestGate.byteLimit(
            memoryLimitInBytes: life.replica.store.memoryLimitInBytes, planeCount: life.planes.count)
        admissions[life.member] = life.planes.indices.map { plane in
            let gate = RequestGate(
                for: life.configuration.dataPlane, byteLimit: byteLimit,
                readsFromPrimary: life.configuration.readsFromPrimary)
            gate.onDue = { [unowned self, unowned world] in serve(plane, of: life, at: world.now, in: world) }
            return Admission(gate)
        }
    }

    func ended(_ life: MemberLife) {
        for admission in exchange(&admissions[life.member], with: []) { admission.gate.close() }
    }

    private func serve(_ plane: Int, of life: MemberLife, at time: Instant, in world: World) {
        func step(in world: World) {
            guard !life.isOver,
                !world.cluster.isDeferred(world.step(step), by: world.members[life.member], on: .plane(plane))
            else { return }
            let admission = admissions[life.member][plane]
            guard admission.dueAt == time else { return }
            admission.dueAt = nil
            let next = admission.gate.serve(at: world.now) {
                world.processors?.freeAt(plane, of: life, in: world) ?? world.now
            }
            if let next { serve(plane, of: life, at: max(next, world.now + .microseconds(1)), in: world) }
        }
        let admission = admissions[life.member][plane]
        guard time < admission.dueAt ?? .distantFuture else { return }
        admission.dueAt = time
        world.schedule(at: time, step)
    }
}
