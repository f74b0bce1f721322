import GridCollections
import GridDeterminism
import GridLink
import GridNode
import GridReplication
import GridSimulatedCluster

/// The CPUs of the members of a scenario with a ``Scenario/capacity``, and the back-pressure by which they admit their clients.
final class Processors {
    private static let bytesPerUnit = 1_024

    /// How long one unit of work takes a data plane.
    private let unitTime: Duration
    private let gates: ClientGates
    /// By the number of an operation that is under way.
    private var charges: [Int: (gate: RequestGate, charge: RequestGate.Charge)] = [:]

    init?(_ scenario: Scenario, gates: ClientGates?) {
        guard let capacity = scenario.capacity, let gates else { return nil }
        unitTime = .seconds(1) * scenario.planeCount / capacity
        self.gates = gates
    }

    func began(_ life: MemberLife, in world: World) {
        world.members[life.member].threads = Array(repeating: SimulatedThread(), count: life.planes.count + 1)
    }

    // MARK: Work

    /// A data plane has sent or received so many messages and bytes.
    func spend(messageCount: Int, byteCount: Int, on plane: Int, of life: MemberLife, in world: World) {
        let (member, index) = (world.members[life.member], Machine.plane(plane).index)
        guard !life.isOver else { return }
        let time = unitTime * (messageCount * Self.bytesPerUnit + byteCount) / Self.bytesPerUnit
        member.threads[index].freeAt = max(member.threads[index].freeAt, world.now) + time
    }

    // MARK: Admission

    /// Calls `issue` when a client's request may begin, or its process has ended; the client sends nothing else meanwhile.
    ///
    /// `issue` adds an operation to the history, unless it begins one again that was `postponed`.
    func admit(
        _ request: CacheRequest, postponed: Int? = nil, byteCount: Int, at plane: Int, of life: MemberLife,
        in world: World,
        _ issue: @escaping () -> Void
    ) {
        let gate = gates.gate(plane, of: life)
        let lane = gate.lane(for: request, byteCount: byteCount)
        let begin = { [unowned self, unowned world] in
            let number = postponed ?? world.history.operations.count
            issue()
            spend(messageCount: 1, byteCount: byteCount, on: plane, of: life, in: world)
            guard number < world.history.operations.count, world.history[number].answeredAt == nil else {
                return
            }
            charges[number] = (gate, gate.charge(lane, byteCount: byteCount, at: world.now))
        }
        // A real thread gives its clients only a slice of each iteration.
        let isBusy = freeAt(plane, of: life, in: world) > world.now || postponed != nil
        guard isBusy || !gate.isOpen(lane, at: world.now) else { return begin() }
        gate.wait(in: lane, begin)
    }

    /// Takes the answer to an operation; one that is postponed is admitted again instead of being told to its client.
    func isFinal(_ answer: CacheAnswer, to operation: Int, in world: World) -> Bool {
        if let (gate, charge) = charges.removeValue(forKey: operation) {
            gate.release(charge, with: answer, at: world.now)
        }
        guard case .failed(.postponed(let size)) = answer else { return true }
        let record = world.history[operation]
        guard let life = world.members[record.member].life else { return false }
        let (plane, byteCount) = (
            record.client % life.planes.count, record.request.byteCount + size.byteCount
        )
        world.history[operation].admittedAt = .distantFuture
        admit(record.request, postponed: operation, byteCount: byteCount, at: plane, of: life, in: world) {
            [unowned world] in
            guard !life.isOver else { return }
            world.history[operation].admittedAt = world.now
            world.begin(record.request, as: operation, size: size, by: life, plane: plane)
        }
        return false
    }

    /// How late the work of its thread may have made the timer of an operation.
    func timerDelay(for operation: OperationRecord, in world: World) -> Duration {
        let member = world.members[operation.member]
        let index = Machine.plane(operation.client % world.scenario.planeCount).index
        guard index < member.threads.count else { return .zero }
        let dueAt = member.life?.wakes[index] ?? world.now
        return max(member.threads[index].longestTimerDelay, world.now.elapsed(since: dueAt))
    }

    func freeAt(_ plane: Int, of life: MemberLife, in world: World) -> Instant {
        max(world.members[life.member].threads[Machine.plane(plane).index].freeAt, world.now)
    }
}
