import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// A read-modify-write of an item: it reads the item at the primary, and writes only if the version is unchanged.
struct ItemEdit: Sendable {
    /// The limit on attempts while other clients keep changing the item.
    private static let maximumAttemptCount = 100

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
        attempt(1, after: nil, client, finish)
    }

    private func attempt(
        _ number: Int, after replaced: FoundEntry?, _ client: ClientState,
        _ finish: @escaping ItemContinuation
    ) -> CommandOutcome {
        .proceed([Self.look(at: key, seesLeases: seesLeases, client)]) {
            answers, client throws(CommandError) in
            let found = try self.entry(in: answers[0], client)
            let entry = found?.kind == nil ? found : nil
            let decision = try decide(entry, replaced, client)
            if case .leave(let outcome) = decision { return try finish(outcome, &client) }
            // A collection counts as absent, but no edit of an absent item could replace it.
            guard found?.kind == nil else { throw .wrongType }
            let update = update(for: decision, of: entry, client)
            return .proceed([client.change(update)]) { answers, client throws(CommandError) in
                if let version = answers[0].update.version {
                    return try finish(.done(decision.item(replacing: entry, as: version)), &client)
                }
                guard number < Self.maximumAttemptCount else { throw .itemContended }
                return attempt(number + 1, after: entry, client, finish)
            }
        }
    }

    /// The read at the primary on which a conditional write can build.
    static func look(at key: [UInt8], seesLeases: Bool, _ client: ClientState) -> CacheRequest {
        seesLeases && client.mayMarkItems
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

    private func update(for decision: Decision, of entry: FoundEntry?, _ client: ClientState) -> EntryUpdate {
        let condition = entry.map { EntryUpdate.Condition.ifVersion($0.version) } ?? .ifAbsent
        // By the primary's clock the entry may have expired and be kept only for its label; only a leasing update finds it then.
        let mayBeKept = seesLeases && entry?.label != nil && client.mayMarkItems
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
