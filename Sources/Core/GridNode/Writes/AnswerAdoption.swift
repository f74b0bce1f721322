import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Takes the answer to a forwarded request into the entry node, so that it reads its own writes.
struct AnswerAdoption {
    let replica: Replica

    /// Whether this node has to hold a new entry of the slot before its user is told.
    ///
    /// Note the write among the ``RecentWrites`` first: a slot that is gained meanwhile is then read at its primary.
    func merges(_ slot: KeySlot) -> Bool { replica.owns(slot) && !PlantedDefect.unappliedOwnWrite.isPlanted }

    /// Notes the version that this node's users must read from now on, if writes are noted by key; `nil` if only the primary knows it.
    func note(_ version: Version?, for key: KeyFingerprint, at wall: WallTime) {
        guard replica.recentWrites.isByKey else { return }
        replica.recentWrites.note(
            version ?? Version(timestamp: replica.clock.stamp(at: wall), origin: replica.origin).lost,
            for: key, at: wall)
    }

    /// Merges an ``EntryNodeCopy`` that is no delta; returns `false` when it is a patch whose base is not held here.
    func merge(
        _ metadata: EntryMetadata, _ stored: Span<UInt8>, forKey key: Span<UInt8>, in slot: KeySlot,
        at wall: WallTime
    ) -> Bool {
        replica.merge(key: key, in: slot, metadata: metadata, stored: stored, at: wall) != .lacksBase
    }

    /// Whether a read has to be repeated, because this node would report a miss that the primary's next answer could contradict.
    ///
    /// The entry has expired on its way, and may have been renewed; or a flush or an invalidation has come here first. One that the
    /// primary has missed by a fault is not waited for: the caller says whether it still `awaitsFences`.
    func isOvertaken(
        _ form: StoredForm, ofKey key: Span<UInt8>, askedAt: WallTime, awaitsFences: Bool, at wall: WallTime
    ) -> Bool {
        form.metadata.isLive(at: askedAt)
            && (!form.metadata.isLive(at: wall) || awaitsFences && replica.isFenced(form, ofKey: key))
    }

    /// An ordered read has found `form`: what follows must not see less.
    func keep(_ form: StoredForm, ofKey key: Span<UInt8>, in slot: KeySlot, at wall: WallTime) {
        if replica.owns(slot) {
            _ = merge(form.metadata, form.bytes.span, forKey: key, in: slot, at: wall)
        }
    }

    /// Tells those at this node who follow the key of a write that another member has decided; a merge tells the watchers itself.
    func announce(_ answer: CacheAnswer, ofKey key: Span<UInt8>, isMerged: Bool, wakesWaiters: Bool = true) {
        guard _slowPath(replica.audience.exists) else { return }
        // The first step of a script with one key is what it has made of that.
        if case .decided(let steps?) = answer {
            return announce(steps[0], ofKey: key, isMerged: isMerged, wakesWaiters: wakesWaiters)
        }
        // A blocked client must not be woken by its own attempt that has found nothing.
        if wakesWaiters, !answer.leavesCollectionUnchanged { replica.waits.noteChange(ofKey: key) }
        guard case .updated(let result) = answer, let version = result.version else { return }
        if !isMerged { replica.changeWatch.noteChange(ofKey: key, to: version) }
    }

    // MARK: Orders

    /// Lets every reader at this node see what its user is about to be told of an order; returns that.
    func adopt(
        _ answer: ForwardedAnswer, of forwarded: borrowing ForwardedRequest, isDecidedHere: Bool,
        at wall: WallTime
    )
        -> CacheAnswer?
    {
        let operation = forwarded.operation
        let isByKey = replica.recentWrites.isByKey
        if isByKey {
            note(answer, of: forwarded, at: wall)
        } else if forwarded.history.hasDetoured {
            noteStandIn(answer, of: forwarded, at: wall)
        }
        replica.recentWrites.noteWrite(
            in: forwarded.slot,
            isCovered: isByKey || operation.isPlainRead || isDecidedHere && replica.owns(forwarded.slot),
            mayRemove: operation.mayRemove, at: wall)
        if replica.nearCache.isEnabled, !operation.isPlainRead {
            for key in operation.keys { replica.nearCache.removeCopy(ofKey: key.span) }
        }
        switch answer {
        case .decided(let decided, let copies):
            guard !isDecidedHere, operation.isUpdate else { return decided }
            let isMerged = !copies.isEmpty && merges(forwarded.slot)
            for copy in copies where isMerged { _ = merge(copy, of: forwarded, at: wall) }
            let steps: [CacheAnswer]? = if case .decided(let steps) = decided { steps } else { nil }
            let isLeasing = operation.labelling == .leasing
            for step in 0..<operation.stepCount {
                guard let key = operation.update(atStep: step)?.key else { continue }
                announce(
                    steps?[step] ?? decided, ofKey: key.span, isMerged: isMerged,
                    wakesWaiters: !isLeasing)
            }
            return decided
        case .read(let form, _, let absentSince, let wholeByteCount):
            let key = operation.key
            if let form, !isDecidedHere, !operation.isPlainRead, wholeByteCount == nil {
                keep(form, ofKey: key.span, in: forwarded.slot, at: wall)
            }
            if forwarded.options.watches { return watched(form?.metadata, absentSince: absentSince) }
            return form.map {
                replica.answer(from: $0, ofKey: key.span, at: wall).asPart(ofByteCount: wholeByteCount)
            }
                ?? .missing
        case .unsettled, .again, .notPrimary, .inDoubt:
            return nil
        }
    }

    /// Without zones a write is noted by key only if a stand-in may have decided it.
    private func noteStandIn(
        _ answer: ForwardedAnswer, of forwarded: borrowing ForwardedRequest, at wall: WallTime
    ) {
        guard case .decided(let decided, _) = answer else { return }
        for step in 0..<forwarded.operation.stepCount {
            guard let key = forwarded.operation.update(atStep: step)?.key,
                let version = decided.version(atStep: step)
            else { continue }
            replica.recentWrites.note(version, for: replica.fingerprint(of: key.span), at: wall)
            // It keeps reads out of request batches, whose replies are not compared with the version.
            replica.recentWrites.noteUnordered(at: wall)
        }
    }

    private func note(_ answer: ForwardedAnswer, of forwarded: borrowing ForwardedRequest, at wall: WallTime)
    {
        let operation = forwarded.operation
        if case .read(let key, isThorough: true) = operation, case .read(let form, _, _, _) = answer {
            note(form?.metadata.version, for: replica.fingerprint(of: key.span), at: wall)
        }
        guard case .decided(let decided, let copies) = answer, operation.isUpdate else { return }
        // A later order must not overtake the write on its way from the near owner to the primary.
        if forwarded.options.nearFloor != nil { replica.recentWrites.noteUnordered(at: wall) }
        for step in 0..<operation.stepCount {
            guard let update = operation.update(atStep: step), !update.isRead else { continue }
            let key = update.key
            let version = decided.version(atStep: step) ?? copies.first { $0.step == step }?.metadata.version
            note(version, for: replica.fingerprint(of: key.span), at: wall)
        }
    }

    /// What the primary has found counts, not this node's clock or fences: the primary checks the watch, and answers the reads before.
    private func watched(_ held: EntryMetadata?, absentSince: HybridTimestamp?) -> CacheAnswer {
        if let absentSince {
            let version = Version(timestamp: absentSince, origin: replica.origin)
            return .found(FoundEntry(value: [], version: version, expiry: nil, isRemoved: true))
        }
        guard let held, !held.isTombstone else { return .missing }
        return .found(FoundEntry(value: [], version: held.version, expiry: held.expiry))
    }

    /// Whether this node's copy includes what `answer` reports; `nil` unless the decision has one key, which holds a large string here.
    func holdsLargeString(of operation: KeyOperation, asNewAs answer: CacheAnswer) -> Bool? {
        let key = operation.key
        guard operation.keys.allSatisfy({ $0 == key }),
            let version = (0..<operation.stepCount).compactMap(answer.version).max()
        else { return nil }
        var isAsNew: Bool?
        replica.store.visitStoredEntry(forKey: key.span, in: KeySlot(of: key.span), extent: .outline) {
            held, stored in
            guard !held.isCollection, stored.count > CollectionExtent.briefByteCount else { return }
            isAsNew = held.version >= version
        }
        return isAsNew
    }

    /// Merges the copies that are patches or deltas; returns `false` when one does not follow what is held here.
    func mergeDifferences(
        among copies: [OrderedCopy], of forwarded: borrowing ForwardedRequest, at wall: WallTime
    ) -> Bool {
        for copy in copies
        where (copy.delta != nil || copy.metadata.isCollection) && replica.owns(forwarded.slot) {
            guard merge(copy, of: forwarded, at: wall) else { return false }
        }
        return true
    }

    /// Returns `false` when the copy needs a base that is not held here.
    private func merge(_ copy: OrderedCopy, of forwarded: borrowing ForwardedRequest, at wall: WallTime)
        -> Bool
    {
        guard let update = forwarded.operation.update(atStep: copy.step) else { return true }
        if let delta = copy.delta {
            return DeltaMerger(replica: replica).merge(delta, forKey: update.key.span, at: wall)
        }
        let sent: [UInt8]? = if case .store(let value) = update.value { value } else { nil }
        guard let stored = copy.bytes ?? sent else { return true }
        return merge(
            copy.metadata, stored.span, forKey: update.key.span, in: forwarded.slot, at: wall)
    }
}

extension CacheAnswer {
    /// The same if what was found is only a part of a value of that length; `nil` for the whole.
    func asPart(ofByteCount byteCount: Int?) -> CacheAnswer {
        guard case .found(var entry) = self else { return self }
        entry.wholeByteCount = byteCount
        return .found(entry)
    }

    /// The version that an update has made, or has found and reported; only a transaction has other steps than 0.
    func version(atStep step: Int) -> Version? {
        switch self {
        case .updated(let result): result.version ?? result.previous?.version
        case .decided(let steps?) where step < steps.count: steps[step].version(atStep: 0)
        case .decided, .found, .missing, .failed: nil
        }
    }
}

extension UpdateRule {
    /// Whether it may leave a tombstone of which its answer does not tell; a copy of the entry does.
    var hidesVersion: Bool { action == .delete && !isBlind }
}
