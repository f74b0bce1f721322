import GridDeterminism
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore

/// A client that sends several requests on one key of the ``Sequences`` through one node, as chains and without waiting for answers.
///
/// The model judges them like any requests that overlap, and a ``PipelineJudge`` checks their order.
final class PipelineClient {
    private struct Step {
        let request: CacheRequest
        var ticket: ModelChecker.Ticket?
        var answer: CacheAnswer?
    }

    /// How long a client waits between two pipelines, on average.
    private static let pause = Duration.milliseconds(150)

    private let number: Int
    private var source: SequenceClient
    private var chance: RandomStream
    private var judge: PipelineJudge
    private var steps: [Step] = []
    private var key = 0
    private var beganAt = Instant.zero
    private var pendingCount = 0
    /// Names the client's requests; a data plane counts its own names from 0.
    private var nextName: UInt64

    private init(_ number: Int, _ sequences: Sequences, keys: [[UInt8]], in world: World) {
        self.number = number
        source = SequenceClient(
            world.scenario.workload, sequences, keys: keys,
            chance: world.random.stream(.sequence, UInt64(number), 1))
        chance = world.random.stream(.sequence, UInt64(number), 2)
        judge = PipelineJudge(client: number)
        nextName = UInt64(number + 1) << 40
    }

    static func startAll(in world: World) {
        let workload = world.scenario.workload
        guard let sequences = workload.sequences, sequences.pipelineClientCount > 0 else { return }
        let keys = workload.allKeys
        for number in 0..<sequences.pipelineClientCount {
            PipelineClient(number, sequences, keys: keys, in: world).rest(for: workload.beginning, in: world)
        }
    }

    private func rest(for least: Duration = .zero, in world: World) {
        let time = world.now + least + chance.exponential(mean: Self.pause)
        guard time < .zero + (world.scenario.workload.end ?? world.scenario.duration) else { return }
        world.schedule(at: time) { self.begin(in: $0) }
    }

    private func begin(in world: World) {
        let running = world.members.filter {
            $0.life != nil && !$0.isPaused(at: world.now) && !$0.isSlow(at: world.now)
        }
        guard !running.isEmpty else { return rest(in: world) }
        let member = running[chance.next(below: running.count)]
        guard let life = member.life else { preconditionFailure("\(member.name) runs without a process") }
        let pipeline = source.nextPipeline(at: member.wall(at: world.now))
        (steps, key, beganAt) = (
            judge.marking(pipeline.requests).map { Step(request: $0) }, pipeline.key, world.now
        )
        offer(at: life, in: world)
    }

    /// Offers the requests without an answer as one chain, or the first alone if it is a read.
    private func offer(at life: MemberLife, in world: World) {
        guard !life.isOver, let first = steps.firstIndex(where: { $0.answer == nil }) else {
            return end(in: world)
        }
        if let end = world.cluster.pauseEnd(of: life.member) {
            return world.schedule(at: end) { self.offer(at: life, in: $0) }
        }
        let chain = first..<(steps[first].request.isUpdate ? steps.count : first + 1)
        for index in chain {
            steps[index].ticket = world.model.begin(
                .request(steps[index].request, keys: [key]), at: life, in: world)
        }
        pendingCount = chain.count
        let number = number % life.planes.count
        let calls = life.planes[number].calls
        world.cluster.record(.request, life, machine: .control, text: "pipeline")
        world.cluster.drivePlane(number, of: life) { plane, moment, effects in
            for index in chain {
                guard let (action, operand) = steps[index].request.action(reading: .whole) else { continue }
                let (key, name) = (steps[index].request.key, OperationID(rawValue: nextName))
                var request = KeyRequest(action, life.replica.fingerprint(of: key.span))
                request.chainPlace =
                    index == first ? .first(followerCount: UInt8(chain.count - 1)) : .follower
                nextName += 1
                calls.add(name) { [unowned world] in self.hear($0, to: index, at: life, in: world) }
                plane.begin(
                    request, key: key.span, operand: operand.span, named: name, at: moment, into: &effects)
            }
        }
    }

    private func hear(_ answer: CacheAnswer?, to index: Int, at life: MemberLife, in world: World) {
        if let ticket = steps[index].ticket.take() {
            if world.followedKey == key {
                let account = "\(steps[index].request.account): \(answer?.account ?? "lost")"
                world.cluster.note("pipeline \(number), request \(index), \(account)", .key, by: life.member)
            }
            if answer?.isDeferred == true {
                world.model.withdraw(ticket, in: world)
            } else {
                world.model.end(ticket, with: answer.map { .answer($0) } ?? .lost, in: world)
                steps[index].answer = answer
            }
        }
        pendingCount -= 1
        if pendingCount == 0 { world.schedule(at: world.now) { self.offer(at: life, in: $0) } }
    }

    private func end(in world: World) {
        let isHealthy = world.model.windows.isHealthy(since: beganAt)
        let verdict = judge.judge(steps.map(\.answer), isHealthy: isHealthy)
        world.inspector.report(verdict, about: "key-\(key)", in: world)
        rest(in: world)
    }
}
