internal import GridNode
internal import GridReplication

/// Stores or deletes the keys of one call in a transaction, so that racing calls leave no mixture.
struct JointWrite: Sendable {
    let cache: GridCache
    let concern: WriteConcern
    /// Returns the limit of a request that begins now.
    var limit: @Sendable () -> CallLimit = { CallLimit() }

    /// Makes unconditional updates; with the concern `local` each by itself, because that waits for no other member.
    func make(_ updates: [EntryUpdate]) async throws(GridCacheError) {
        guard updates.count > 1, concern != .local else {
            return try await updates.concurrentWrite(at: cache) { (update) throws(GridCacheError) in
                _ = try await cache.write(update, concern, within: limit())
            }
        }
        guard updates.count <= CrossSlotTransaction.maximumKeyCount else {
            throw .tooManyKeys(count: updates.count, maximum: CrossSlotTransaction.maximumKeyCount)
        }
        let transaction: SlotTransaction
        do throws(OperationFailure) {
            transaction = try JointChange(updates, at: cache.replica).transaction
        } catch {
            throw GridCacheError(error)
        }
        // As for a single change, loads of the keys end now, and so do those that begin meanwhile.
        for update in updates { cache.changeAttempts.noteChange(of: update.key) }
        defer { for update in updates { cache.changeAttempts.noteChange(of: update.key) } }
        switch try await outcome(of: transaction) {
        case .decided(let answers?):
            for case .failed(let failure) in answers { throw GridCacheError(failure) }
        case .refused(let failure): throw GridCacheError(failure)
        case .torn(let failure?) where failure.leavesWriteInDoubt: throw GridCacheError(failure)
        case .torn, .decided(nil): throw .unanswered
        }
    }

    private func outcome(of transaction: SlotTransaction)
        async throws(GridCacheError) -> CrossSlotTransaction.Outcome
    {
        let (replica, slots) = (cache.replica, transaction.slots)
        if transaction.steps.count <= SlotTransaction.maximumStepCount,
            slots.count == 1 || replica.decidesTogether(slots, under: replica.ownership)
        {
            let answer = try await cache.sender.perform(
                .transaction(transaction, concern: concern.core), within: limit())
            if case .decided(let answers) = answer { return .decided(answers) }
            // The slots may have just ceased to share a primary.
            if case .failed(let failure) = answer, failure != .notReady { return .refused(failure) }
        }
        let parts = CrossSlotTransaction(
            requiring: [], steps: transaction.steps, holder: replica.locks.makeHolder(),
            concern: concern.core,
            joining: SlotJoining(at: replica))
        return try await cache.sender.perform(parts, within: limit())
    }
}
