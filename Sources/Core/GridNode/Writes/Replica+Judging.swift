import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Whether this node may decide an order now, and what the entry node gets of it.
extension Replica {
    /// What came of trying to decide an order here.
    enum Verdict: Sendable {
        case made(Ruling)
        case read(OrderAnswer)
        /// Other members have to be asked first.
        case needs(WitnessPoll.Reason)
        /// Nothing was done.
        case refused(OrderAnswer)
    }

    /// Decides an order if this node is sure of its copy, or has just polled the witnesses.
    func judge(_ order: borrowing Order, after findings: WitnessPoll.Findings?, at now: Moment)
        throws(OperationFailure) -> Verdict
    {
        guard !primacy.hasResigned else { return .refused(.notPrimary) }
        if order.decision.isUpdate, order.terms.deadline.packed != .max,
            clock.stamp(at: now.wall) > order.terms.deadline,
            !PlantedDefect.lateOrder.isPlanted
        {
            return .refused(.again)
        }
        // Asked once without the lock, so that no value is compressed in vain.
        var obstacle = obstacle(to: order, after: findings, lacksEntry: false, at: now)
        if obstacle == nil, mayHaveBeenMade(order) { obstacle = .refused(.inDoubt) }
        if let obstacle { return obstacle }
        let order = copy order
        func isPermitted(lacksEntry: Bool) -> Bool {
            obstacle = self.obstacle(to: order, after: findings, lacksEntry: lacksEntry, at: now)
            return obstacle == nil
        }
        let ruling: Ruling?
        switch order.decision {
        case .update(let update):
            ruling = try decide(update, at: now.wall, if: isPermitted)
        case .transaction(let transaction):
            let limit =
                order.isForUser
                ? SlotTransaction.maximumAnswerByteCount : store.configuration.maximumValueByteCount
            ruling = decide(transaction, at: now.wall, maximumAnswerByteCount: limit, if: isPermitted)
        case .read(let key, let isThorough):
            let absentSince = order.terms.watches ? watchAbsence(of: key, in: order.slot, at: now.wall) : nil
            let (marks, held) = (kinship.marks, answer(forKey: key.span, in: order.slot, readAt: now.wall))
            let lacksEntry = isThorough && held.form == nil && store.hasEvicted(near: order.slot)
            guard isPermitted(lacksEntry: lacksEntry) else { return obstacle ?? .refused(.again) }
            guard isThorough || held != .nothing(isSettled: false) else { return .read(.unsettled) }
            let isOld = held.form.map { kinship.isOld($0.metadata.version, at: now.wall) } ?? false
            return .read(.read(held.form, marks: isOld ? marks : [], absentSince: absentSince))
        }
        return ruling.map(Verdict.made) ?? obstacle ?? .refused(.again)
    }

    /// The stamp of the key's absence; `nil` when it has a live entry, whose version serves instead.
    private func watchAbsence(of key: [UInt8], in slot: KeySlot, at wall: WallTime) -> HybridTimestamp? {
        guard store.metadata(forKey: key.span, in: slot)?.isLive(at: wall) != true else { return nil }
        return watchedAbsences.watch(key, in: slot, now: clock.stamp(at: wall))
    }

    private func obstacle(
        to order: borrowing Order, after findings: WitnessPoll.Findings?, lacksEntry: Bool, at now: Moment
    ) -> Verdict? {
        if primacy.isHeld(at: now.instant), order.decision.isUpdate, !order.decision.isBlind {
            return .refused(.again)
        }
        if let findings { return primacy.goes(by: findings.ownership) ? nil : .refused(.again) }
        let isConfirmed =
            if case .transaction(let transaction) = order.decision {
                transaction.slots.allSatisfy(primacy.confirmed.contains)
            } else { primacy.confirmed.contains(order.slot) }
        guard isConfirmed || PlantedDefect.hastyTakeover.isPlanted else { return .needs(.takeover) }
        guard lacksEntry, !isAlone, !PlantedDefect.trustedMiss.isPlanted else { return nil }
        if PlantedDefect.skippedTombstone.isPlanted, order.decision.isRepeatable { return nil }
        return .needs(.eviction)
    }

    /// Whether the member that an earlier attempt went to has written one of the keys since.
    private func mayHaveBeenMade(_ order: borrowing Order) -> Bool {
        guard let doubt = order.history.doubt(inheriting: order.terms) else { return false }
        return order.decision.keys.contains { key in
            guard let held = store.metadata(forKey: key.span, in: KeySlot(of: key.span))?.version else {
                return false
            }
            return held.origin == doubt.suspect && held.timestamp > doubt.since
        }
    }

    /// The entries that a ruling made, as far as they fit into one answer; of the others the entry node drops what is older.
    func copies(of ruling: Ruling, _ decision: Decision) -> [OrderedCopy] {
        var room = 2 * store.configuration.maximumValueByteCount - ruling.answer.valueByteCount
        return ruling.writes.map { made in
            let copy = store.withStoredEntry(forKey: made.key.span, in: made.write.slot) {
                metadata, stored -> OrderedCopy? in
                if metadata.version == made.write.version, metadata.encoding == .raw, !metadata.isTombstone,
                    case .store = decision.update(atStep: made.step)?.value
                {
                    return OrderedCopy(step: made.step, metadata: metadata, bytes: nil)
                }
                guard stored.count <= room else { return nil }
                room -= stored.count
                return OrderedCopy(
                    step: made.step, metadata: metadata,
                    bytes: StoredForm(metadata: metadata, copying: stored).bytes)
            }
            return copy.flatMap { $0 }
                ?? OrderedCopy(
                    step: made.step, metadata: .tombstone(version: made.write.version.predecessor), bytes: [])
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
            guard !isDecidedHere, !PlantedDefect.unappliedOwnWrite.isPlanted else { return decided }
            for copy in copies where owns(order.slot) {
                guard let update = order.decision.update(atStep: copy.step) else { continue }
                let sent: [UInt8]? = if case .store(let value) = update.value { value } else { nil }
                guard let stored = copy.bytes ?? sent else { continue }
                _ = merge(key: update.key.span, metadata: copy.metadata, stored: stored.span, at: wall)
            }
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
            if result.isApplied, !isWatchTold { changeWatch.noteChange(ofKey: key.span) }
        }
    }
}
