import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Takes the answer to an order into the entry node, so that it reads its own writes.
struct AnswerAdoption {
    let replica: Replica

    /// Lets every reader at this node see what its user is about to be told of an order; returns that.
    func adopt(_ answer: OrderAnswer, of order: borrowing Order, isDecidedHere: Bool, at wall: WallTime)
        -> CacheAnswer?
    {
        // Before ownership is looked at: a slot that is gained meanwhile is then read at its primary.
        if !order.decision.isPlainRead, !isDecidedHere || !replica.owns(order.slot) {
            replica.recentWrites.note(order.slot, at: wall)
        }
        if order.decision.mayRemove { replica.recentWrites.noteRemoval() }
        switch answer {
        case .decided(let decided, let copies):
            // A blocked client must not be woken by its own attempt that has found nothing.
            if !isDecidedHere, order.decision.labelling != .leasing, !decided.leavesCollectionUnchanged {
                replica.waits.noteChange(ofKeysOf: order.decision)
            }
            guard !isDecidedHere, !PlantedDefect.unappliedOwnWrite.isPlanted else { return decided }
            for copy in copies where replica.owns(order.slot) { _ = merge(copy, of: order, at: wall) }
            hearNews(of: order.decision, decided, isWatchTold: !copies.isEmpty)
            return decided
        case .read(let form, _, let absentSince):
            let absence = absentSince.map { stamp in
                CacheAnswer.found(
                    FoundEntry(
                        value: [], version: Version(timestamp: stamp, origin: replica.origin), expiry: nil,
                        isRemoved: true))
            }
            guard let form else { return absence ?? .missing }
            let key = order.decision.key
            // What follows such a read must not see less.
            if !isDecidedHere, !order.decision.isPlainRead, replica.owns(order.slot) {
                _ = replica.merge(key: key.span, metadata: form.metadata, stored: form.bytes.span, at: wall)
            }
            // What the primary found live is watched by its version: a later read may still see it there.
            let isWatchedLive = order.terms.watches && absentSince == nil
            let found = replica.answer(
                from: form, ofKey: key.span, at: isWatchedLive ? WallTime(milliseconds: 0) : wall)
            if let revision = order.copyRevision {
                replica.keepCopy(of: found, forKey: key, readAsOf: revision, at: wall)
            }
            return found == .missing ? absence ?? found : found
        case .unsettled, .again, .notPrimary, .inDoubt:
            return nil
        }
    }

    /// Merges the copies that are patches or deltas; returns `false` when one does not follow what is held here.
    func mergeDifferences(among copies: [OrderedCopy], of order: borrowing Order, at wall: WallTime) -> Bool {
        for copy in copies where (copy.delta != nil || copy.metadata.isCollection) && replica.owns(order.slot)
        {
            guard merge(copy, of: order, at: wall) else { return false }
        }
        return true
    }

    /// Returns `false` when the copy needs a base that is not held here.
    private func merge(_ copy: OrderedCopy, of order: borrowing Order, at wall: WallTime) -> Bool {
        guard let update = order.decision.update(atStep: copy.step) else { return true }
        let sent: [UInt8]? = if case .store(let value) = update.value { value } else { nil }
        guard let stored = copy.bytes ?? sent else { return true }
        guard let delta = copy.delta else {
            return replica.merge(key: update.key.span, metadata: copy.metadata, stored: stored.span, at: wall)
                != .lacksBase
        }
        return DeltaMerger(replica: replica).merge(
            delta, copy.metadata, stored.span, forKey: update.key.span, at: wall)
    }

    /// Near copies of what was changed elsewhere are out of date.
    private func hearNews(of decision: Decision, _ answer: CacheAnswer, isWatchTold: Bool) {
        guard replica.hotCache.isEnabled || replica.changeWatch.isWatching else { return }
        let answers = if case .decided(let steps) = answer { steps ?? [] } else { [answer] }
        for case (let step, .updated(let result)) in answers.enumerated() {
            guard let key = decision.update(atStep: step)?.key else { continue }
            if let version = result.version {
                replica.hotCache.hearNews(ofKey: key.span, version)
            } else {
                replica.hotCache.removeCopy(ofKey: key.span)
            }
            if result.isApplied, !isWatchTold {
                replica.changeWatch.noteChange(ofKey: key.span, to: result.version)
            }
        }
    }
}
