import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// A read-modify-write of an item: it reads the item at the primary, and writes only if the version is unchanged.
///
/// After a conflict it locks the key before it reads, so the writers of a hot item queue at its primary and each succeeds in turn.
struct ItemEdit: Sendable {
    /// The limit on attempts that fail although the item looks the same as before; conflicts with other writers have none.
    private static let maximumFutileCount = 100

    /// What an edit knows from its earlier attempts.
    private struct Attempt: Sendable {
        let finish: ItemContinuation
        /// The entry that the previous attempt saw.
        var replaced: FoundEntry?
        var futileCount = 0
    }

    /// What is to be done with an item.
    enum Decision: Sendable {
        case leave(ItemOutcome)
        case store([UInt8], expiry: EntryUpdate.ExpiryChange, mark: ItemMark? = nil)
        /// Give it another expiry.
        case keep(expiry: EntryUpdate.ExpiryChange)
        case delete
    }

    let key: [UInt8]
    /// Whether a lease on a key without a live value counts as an item.
    var seesLeases = false
    /// Decides with the entry, if there is one.
    ///
    /// It is called again after a conflict with another writer; `replaced` is then the entry that the previous attempt saw.
    let decide:
        @Sendable (_ entry: FoundEntry?, _ replaced: FoundEntry?, ClientState) throws(CommandError) ->
            Decision

    func begin(_ client: ClientState, then finish: @escaping ItemContinuation) -> CommandOutcome {
        begin(Attempt(finish: finish), client)
    }

    private func begin(_ attempt: Attempt, _ client: ClientState) -> CommandOutcome {
        .proceed([Self.look(at: key, seesLeases: seesLeases, client)]) {
            answers, client throws(CommandError) in
            let (entry, decision) = try self.decision(on: answers[0], in: attempt, client)
            if case .leave(let outcome) = decision { return try attempt.finish(outcome, &client) }
            // By the primary's clock the entry may have expired and be kept only for its label; only a leasing update finds it then.
            let mayBeKept = seesLeases && entry?.label != nil
            return .proceed([client.change(update(for: decision, of: entry, mayBeKept: mayBeKept))]) {
                answers, client throws(CommandError) in
                try end(attempt, decision, on: entry, as: answers[0].update.version, &client)
            }
        }
    }

    private func begin(_ attempt: Attempt, under locks: HeldLocks, _ client: ClientState) -> CommandOutcome {
        let reading = locks.reading([.read(key: key)], requiring: [], isInOneRound: true, for: client)
        return Coordination.timed(reading, for: client) { steps, lockedAt, client throws(CommandError) in
            var locks = locks
            // The condition of the update keeps it exact even if the lock is lost.
            _ = locks.noteReads(lockedAt: lockedAt, by: client.facilities.lockTimer)
            return write(attempt, after: .decided(steps), under: locks, client)
        }
    }

    private func write(
        _ attempt: Attempt, after answer: CacheAnswer, under locks: HeldLocks, _ client: ClientState
    )
        -> CommandOutcome
    {
        let entry: FoundEntry?
        let decision: Decision
        do throws(CommandError) {
            // A transaction does not see a lease on a key without a value.
            if seesLeases, try self.entry(in: answer, client) == nil {
                return locks.release([key], for: client) { begin(attempt, $0) }
            }
            (entry, decision) = try self.decision(on: answer, in: attempt, client)
        } catch {
            return locks.release([key], for: client) { _ throws(CommandError) in throw error }
        }
        if case .leave(let outcome) = decision {
            return locks.release([key], for: client) { client throws(CommandError) in
                try attempt.finish(outcome, &client)
            }
        }
        let step = SlotTransaction.Step.update(update(for: decision, of: entry, mayBeKept: false))
        let commit = locks.committing([step], requiring: [], releasing: [key], for: client)
        return Coordination.carryOut(commit, for: client) {
            [entry, decision] results, client throws(CommandError) in
            if let error = CommandError(failuresOf: results ?? [], isUpdate: true) { throw error }
            return try end(attempt, decision, on: entry, as: results?.asItems.first?.update.version, &client)
        }
    }

    private func decision(on answer: CacheAnswer, in attempt: Attempt, _ client: ClientState)
        throws(CommandError)
        -> (FoundEntry?, Decision)
    {
        let found = try self.entry(in: answer, client)
        let entry = found?.kind == nil ? found : nil
        let decision = try decide(entry, attempt.replaced, client)
        if case .leave = decision { return (entry, decision) }
        // A collection counts as absent, but no edit of an absent item could replace it.
        guard found?.kind == nil else { throw .wrongType }
        return (entry, decision)
    }

    /// Finishes if the primary has given the update a `version`, and otherwise begins the next attempt.
    private func end(
        _ attempt: Attempt, _ decision: Decision, on entry: FoundEntry?, as version: Version?,
        _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        if let version {
            return try attempt.finish(.done(decision.item(replacing: entry, as: version)), &client)
        }
        var next = attempt
        next.replaced = entry
        next.futileCount = entry?.version == attempt.replaced?.version ? attempt.futileCount + 1 : 0
        guard next.futileCount < Self.maximumFutileCount else { throw .itemUnsettled }
        guard let locks = HeldLocks(for: client) else { return begin(next, client) }
        return begin(next, under: locks, client)
    }

    /// The read at the primary on which a conditional write can build.
    static func look(at key: [UInt8], seesLeases: Bool, _ client: ClientState) -> CacheRequest {
        seesLeases
            ? .update(LeaseClaim.look(at: key), concern: .one)
            : client.decide(SlotTransaction(steps: [.read(key: key)]))
    }

    private func entry(in answer: CacheAnswer, _ client: ClientState) throws(CommandError) -> FoundEntry? {
        if case .updated(let result) = answer {
            guard let entry = result.previous else { return nil }
            let isItem =
                entry.standing(at: client.now) == .fresh || HeldItem(entry, for: client).lease == .taken
            return isItem ? entry : nil
        }
        let steps = answer.steps ?? []
        if let error = CommandError(failuresOf: steps, isUpdate: false) { throw error }
        return steps.first?.entry
    }

    private func update(for decision: Decision, of entry: FoundEntry?, mayBeKept: Bool) -> EntryUpdate {
        let condition = entry.map { EntryUpdate.Condition.ifVersion($0.version) } ?? .ifAbsent
        var update: EntryUpdate
        switch decision {
        case .leave:
            preconditionFailure("an item that is left needs no update")
        case .store(let value, let expiry, nil) where !mayBeKept:
            update = EntryUpdate(key: key, condition: condition, value: .store(value), expiry: expiry)
        case .store(let value, let expiry, let mark):
            var label = entry?.parsedLabel ?? EntryLabel(tags: [])
            label.mark = mark.map { .item($0) }
            update = EntryUpdate(key: key, condition: condition, value: value, behind: label, expiry: expiry)
        case .keep(let expiry):
            return EntryUpdate(key: key, condition: condition, value: .keep, expiry: expiry)
        case .delete:
            update = EntryUpdate(key: key, condition: condition, value: .delete)
        }
        if mayBeKept { update.labelling = .leasing }
        return update
    }
}

extension ItemEdit.Decision {
    /// The item that the decision has made.
    fileprivate func item(replacing entry: FoundEntry?, as version: Version) -> HeldItem? {
        func item(_ value: [UInt8], _ expiry: EntryUpdate.ExpiryChange, _ mark: ItemMark?) -> HeldItem {
            let stamp = mark.flatMap { $0.writeStamp == .zero ? nil : $0.writeStamp } ?? version.timestamp
            return HeldItem(
                item: MemcachedItem(value), token: stamp.packed, expiry: expiry.applied(to: entry),
                isStale: mark?.isStale ?? false, lease: mark?.lease == nil ? .none : .taken)
        }
        switch self {
        case .store(let value, let expiry, let mark):
            return item(value, expiry, mark)
        case .keep(let expiry):
            guard let entry else { return nil }
            guard case .item(let mark) = entry.parsedLabel?.mark else {
                return item(entry.value, expiry, nil)
            }
            return item(entry.value, expiry, ItemMark(writeStamp: mark.writeStamp, isStale: mark.isStale))
        case .leave, .delete:
            return nil
        }
    }
}
