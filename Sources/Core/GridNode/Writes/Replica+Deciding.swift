import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridReplication
import GridStore
import GridVersioning

/// Changes that this node decides against the entries that it holds.
extension Replica {
    /// A write that was decided here, and has yet to be replicated.
    package struct DecidedWrite: Sendable {
        /// The step of the transaction that made it; 0 for an update.
        package let step: Int
        package let key: [UInt8]
        package let write: AcceptedWrite
    }

    /// How an update or a transaction was decided here.
    package struct Ruling: Sendable {
        package let answer: CacheAnswer
        /// In the order in which they were made.
        package let writes: [DecidedWrite]
    }

    /// Says within the locks of the shards whether a decision may be made; `lacksEntry` if it depends on one that may have been evicted.
    package typealias Permission = (_ lacksEntry: Bool) -> Bool

    /// Whether this node decides every change of keys in these slots, and so can make changes of all of them together.
    package func decidesTogether(_ slots: [KeySlot], under ownership: Ownership) -> Bool {
        store.canLock(slotCount: slots.count) && slots.allSatisfy(ownership.isPrimary)
    }

    /// Decides an update and makes it; returns `nil`, having done nothing, when that is not permitted.
    package func decide(
        _ update: EntryUpdate, at wall: WallTime, if isPermitted: Permission = { _ in true }
    ) throws(OperationFailure) -> Ruling? {
        let slot = KeySlot(of: update.key.span)
        var decision = UpdateDecision(
            update: update, at: wall, maximumValueByteCount: store.configuration.maximumValueByteCount)
        var isRefused = false
        let newValue = decision.newValue
        do throws(StoreError) {
            _ = try store.update(
                forKey: update.key.span, in: slot, at: wall, newValue: newValue.span,
                readsValue: update.readsValue
            ) { held, value in
                isRefused = !isPermitted(held == nil && !update.isBlind && store.hasEvicted(near: slot))
                return isRefused ? .none : decision.decide(held: held, value: value) { nextVersion(at: wall) }
            }
        } catch {
            throw OperationFailure(error)
        }
        guard !isRefused else { return nil }
        let answer = CacheAnswer.updated(decision.result)
        return Ruling(
            answer: answer,
            writes: decision.written.map { [write(of: update.key, $0, step: 0, answer)] } ?? [])
    }

    /// Carries out a transaction with no other write in between; returns `nil`, having done nothing, when that is not permitted.
    ///
    /// A step that fails changes nothing; the others are carried out all the same. The answer has hardly more than
    /// `maximumAnswerByteCount` bytes of values.
    package func decide(
        _ transaction: SlotTransaction, at wall: WallTime, maximumAnswerByteCount: Int,
        if isPermitted: Permission = { _ in true }
    ) -> Ruling? {
        var course = TransactionCourse(
            transaction, watching: watchedAbsences, at: wall,
            maximumValueByteCount: store.configuration.maximumValueByteCount,
            maximumAnswerByteCount: maximumAnswerByteCount)
        // Once a step has been taken it is too late to find that a later one lacks its entry.
        let mayLack = transaction.slots.contains(where: store.hasEvicted)
        let looks = (mayLack ? Decision.transaction(transaction).consultedKeys : []).map {
            ShardedStore.PlannedUpdate(key: $0, readsValue: false)
        }
        var isAllowed: Bool?
        let failures = store.updateTogether(looks + course.plannedUpdates, at: wall) { index, held, value in
            if isAllowed == nil || isAllowed == true && index < looks.count {
                isAllowed = isPermitted(index < looks.count && held == nil)
            }
            guard isAllowed == true, index >= looks.count else { return .none }
            return course.decide(index - looks.count, held: held, value: value) { nextVersion(at: wall) }
        }
        guard isAllowed != false else { return nil }
        let answers = course.answers(
            failures: failures.dropFirst(looks.count).map { $0.map(OperationFailure.init) })
        guard let answers else { return Ruling(answer: .decided(nil), writes: []) }
        let writes = course.written.compactMap { step, version -> DecidedWrite? in
            if case .failed = answers[step] { return nil }
            return write(of: transaction.steps[step].key, version, step: step, answers[step])
        }
        return Ruling(answer: .decided(answers), writes: writes)
    }

    private func nextVersion(at wall: WallTime) -> Version {
        Version(timestamp: clock.stamp(at: wall), origin: origin)
    }

    private func write(of key: [UInt8], _ version: Version, step: Int, _ answer: CacheAnswer) -> DecidedWrite
    {
        counters.count(.accepted)
        // The tombstone of a key that had no value changes nothing that a client has seen.
        let isVisible = if case .updated(let result) = answer { result.isApplied } else { false }
        let write = acceptedWrite(
            ofKey: key.span, version: version, in: KeySlot(of: key.span), carried: nil, isVisible: isVisible)
        return DecidedWrite(step: step, key: key, write: write)
    }
}
