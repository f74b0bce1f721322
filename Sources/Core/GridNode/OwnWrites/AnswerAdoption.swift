import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// Applies the answer to a forwarded request at the entry node, so that this node reads its own writes.
struct AnswerAdoption {
    let replica: Replica

    /// Whether this node must store a new entry of the slot before it answers the user.
    ///
    /// Record the write in ``RecentWrites`` first. If this node gains the slot meanwhile, its reads then go to the primary.
    func merges(_ slot: KeySlot) -> Bool { replica.owns(slot) && !PlantedDefect.unappliedOwnWrite.isPlanted }

    /// Records the oldest version that this node's users may read from now on, if writes are recorded by key.
    ///
    /// Pass `nil` if only the primary knows the version; this node's clock then serves as the bound.
    func note(_ version: Version?, for key: KeyFingerprint, at wall: WallTime) {
        guard replica.recentWrites.isByKey else { return }
        replica.recentWrites.note(
            version ?? Version(timestamp: replica.clock.stamp(at: wall), origin: replica.origin).lost,
            for: key, at: wall)
    }

    /// Merges an ``EntryNodeCopy`` that is not a delta; returns `false` for a patch whose base version this node lacks.
    func merge(
        _ metadata: EntryMetadata, _ stored: Span<UInt8>, forKey key: Span<UInt8>, in slot: KeySlot,
        at wall: WallTime
    ) -> Bool {
        replica.merge(key: key, in: slot, metadata: metadata, stored: stored, at: wall) != .lacksBase
    }

    /// Whether a read has to be repeated, because this node would report a miss that the primary's next answer could contradict.
    ///
    /// Either the entry has expired in transit, and the primary may have renewed it, or a flush or a tag invalidation has reached
    /// this node before the primary. A fault can make the primary miss a fence, so the caller limits that wait with
    /// `awaitsFences`.
    func isOvertaken(
        _ form: StoredForm, ofKey key: Span<UInt8>, askedAt: WallTime, awaitsFences: Bool, at wall: WallTime
    ) -> Bool {
        form.metadata.isLive(at: askedAt)
            && (!form.metadata.isLive(at: wall) || awaitsFences && replica.isFenced(form, ofKey: key))
    }

    /// Takes the entry that an ordered read has found at another member, so that later reads see nothing older.
    func keep(_ form: StoredForm, ofKey key: Span<UInt8>, in slot: KeySlot, at wall: WallTime) {
        if replica.owns(slot) { _ = merge(form.metadata, form.bytes.span, forKey: key, in: slot, at: wall) }
    }

    /// Whether the primary's answer to a plain read lacks a write that another member has executed for this node.
    ///
    /// If the primary lacks a version that it assigned itself, it has evicted the entry, and its answer stands.
    func missesOwnWrite(_ form: StoredForm?, ofKey key: Span<UInt8>, in slot: KeySlot, at wall: WallTime)
        -> Bool
    {
        guard let written = replica.recentWrites.exactVersion(ofKey: key, at: replica, wall) else {
            return false
        }
        return form?.metadata.version ?? .least < written
            && written.origin != replica.ownership.primaryOrigin(of: slot)
    }

    /// Notifies this node's blocked clients and watchers of a write that another member has executed.
    ///
    /// If the entry `isMerged`, the merge has notified the watchers already.
    func announce(_ answer: CacheAnswer, ofKey key: Span<UInt8>, isMerged: Bool, wakesWaiters: Bool = true) {
        guard _slowPath(replica.audience.exists) else { return }
        // For a script with one key, the first step holds the change of that key.
        if case .decided(let steps?) = answer {
            return announce(steps[0], ofKey: key, isMerged: isMerged, wakesWaiters: wakesWaiters)
        }
        // A blocked client must not be woken by its own attempt, which found nothing.
        if wakesWaiters, !answer.leavesCollectionUnchanged { replica.waits.noteChange(ofKey: key) }
        guard case .updated(let result) = answer, let version = result.version else { return }
        if !isMerged { replica.changeWatch.noteChange(ofKey: key, to: version) }
    }

    // MARK: Forwarded requests

    /// Makes the outcome of a forwarded request visible to every reader at this node, and returns the answer for the user.
    func adopt(
        _ answer: ForwardedAnswer, of forwarded: borrowing ForwardedRequest, isDecidedHere: Bool,
        at wall: WallTime
    )
        -> CacheAnswer?
    {
        let operation = forwarded.operation
        if replica.recentWrites.isByKey {
            note(answer, of: forwarded, at: wall)
        } else if forwarded.history.hasDetoured {
            noteStandIn(answer, of: forwarded, at: wall)
        }
        let mayRemove = operation.mayRemove
        for slot in forwarded.slots {
            replica.recentWrites.noteWrite(
                in: slot, isHeldHere: operation.isPlainRead || isDecidedHere && replica.owns(slot),
                mayRemove: mayRemove, at: wall)
        }
        if replica.nearCache.isEnabled, !operation.isPlainRead {
            for key in operation.keys { replica.nearCache.removeCopy(ofKey: key.span) }
        }
        switch answer {
        case .decided(let decided, let copies):
            guard !isDecidedHere, operation.isUpdate else { return decided }
            for copy in copies where !copy.isMerged { _ = merge(copy, of: forwarded, at: wall) }
            guard replica.audience.exists else { return decided }
            let steps: [CacheAnswer]? = if case .decided(let steps) = decided { steps } else { nil }
            let isLeasing = operation.labelling == .leasing
            for step in 0..<operation.stepCount {
                guard let key = operation.update(atStep: step)?.key else { continue }
                announce(
                    steps?[step] ?? decided, ofKey: key.span,
                    isMerged: !copies.isEmpty && merges(KeySlot(of: key.span)),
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
        case .unsettled, .again, .notPrimary, .inDoubt, .postponed:
            return nil
        }
    }

    /// Records the versions of a write that a stand-in may have executed; without zones no other write is recorded by key.
    private func noteStandIn(
        _ answer: ForwardedAnswer, of forwarded: borrowing ForwardedRequest, at wall: WallTime
    ) {
        guard case .decided(let decided, _) = answer else { return }
        for step in 0..<forwarded.operation.stepCount {
            guard let key = forwarded.operation.update(atStep: step)?.key,
                let version = decided.version(atStep: step)
            else { continue }
            replica.recentWrites.note(version, for: replica.fingerprint(of: key.span), at: wall)
            // This keeps reads of the key out of request batches, whose replies are not compared with the version.
            replica.recentWrites.noteUnordered(in: forwarded.slot, at: wall)
        }
    }

    private func note(_ answer: ForwardedAnswer, of forwarded: borrowing ForwardedRequest, at wall: WallTime)
    {
        let operation = forwarded.operation
        if case .read(let key, isThorough: true) = operation, case .read(let form, _, _, _) = answer {
            note(form?.metadata.version, for: replica.fingerprint(of: key.span), at: wall)
        }
        guard case .decided(let decided, let copies) = answer, operation.isUpdate else { return }
        // A later request must not overtake the write on its way from the near owner to the primary.
        if forwarded.options.nearFloor != nil {
            replica.recentWrites.noteUnordered(in: forwarded.slot, at: wall)
        }
        for step in 0..<operation.stepCount {
            guard let update = operation.update(atStep: step), !update.isRead else { continue }
            let key = update.key
            let version = decided.version(atStep: step) ?? copies.first { $0.step == step }?.metadata.version
            note(version, for: replica.fingerprint(of: key.span), at: wall)
        }
    }

    /// Makes the answer to `WATCH` from what the primary has found, ignoring this node's clock and fences.
    ///
    /// The primary checks the watch later, and it also answers the reads that precede the transaction.
    private func watched(_ held: EntryMetadata?, absentSince: HybridTimestamp?) -> CacheAnswer {
        if let absentSince {
            let version = Version(timestamp: absentSince, origin: replica.origin)
            return .found(FoundEntry(value: [], version: version, expiry: nil, isRemoved: true))
        }
        guard let held, !held.isTombstone else { return .missing }
        return .found(
            FoundEntry(value: [], version: held.version, expiry: held.expiry, kind: held.collectionKind))
    }

    /// Whether this node's copy is at least as new as `answer`; `nil` unless the operation's only key holds a large string here.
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

    /// Merges the copies that are patches or deltas; returns `false` when this node lacks the base version of one.
    func mergeDifferences(
        among copies: inout [OrderedCopy], of forwarded: borrowing ForwardedRequest, at wall: WallTime
    ) -> Bool {
        for (index, copy) in copies.enumerated() where copy.delta != nil || copy.metadata.isCollection {
            guard let isMerged = merge(copy, of: forwarded, at: wall) else { continue }
            guard isMerged else { return false }
            copies[index].isMerged = true
        }
        return true
    }

    /// Returns `false` when the copy needs a base version that this node lacks, and `nil` when it has no use for the copy.
    private func merge(_ copy: OrderedCopy, of forwarded: borrowing ForwardedRequest, at wall: WallTime)
        -> Bool?
    {
        guard let update = forwarded.operation.update(atStep: copy.step) else { return nil }
        let slot = KeySlot(of: update.key.span)
        guard merges(slot) else { return nil }
        if let delta = copy.delta {
            return DeltaMerger(replica: replica).merge(delta, forKey: update.key.span, at: wall)
        }
        let sent: [UInt8]? = if case .store(let value) = update.value { value } else { nil }
        guard let stored = copy.bytes ?? sent else { return nil }
        return merge(
            copy.metadata, stored.span, forKey: update.key.span, in: slot, at: wall)
    }
}

extension CacheAnswer {
    /// This answer, marked as holding only a part of a value of `byteCount` bytes; `nil` means the whole value.
    func asPart(ofByteCount byteCount: Int?) -> CacheAnswer {
        guard case .found(var entry) = self else { return self }
        entry.wholeByteCount = byteCount
        return .found(entry)
    }

    /// The version that an update has written, or has found and reported; `step` is 0 except in a transaction.
    func version(atStep step: Int) -> Version? {
        switch self {
        case .updated(let result): result.version ?? result.previous?.version
        case .decided(let steps?) where step < steps.count: steps[step].version(atStep: 0)
        case .decided, .found, .missing, .failed: nil
        }
    }
}

extension UpdateRule {
    /// Whether the update may leave a tombstone whose version is missing from its answer, and comes only with a
    /// copy of the entry.
    var hidesVersion: Bool { action == .delete && !isBlind }
}
