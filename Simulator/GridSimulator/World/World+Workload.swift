import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// Clients and the members they are attached to.
extension World {
    func scheduleNextRequest(of client: WorkloadClient) {
        guard let time = client.nextArrival(after: now), time < Instant.zero + scenario.duration else {
            return
        }
        queue.schedule(.request(client: client.number), at: time)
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
            if case .request = event { queue.schedule(event, at: now) }
        }
    }

    func issueRequest(of client: WorkloadClient) {
        let member = server(of: client.number)
        let plane = Machine.plane(client.number % scenario.planeCount)
        guard !isDeferred(.request(client: client.number), by: member, on: plane) else { return }
        let intention = client.nextIntention(at: now)
        guard let processors, let life = member.life else {
            return issueNext(intention, of: client, at: member)
        }
        let byteCount = intention.kind == .read ? 0 : intention.valueByteCount
        processors.admit(byteCount: byteCount, at: client.number % scenario.planeCount, of: life, in: self) {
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
        guard !isDeferred(.refill(operation: operation), by: member, on: plane),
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
        self.record(.request, life, machine: .control, text: record.kind.rawValue)
        if followedKey == intention.key {
            note("operation \(record.number) at \(member.name): \(request.account)", .key, by: member.index)
        }
        if intention.isEmbedded, let answer = answerDirectly(request, by: life) {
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
        drivePlane(number, of: life) { plane, moment, effects in
            switch plane.begin(request, size: size, at: moment, into: &effects) {
            case .answered(let immediate): answer = immediate
            case .pending(let id): life.planes[number].operations[id.rawValue] = operation
            }
        }
        if let answer { finish(operation, with: answer) }
    }

    /// What a thread of the process does without any data plane: read and write what this node owns; `nil` when it
    /// needs one.
    func answerDirectly(_ request: CacheRequest, by life: MemberLife) -> CacheAnswer? {
        let replica = life.replica
        let wall = members[life.member].wall(at: now)
        life.isStoreUsed = true
        var woken: [Outbox] = []
        defer { for outbox in woken { post(.wokenOutbox(outbox), of: life) } }
        return Executor(replica).answer(request, at: wall, waking: &woken)
    }

    /// A client is told the answer.
    func finish(_ operation: Int, with answer: CacheAnswer) {
        guard !takeOutsideAnswer(answer, to: operation) else { return }
        if followedKey == history[operation].key {
            note("operation \(operation): \(answer.account)", .key, by: history[operation].member)
        }
        guard processors?.isFinal(answer, to: operation, in: self) != false else { return }
        history[operation].answeredAt = now
        history[operation].answer = answer
        history.removePending(operation)
        markAnswer(answer, to: history[operation].request)
        trace.record(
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
            queue.schedule(.refill(operation: operation), at: now)
        }
    }

    /// The process ended: nobody hears the answers.
    func abandonOperations(of life: MemberLife) {
        for number in history.pending
        where history[number].member == life.member && history[number].life == life.number {
            history[number].isExcused = true
            history.removePending(number)
            if let ticket = tickets.removeValue(forKey: number) { model.end(ticket, with: .lost, in: self) }
            marks.reach(.coordinatorEnded)
        }
    }

    /// The process stands still: answers come late.
    func excuseOperations(of member: SimulatedMember) {
        for number in history.pending where history[number].member == member.index {
            history[number].isExcused = true
        }
    }
}

extension CacheRequest {
    /// The request in a few words.
    var account: String {
        switch self {
        case .read(_, let level, _): "read \(level)"
        case .orderedRead: "read at the primary"
        case .boundedRead(_, let staleness): "read of the last \(staleness)"
        case .update(let update, let concern):
            switch update.value {
            case .store: "store, \(update.condition), \(concern)"
            case .keep: "change the expiry, \(concern)"
            case .delete: "delete, \(update.condition), \(concern)"
            case .edit: "edit, \(update.condition), \(concern)"
            }
        case .transaction(let transaction, let concern): "\(transaction.steps.count) steps, \(concern)"
        }
    }
}

extension CacheAnswer {
    /// The kind of answer in a word.
    package var account: String {
        switch self {
        case .found: "found"
        case .missing: "missing"
        case .updated(let result): result.isApplied ? "applied" : "skipped"
        case .decided(let answers): answers == nil ? "declined" : "decided"
        case .failed(let failure): failure.account
        }
    }
}

extension OperationFailure {
    /// The kind of failure in a word.
    package var account: String {
        switch self {
        case .timedOut: "timed out"
        case .ownersUnreachable: "unreachable"
        case .outdated: "outdated"
        case .stalenessUnproven: "staleness unproven"
        case .invalidKey: "invalid key"
        case .valueTooLarge: "too large"
        case .clockTooFarAhead: "clock too far ahead"
        case .outOfMemory: "out of memory"
        case .overloaded: "overloaded"
        case .shuttingDown: "shutting down"
        case .notReady: "not ready"
        case .needsUpgrade: "needs upgrade"
        case .notAString: "not a string"
        case .postponed: "postponed"
        }
    }
}
