import GridCollections
package import GridDeterminism
import GridIdentity
package import GridNode
package import GridReplication
import GridStore
package import GridVersioning

/// What threads of an app do with the member in their process.
extension SimulatedCluster {
    /// Carries a request out through a data plane, and lives on until it is answered.
    package func request(_ request: CacheRequest, life number: Int, of member: Int) -> CacheAnswer {
        var answer: CacheAnswer?
        let end = begin(request, life: number, of: member) { answer = $0 }
        live(until: end) { answer != nil }
        return conclude(request, with: answer, of: member)
    }

    /// Begins a request, whose answer goes to `completion` within an event.
    ///
    /// - Returns: how long to wait for the answer at most, which is a second beyond the request's timeout.
    package func begin(
        _ request: CacheRequest, life number: Int, of member: Int,
        _ completion: @escaping (CacheAnswer) -> Void
    ) -> Instant {
        waitOutPause(of: member)
        guard let life = askedLife(number, of: member) else {
            completion(.failed(.shuttingDown))
            return now
        }
        record(.request, life, machine: .plane(0), text: request.account)
        remember(request)
        drivePlane(0, of: life) { plane, moment, effects in
            switch plane.begin(request, at: moment, into: &effects) {
            case .answered(let answer): completion(answer)
            case .pending(let id):
                life.planes[0].calls.add(id) {
                    completion($0 ?? .failed(.interrupted(writes: request.isUpdate)))
                }
            }
        }
        return now + life.configuration.dataPlane.readTimeout + life.configuration.dataPlane.writeTimeout
            + .seconds(1)
    }

    /// Begins a transaction over several primaries, which goes on as time passes; returns how long to wait for it at most.
    package func begin(
        _ transaction: CrossSlotTransaction, holding ticket: RequestTicket, life number: Int, of member: Int,
        _ completion: @escaping (CrossSlotTransaction.Outcome) -> Void
    ) -> Instant {
        let writeTimeout = askedLife(number, of: member)?.configuration.dataPlane.writeTimeout ?? .zero
        var locks = AskedLocks(writeTimeout: writeTimeout)
        transaction.run(
            holding: ticket,
            by: { [unowned self] requests, answered in
                whenRunning(member, after: .zero) { [unowned self] in
                    guard !locks.areTooOld(for: requests, at: now) else {
                        return answered(requests.map { _ in .deferred })
                    }
                    locks.note(requests, at: now)
                    begin(requests, life: number, of: member, answered)
                }
            }, then: completion)
        return now + LockSpan.longest.lockTime(writeTimeout: writeTimeout) * 8
    }

    private func begin(
        _ requests: [CacheRequest], life number: Int, of member: Int,
        _ completion: @escaping ([CacheAnswer]) -> Void
    ) {
        var (answers, openCount) = (requests.map { _ in CacheAnswer.missing }, requests.count)
        for (index, request) in requests.enumerated() {
            _ = begin(request, life: number, of: member) { [unowned self] answer in
                note("\(members[member].name): \(request.sentence): \(answer.account)", .other, by: member)
                answers[index] = answer
                openCount -= 1
                if openCount == 0 { completion(answers) }
            }
        }
    }

    /// Ends the wait for a request once its member runs, and adds the outcome to the account.
    package func conclude(_ request: CacheRequest, with answer: CacheAnswer?, of member: Int) -> CacheAnswer {
        waitOutPause(of: member)
        let answer = answer ?? .failed(.interrupted(writes: request.isUpdate))
        note("\(members[member].name): \(request.sentence): \(answer.account)", .other, by: member)
        return answer
    }

    /// Sends a series of requests as time passes.
    package func send(_ background: BackgroundRequest, life number: Int, of member: Int) {
        whenRunning(member, after: background.delay) { [unowned self] in
            _ = begin(background.request, life: number, of: member) { [unowned self] answer in
                guard let next = background.next(answer, members[member].wall(at: now)) else { return }
                send(next, life: number, of: member)
            }
        }
    }

    /// Schedules a step of a member's process, which waits for the end of a pause.
    private func whenRunning(_ member: Int, after delay: Duration, _ body: @escaping () -> Void) {
        let step: () -> Void = { [unowned self] in
            guard let end = pauseEnd(of: member) else { return body() }
            whenRunning(member, after: end.elapsed(since: now), body)
        }
        schedule(.step(step), at: now + delay)
    }

    /// Makes a change on the thread of the app, if no other copy is needed before it is acknowledged.
    ///
    /// - Returns: the version of the change, or `nil` when other members have to confirm; nothing has been done then.
    package func change(
        _ update: EntryUpdate, concern: WriteConcern, life number: Int, of member: Int
    ) throws(OperationFailure) -> Version? {
        waitOutPause(of: member)
        guard let life = askedLife(number, of: member) else { throw .shuttingDown }
        let request = CacheRequest.update(update, concern: concern)
        let answer = answerDirectly(request, by: life)
        if case .failed(let failure) = answer { throw failure }
        guard case .updated(let write) = answer else { return nil }
        record(.request, life, machine: .plane(0), text: request.account)
        remember(request)
        note("\(members[member].name): \(request.sentence): applied", .other, by: member)
        return write.version
    }

    /// What a thread of the process does without any data plane: read and write what this node owns; `nil` when it
    /// needs one.
    package func answerDirectly(_ request: CacheRequest, by life: MemberLife) -> CacheAnswer? {
        let replica = life.replica
        let wall = members[life.member].wall(at: now)
        life.isStoreUsed = true
        var woken: [Outbox] = []
        defer { for outbox in woken { post(.wokenOutbox(outbox), of: life) } }
        return Executor(replica).answer(request, at: wall, waking: &woken)
    }

    /// The keys that were changed from outside are compared when the simulation is to have settled.
    private func remember(_ request: CacheRequest) {
        switch request {
        case .read, .boundedRead, .orderedRead: break
        case .update(let update, _): changedKeys.updateValue(true, forKey: update.key)
        case .transaction(let transaction, _):
            for case .update(let update) in transaction.steps {
                changedKeys.updateValue(true, forKey: update.key)
            }
        }
    }
}

extension CacheRequest {
    /// The request in words, with its key.
    fileprivate var sentence: String {
        switch self {
        case .read(let key, let level, _): "get \(Self.text(of: key)) (\(level))"
        case .orderedRead(let key, _): "get \(Self.text(of: key)) at the primary"
        case .boundedRead(let key, let staleness): "get \(Self.text(of: key)) of the last \(staleness)"
        case .update(let update, let concern):
            switch update.value {
            case .store(let value): "set \(Self.text(of: update.key)) to \(value.count) bytes (\(concern))"
            case .keep: "change the expiry of \(Self.text(of: update.key)) (\(concern))"
            case .delete: "delete \(Self.text(of: update.key)) (\(concern))"
            case .edit: "edit \(Self.text(of: update.key)) (\(concern))"
            }
        case .transaction(let transaction, let concern):
            "take \(transaction.steps.count) steps from \(Self.text(of: key)) on (\(concern))"
        }
    }

    /// The key as text, not longer than a line.
    package static func text(of key: [UInt8]) -> String {
        let text = String(decoding: key.prefix(60), as: UTF8.self)
        return "'\(text)\(key.count > 60 ? "…" : "")'"
    }
}
