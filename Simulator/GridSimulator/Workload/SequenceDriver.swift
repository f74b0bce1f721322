import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster

/// Carries the calls of the clients of ``Sequences`` to the nodes, and their replies to the model.
final class SequenceDriver {
    /// What a data plane calls a request that is under way.
    private enum Handle: Equatable {
        case operation(UInt64)
        case clusterQuery(ClusterQueryID)
    }

    private struct PendingCall {
        let call: ClientCall
        let ticket: ModelChecker.Ticket
        let life: MemberLife
        let plane: Int
        /// `nil` between two pages of a listing.
        var handle: Handle?
        var listing = ClusterQueryResults()
    }

    /// How many keys a page of a listing looks at.
    private static let pageKeyCount = 200
    /// How long a client waits when no node runs.
    private static let retryDelay: Duration = .milliseconds(100)

    private var clients: [SequenceClient] = []
    private var pending: [PendingCall?] = []

    /// `keys`: those of all clients, by number.
    init(_ workload: Workload, keys: [[UInt8]], random: KeyedRandom) {
        guard let sequences = workload.sequences else { return }
        clients = (0..<sequences.clientCount).map { number in
            SequenceClient(workload, sequences, keys: keys, chance: random.stream(.sequence, UInt64(number)))
        }
        pending = Array(repeating: nil, count: clients.count)
    }

    func start(in world: World) {
        for client in clients.indices {
            schedule(
                client, after: world.scenario.workload.beginning + clients[client].nextPause(), in: world)
        }
    }

    /// A client makes its next call, or asks for the next page of its listing.
    func step(_ client: Int, in world: World) {
        if let call = pending[client] {
            let member = world.members[call.life.member]
            guard !call.life.isOver else { return finish(client, with: .lost, in: world) }
            guard !member.isPaused(at: world.now) else {
                return world.schedule(at: world.now + Self.retryDelay) { $0.sequences.step(client, in: $0) }
            }
            return send(client, in: world)
        }
        let running = world.members.filter { member in
            member.life != nil && !member.isPaused(at: world.now) && !member.isSlow(at: world.now)
        }
        guard !running.isEmpty else { return schedule(client, after: Self.retryDelay, in: world) }
        let member = world.members[clients[client].nextMember(of: running.map(\.index))]
        guard let life = member.life else { preconditionFailure("\(member.name) runs without a process") }
        let call = clients[client].nextCall(at: member.wall(at: world.now))
        pending[client] = PendingCall(
            call: call, ticket: world.model.begin(call, at: life, in: world), life: life,
            plane: client % life.planes.count)
        world.cluster.record(.request, life, machine: .control, text: "sequence")
        follow(call, "client \(client) at \(member.name): \(call.account)", at: life, in: world)
        send(client, in: world)
    }

    /// Takes the answer of a data plane; returns whether it was for one of these clients.
    func take(_ completed: CompletedOperation, from life: MemberLife, plane: Int, in world: World) -> Bool {
        guard let client = client(of: .operation(completed.operation.rawValue), life, plane) else {
            return false
        }
        finish(client, with: .answer(completed.answer), in: world)
        return true
    }

    /// The same for a flush or a page of a listing.
    func take(_ completed: CompletedQuery, from life: MemberLife, plane: Int, in world: World) -> Bool {
        guard let client = client(of: .clusterQuery(completed.clusterQuery), life, plane) else {
            return false
        }
        switch (completed.result, pending[client]?.call) {
        case (.failure(let failure), _): finish(client, with: .answer(.failed(failure)), in: world)
        case (.success(let page), .listing?):
            pending[client]?.listing.keys += page.keys
            pending[client]?.listing.next = page.next
            pending[client]?.handle = nil
            if page.next == nil {
                finish(client, with: .listed(pending[client]?.listing.keys ?? []), in: world)
            } else {
                world.schedule(at: world.now) { $0.sequences.step(client, in: $0) }
            }
        case (.success, _): finish(client, with: .flushed, in: world)
        }
        return true
    }

    /// A process has ended: nobody hears its answers.
    func abandonCalls(of life: MemberLife, in world: World) {
        for client in clients.indices where pending[client]?.life === life && pending[client]?.handle != nil {
            finish(client, with: .lost, in: world)
        }
    }

    private func send(_ client: Int, in world: World) {
        guard let call = pending[client] else { return }
        let clusterQuery: ClusterQuery
        switch call.call {
        case .request(let request, _): return send(request, of: client, call, in: world)
        case .listing: clusterQuery = .list(from: call.listing.next, limit: Self.pageKeyCount)
        case .flush(let space): clusterQuery = .flush(space)
        }
        world.cluster.drivePlane(call.plane, of: call.life) { plane, moment, effects in
            pending[client]?.handle = .clusterQuery(plane.begin(clusterQuery, at: moment, into: &effects))
        }
    }

    private func send(_ request: CacheRequest, of client: Int, _ call: PendingCall, in world: World) {
        var answer =
            clients[client].isNextEmbedded() ? world.cluster.answerDirectly(request, by: call.life) : nil
        if answer == nil {
            world.cluster.drivePlane(call.plane, of: call.life) { plane, moment, effects in
                switch plane.begin(request, at: moment, into: &effects) {
                case .answered(let immediate): answer = immediate
                case .pending(let id): pending[client]?.handle = .operation(id.rawValue)
                }
            }
        }
        if let answer { finish(client, with: .answer(answer), in: world) }
    }

    private func client(of handle: Handle, _ life: MemberLife, _ plane: Int) -> Int? {
        pending.firstIndex { $0?.handle == handle && $0?.life === life && $0?.plane == plane }
    }

    private func finish(_ client: Int, with reply: ClientCall.Reply, in world: World) {
        guard let call = pending[client].take() else { return }
        var account = "ended"
        if case .answer(let answer) = reply {
            clients[client].hear(answer)
            account = answer.account
        }
        world.cluster.trace.record(
            .answer, at: world.now, member: call.life.member, machine: .control, text: account)
        follow(call.call, "client \(client): \(account)", at: call.life, in: world)
        world.model.end(call.ticket, with: reply, in: world)
        schedule(client, after: clients[client].nextPause(), in: world)
    }

    private func schedule(_ client: Int, after pause: Duration, in world: World) {
        let time = world.now + pause
        guard time < .zero + (world.scenario.workload.end ?? world.scenario.duration) else { return }
        world.schedule(at: time) { $0.sequences.step(client, in: $0) }
    }

    /// Adds a line to the account if the call concerns the key that is followed.
    private func follow(
        _ call: ClientCall, _ text: @autoclosure () -> String, at life: MemberLife, in world: World
    ) {
        guard let followed = world.followedKey else { return }
        if case .request(_, let keys) = call, !keys.contains(followed) { return }
        world.cluster.note(text(), .key, by: life.member)
    }
}
