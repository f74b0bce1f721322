import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
package import GridReplication
import GridStore
package import GridVersioning

/// A request of code outside of the simulation, which waits for its answer.
struct OutsideRequest {
    /// Negative, to differ from the positions in the history of the clients.
    let number: Int
    var answer: CacheAnswer?
}

/// What threads of an app do with the member in their process.
extension SimulatedCluster {
    /// Carries a request out through a data plane, and lives on until it is answered.
    ///
    /// Every request is answered within its timeout; if it were not, this would end a second later all the same.
    package func request(_ request: CacheRequest, life number: Int, of member: Int) -> CacheAnswer {
        waitOutPause(of: member)
        guard let life = askedLife(number, of: member) else { return .failed(.shuttingDown) }
        let outside = (self.outside?.number ?? 0) - 1
        self.outside = OutsideRequest(number: outside, answer: nil)
        record(.request, life, machine: .plane(0), text: request.account)
        drivePlane(0, of: life) { plane, moment, effects in
            switch plane.begin(request, at: moment, into: &effects) {
            case .answered(let answer): self.outside?.answer = answer
            case .pending(let id): life.planes[0].operations[id.rawValue] = outside
            }
        }
        let timeout = life.configuration.dataPlane.readTimeout + life.configuration.dataPlane.writeTimeout
        live(until: now + timeout + .seconds(1)) { self.outside?.answer != nil || life.isOver }
        waitOutPause(of: member)
        let answer = self.outside?.answer ?? .failed(.interrupted(writes: request.isUpdate))
        remember(request)
        note("\(members[member].name): \(request.sentence): \(answer.account)", .other, by: member)
        return answer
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

    /// Takes an answer for a request from outside; returns whether it was for one.
    func takeOutsideAnswer(_ answer: CacheAnswer, to operation: Int) -> Bool {
        guard operation < 0 else { return false }
        if operation == outside?.number { outside?.answer = answer }
        return true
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
