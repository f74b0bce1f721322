package import GridDeterminism
package import GridIdentity
package import GridReplication
package import GridStore
package import GridVersioning

/// What others accepted comes in here.
extension Replica {
    /// Learns of a peer's clock; returns `false` when that clock is too far ahead, and counts it.
    package func observe(_ timestamp: HybridTimestamp, at wall: WallTime) -> Bool {
        do throws(ClockError) {
            try clock.observe(timestamp, at: wall)
            return true
        } catch {
            counters.count(.clockRefused)
            return false
        }
    }

    /// Forgets every entry and gives the memory back at once, as a node may that is the whole cluster.
    package func removeAll(at wall: WallTime) {
        // Stamped first, or the fence would flush a second time what is written to a shard that is empty already.
        let fences = FlushFences(flushing: nil, upTo: clock.stamp(at: wall))
        store.removeAll()
        // Members that are only cut off learn of it later.
        _ = raise(fences, at: wall)
    }

    /// Joins the fences of a flush with those that are known; returns `false` when they are too far ahead of the clock.
    func raise(_ fences: FlushFences, at wall: WallTime) -> Bool {
        guard observe(fences.latest, at: wall) else { return false }
        guard store.raise(fences) else { return true }
        hotCache.removeOldCopies(at: .maximum)
        changeWatch.note(.everything)
        changeLog.noteGap()
        waits.wakeAll(because: .change)
        return true
    }

    /// Merges an entry that a peer sent, as it is stored there.
    ///
    /// Unless it `refillsEvicted`, an entry that may be older than an evicted one is dropped as if it had been evicted, too.
    package func merge(
        key: Span<UInt8>, in slot: KeySlot? = nil, metadata: EntryMetadata, stored: Span<UInt8>,
        refillsEvicted: Bool = false, at wall: WallTime
    ) -> ReplicationReceipt {
        guard key.count > 0 else { return .refusedEntries }
        guard observe(metadata.version.timestamp, at: wall) else { return .clockTooFarAhead }
        let slot = slot ?? KeySlot(of: key)
        if _slowPath(metadata.isCollection) { collections.noteUse() }
        let scope = store.evictionScope
        let isIncomplete = _slowPath(scope != .allKeys) && slots.isIncomplete(slot)
        // The eviction of other keys must not cost one that is never evicted.
        let isPinned = scope == .expiringKeys && metadata.expiry == nil && !metadata.isTombstone
        do throws(StoreError) {
            let outcome = try store.merge(
                stored, forKey: key, in: slot, metadata: metadata,
                refillsEvicted: refillsEvicted || isPinned && !isIncomplete, at: wall)
            guard outcome != .lacksBase else { return .lacksBase }
            // It may be older than one that was refused, so it is not taken either; its sender has to know.
            if isIncomplete, outcome == .superseded, metadata.isLive(at: wall),
                store.metadata(forKey: key, in: slot) == nil, !store.isFlushed(metadata.version, ofKey: key)
            {
                throw .outOfMemory
            }
            if outcome == .joined { CollectionCopies(self).spreadJoin(ofKey: key, in: slot, at: wall) }
            let isNews = outcome == .applied || outcome == .joined
            counters.count(isNews ? .applied : .superseded)
            if isNews { noteChange(ofKey: key, in: slot, to: metadata.version) }
            return .merged
        } catch {
            if error == .outOfMemory { shortage.noteRefusal(in: slot, of: self) }
            counters.count(.entryRefused)
            return .refusedEntries
        }
    }

    /// Lets every reader at this node see what its user is about to be told of an order; returns that.
    func adopt(_ answer: OrderAnswer, of order: borrowing Order, isDecidedHere: Bool, at wall: WallTime)
        -> CacheAnswer?
    {
        // Before ownership is looked at: a slot that is gained meanwhile is then read at its primary.
        if !order.decision.isPlainRead, !isDecidedHere || !owns(order.slot) {
            recentWrites.note(order.slot, at: wall)
        }
        if order.decision.mayRemove { recentWrites.noteRemoval() }
        switch answer {
        case .decided(let decided, let copies):
            // A blocked client must not be woken by its own attempt that has found nothing.
            if !isDecidedHere, order.decision.labelling != .leasing, !decided.leavesCollectionUnchanged {
                waits.noteChange(ofKeysOf: order.decision)
            }
            guard !isDecidedHere, !PlantedDefect.unappliedOwnWrite.isPlanted else { return decided }
            for copy in copies where owns(order.slot) { _ = merge(copy, of: order, at: wall) }
            hearNews(of: order.decision, decided, isWatchTold: !copies.isEmpty)
            return decided
        case .read(let form, _, let absentSince):
            let absence = absentSince.map { stamp in
                CacheAnswer.found(
                    FoundEntry(
                        value: [], version: Version(timestamp: stamp, origin: origin), expiry: nil,
                        isRemoved: true))
            }
            guard let form else { return absence ?? .missing }
            let key = order.decision.key
            // What follows such a read must not see less.
            if !isDecidedHere, !order.decision.isPlainRead, owns(order.slot) {
                _ = merge(key: key.span, metadata: form.metadata, stored: form.bytes.span, at: wall)
            }
            let found = self.answer(from: form, ofKey: key.span, at: wall)
            if let revision = order.copyRevision {
                keepCopy(of: found, forKey: key, readAsOf: revision, at: wall)
            }
            return found == .missing ? absence ?? found : found
        case .unsettled, .again, .notPrimary, .inDoubt:
            return nil
        }
    }

    /// Merges the copies that are patches or deltas; returns `false` when one does not follow what is held here.
    func mergeDifferences(among copies: [OrderedCopy], of order: borrowing Order, at wall: WallTime) -> Bool {
        for copy in copies where (copy.delta != nil || copy.metadata.isCollection) && owns(order.slot) {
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
            return merge(key: update.key.span, metadata: copy.metadata, stored: stored.span, at: wall)
                != .lacksBase
        }
        return DeltaMerger(replica: self).merge(
            delta, copy.metadata, stored.span, forKey: update.key.span, at: wall)
    }

    /// Near copies of what was changed elsewhere are out of date.
    private func hearNews(of decision: Decision, _ answer: CacheAnswer, isWatchTold: Bool) {
        guard hotCache.isEnabled || changeWatch.isWatching else { return }
        let answers = if case .decided(let steps) = answer { steps ?? [] } else { [answer] }
        for case (let step, .updated(let result)) in answers.enumerated() {
            guard let key = decision.update(atStep: step)?.key else { continue }
            if let version = result.version {
                hotCache.hearNews(ofKey: key.span, version)
            } else {
                hotCache.removeCopy(ofKey: key.span)
            }
            if result.isApplied, !isWatchTold { changeWatch.noteChange(ofKey: key.span, to: result.version) }
        }
    }
}
