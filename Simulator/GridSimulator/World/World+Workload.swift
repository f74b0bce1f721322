import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
package import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// Clients and the members they are attached to.
extension World {
    func scheduleNextRequest(of client: WorkloadClient) {
        guard let time = client.nextArrival(after: now), time < Instant.zero + scenario.duration else {
            return
        }
        cluster.schedule(.request(client: client.number), at: time)
    }

    /// Who serves a client: the member that it belongs to, or else the next one that runs.
    private func server(of client: Int) -> SimulatedMember {
        let own = members[client % members.count]
        guard own.life == nil, scenario.workload.failsOver, !scenario.absentNodes.contains(own.index) else {
            return own
        }
        let others = members[(own.index + 1)...] + members[..<own.index]
        return others.first { $0.life != nil } ?? own
    }

    /// Lets the clients that wait for a process go on elsewhere, because it has ended.
    func releaseClients(of member: SimulatedMember) {
        guard scenario.workload.failsOver else { return }
        for event in member.deferred + member.threads.flatMap(\.waiting.elements) {
            if case .request = event { cluster.schedule(event, at: now) }
        }
    }

    func issueRequest(of client: WorkloadClient) {
        let member = server(of: client.number)
        let plane = Machine.plane(client.number % scenario.planeCount)
        guard !cluster.isDeferred(.request(client: client.number), by: member, on: plane) else { return }
        let intention = client.nextIntention(at: now)
        guard let processors, let life = member.life else {
            return issueNext(intention, of: client, at: member)
        }
        let byteCount = intention.kind == .read ? 0 : intention.valueByteCount
        let request = intention.request(
            operation: 0, keyBytes: inspector.keys[intention.key].bytes, token: nil, at: member.wall(at: now))
        processors.admit(
            request, byteCount: byteCount, at: client.number % scenario.planeCount, of: life, in: self
        ) {
            [unowned self] in
            issueNext(intention, of: client, at: member)
        }
    }

    private func issueNext(
        _ intention: RequestIntention, of client: WorkloadClient, at member: SimulatedMember
    ) {
        scheduleNextRequest(of: client)
        guard scenario.workload.selection?.contains(intention.number, of: client.number) ?? true else {
            return
        }
        issue(intention, of: client.number, at: member)
    }

    /// The client fetched from elsewhere what a read did not find, and now writes it.
    func refill(after operation: Int) {
        let member = server(of: history[operation].client)
        let plane = Machine.plane(history[operation].client % scenario.planeCount)
        guard !cluster.isDeferred(step { $0.refill(after: operation) }, by: member, on: plane),
            let intention = history[operation].intention
        else { return }
        issue(intention.refill, of: history[operation].client, at: member)
    }

    private func issue(_ intention: RequestIntention, of client: Int, at member: SimulatedMember) {
        guard let life = member.life else {
            history.unavailableCount += 1
            return
        }
        let request = intention.request(
            operation: history.operations.count, keyBytes: inspector.keys[intention.key].bytes,
            token: inspector.staleness.requiredVersion(of: intention.key, before: .maximum),
            at: member.wall(at: now))
        var record = OperationRecord(
            number: history.operations.count, client: client, member: member.index,
            life: life.number, kind: intention.kind, key: intention.key, request: request, begunAt: now,
            versionFloor: life.replica.clock.latest)
        record.isExcused = member.isSlow(at: now)
        if scenario.workload.isCacheAside, intention.kind == .read { record.intention = intention }
        record.context = inspector.context(of: record, in: self)
        tickets[record.number] = model.begin(.request(request, keys: [record.key]), at: life, in: self)
        history.begin(record)
        cluster.record(.request, life, machine: .control, text: record.kind.rawValue)
        if followedKey == intention.key {
            cluster.note(
                "operation \(record.number) at \(member.name): \(request.account)", .key, by: member.index)
        }
        if intention.isEmbedded, let answer = cluster.answerDirectly(request, by: life) {
            finish(record.number, with: answer)
        } else {
            begin(request, as: record.number, by: life, plane: client % life.planes.count)
        }
    }

    static func keyBytes(_ key: Int) -> [UInt8] { Array("key-\(key)".utf8) }

    func begin(
        _ request: CacheRequest, as operation: Int, size: RequestSize? = nil, by life: MemberLife,
        plane number: Int
    ) {
        var answer: CacheAnswer?
        let size = size ?? (processors == nil ? .ignored : .unknown)
        cluster.drivePlane(number, of: life) { plane, moment, effects in
            switch plane.begin(request, size: size, at: moment, into: &effects) {
            case .answered(let immediate): answer = immediate
            case .pending(let id): life.planes[number].operations[id.rawValue] = operation
            }
        }
        if let answer { finish(operation, with: answer) }
    }

    /// A client is told the answer.
    package func finish(_ operation: Int, with answer: CacheAnswer) {
        if followedKey == history[operation].key {
            cluster.note("operation \(operation): \(answer.account)", .key, by: history[operation].member)
        }
        guard processors?.isFinal(answer, to: operation, in: self) != false else { return }
        history[operation].answeredAt = now
        history[operation].answer = answer
        history.removePending(operation)
        cluster.markAnswer(answer, to: history[operation].request)
        cluster.trace.record(
            .answer, at: now, member: history[operation].member, machine: .control, text: answer.account)
        let begunAt = history[operation].begunAt
        history[operation].isOrdered =
            model.windows.isHealthy(since: begunAt) || model.windows.soleSilentMember(since: begunAt) != nil
        history[operation].stampCeiling = inspector.stampCeiling(in: self)
        if let ticket = tickets.removeValue(forKey: operation) {
            model.end(ticket, with: .answer(answer), in: self)
        }
        inspector.answered(history[operation], in: self)
        observer.answered(history[operation], in: self)
        if answer == .missing, history[operation].intention != nil {
            schedule(at: now) { $0.refill(after: operation) }
        }
    }

    /// The process ended: nobody hears the answers.
    func abandonOperations(of life: MemberLife) {
        for number in history.pending
        where history[number].member == life.member && history[number].life == life.number {
            history[number].isExcused = true
            history.removePending(number)
            if let ticket = tickets.removeValue(forKey: number) { model.end(ticket, with: .lost, in: self) }
            cluster.marks.reach(.coordinatorEnded)
        }
    }

    /// The process stands still: answers come late.
    func excuseOperations(of member: SimulatedMember) {
        for number in history.pending where history[number].member == member.index {
            history[number].isExcused = true
        }
    }
}
