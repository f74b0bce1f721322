import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridReplication
package import GridStore
package import GridVersioning

/// Reads of this node's own memory, on the caller's thread.
extension Replica {
    /// What a read of this node's own memory found.
    package enum LocalVisit: Sendable {
        case visited
        /// This node owns the key, and knows that it has no value.
        case missing
        /// Other nodes have to be asked.
        case elsewhere

        /// Whether the result is final, so that no other node has to be asked.
        package var isAnswer: Bool { self != .elsewhere }
    }

    /// Hashes a key once, for all later operations on it.
    package func fingerprint(of key: Span<UInt8>) -> KeyFingerprint { store.fingerprint(of: key) }

    /// Hashes a key; `nil` unless this node owns it.
    package func fingerprint(ofOwned key: Span<UInt8>) -> KeyFingerprint? {
        let fingerprint = store.fingerprint(of: key)
        return owns(fingerprint.slot) ? fingerprint : nil
    }

    /// Prefetches into the CPU cache what is about to be read or written.
    package func prefetch(_ fingerprints: Span<KeyFingerprint>) { store.prefetch(fingerprints) }

    /// Calls `body` with the value of a live entry that this node owns; `hasPassed` says whether an expiry has been reached.
    ///
    /// The value is borrowed until `body` returns, which must be brief and must not call back.
    package func visitLocalValue(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, hasPassed: (WallTime) -> Bool,
        _ body: (Span<UInt8>) -> Void
    ) -> LocalVisit {
        visit(key, in: fingerprint.slot, hasPassed) {
            store.visitValue(forKey: key, fingerprint, hasPassed: hasPassed, body)
        }
    }

    /// Copies the value from the store or the near cache into `bytes`, unless it has the `known` version; returns whether there is one.
    ///
    /// It is fastest for an entry with a label. `hasExpired` judges the entry's expiry, and `hasPassed` other times. `now` is
    /// read only for the near cache.
    package func copyNearestValue(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, unless known: Version?,
        into bytes: inout [UInt8]?, at now: @autoclosure () -> Instant,
        hasPassed: (WallTime) -> Bool, hasExpired: (WallTime) -> Bool
    ) -> Bool {
        let local = visit(key, in: fingerprint.slot, hasPassed) {
            LabelledEntries.copyValue(
                forKey: key, fingerprint, from: store, unless: known, hasPassed: hasExpired, into: &bytes)
        }
        guard local == .elsewhere else { return local == .visited }
        guard let copy = servingCopy(ofKey: key, at: now(), hasPassed),
            copy.entry.expiry.map(hasExpired) != true
        else {
            return false
        }
        nearCache.countHit()
        if copy.entry.version != known { bytes = copy.entry.value }
        return true
    }

    /// The version under which this node holds exactly this value, in its store or near cache; it does not count as a read.
    package func version(holding value: [UInt8], forKey key: Span<UInt8>, at wall: WallTime) -> Version? {
        let slot = KeySlot(of: key)
        // A version always has the same value, so the lease need not be checked against the monotonic clock.
        var entry = servingCopy(ofKey: key, at: .zero) { $0 <= wall }?.entry
        if owns(slot), let form = answer(forKey: key, in: slot).form,
            case .found(let held) = answer(from: form, ofKey: key, at: wall)
        {
            entry = held
        }
        return entry?.value == value ? entry?.version : nil
    }

    /// Calls `body` with a part of the value of a live entry that this node owns, and with the entry's outline.
    package func visitLocalEntry(
        forKey key: Span<UInt8>, _ fingerprint: KeyFingerprint, part: ValuePart = .whole, at wall: WallTime,
        _ body: (Span<UInt8>, EntryOutline) -> Void
    ) -> LocalVisit {
        visit(key, in: fingerprint.slot, { $0 <= wall }) {
            store.visitEntry(forKey: key, fingerprint, part: part, at: wall, body) ? .found : .missing
        }
    }

    /// A copy of the entry of `key`, or a miss; `nil` when other nodes have to be asked.
    package func localAnswer(
        forKey key: Span<UInt8>, _ known: KeyFingerprint? = nil, part: ValuePart = .whole, at wall: WallTime
    ) -> CacheAnswer? {
        var (answer, hasItemMark) = (CacheAnswer.missing, false)
        let visit = visitLocalEntry(forKey: key, known ?? fingerprint(of: key), part: part, at: wall) {
            answer = .found(FoundEntry($0, of: $1))
            hasItemMark = $1.hasItemMark
        }
        if hasItemMark, part == .whole, let form = self.answer(forKey: key, in: KeySlot(of: key)).form {
            return self.answer(from: form, ofKey: key, at: wall)
        }
        return visit.isAnswer ? answer : nil
    }

    @inline(__always)
    private func visit(
        _ key: Span<UInt8>, in slot: KeySlot, _ hasPassed: (WallTime) -> Bool, lookUp: () -> ValueVisit
    ) -> LocalVisit {
        guard readable.contains(slot) else { return .elsewhere }
        // Read before the store, so that an entry which a handoff brings in between is not reported as missing.
        let isSynced = isSynced(slot)
        // The handoff may bring an older value before the one that this node has written meanwhile.
        guard _fastPath(isSynced) || hasPassed(recentWrites.end(of: key, in: store)) else {
            return .elsewhere
        }
        switch lookUp() {
        case .found: return .visited
        // The caller's slower path reports that the key holds a collection.
        case .collection: return .elsewhere
        case .missing: break
        }
        // An invalid key is not a miss; the caller's slower path reports the error.
        guard Self.isValid(keyByteCount: key.count) else { return .elsewhere }
        if isSynced, !snapshots.hold.isLoading { return .missing }
        // A known delete or expiry is a miss even in an unsynced slot; a value that has arrived just now is not.
        guard let held = store.metadata(forKey: key, in: slot) else { return .elsewhere }
        return held.isTombstone || held.expiry.map(hasPassed) ?? false ? .missing : .elsewhere
    }

    /// The client's answer for an entry of `key` that an owner holds.
    func answer(from form: StoredForm, ofKey key: Span<UInt8>, at wall: WallTime) -> CacheAnswer {
        guard form.metadata.isLive(at: wall), !isFenced(form, ofKey: key) else { return .missing }
        let maximum = store.configuration.maximumValueByteCount
        guard let value = form.value(maximumByteCount: maximum) else {
            return .failed(.valueTooLarge(byteCount: form.bytes.count, maximum: maximum))
        }
        let (metadata, label) = (form.metadata, form.metadata.isLabelled ? form.label?.bytes : nil)
        return .found(
            FoundEntry(
                value: value, version: metadata.version, expiry: metadata.expiry,
                kind: metadata.collectionKind, label: label))
    }

    /// Whether a flush or an invalidation that this node knows of has ended an entry.
    func isFenced(_ form: StoredForm, ofKey key: Span<UInt8>) -> Bool {
        store.isFlushed(form.metadata.version, ofKey: key)
            || form.metadata.isLabelled && form.label.map(tags.fences.covers) ?? true
    }

    /// The near copy of a key, if there is one that may still serve.
    package func nearCopy(ofKey key: Span<UInt8>, at now: Moment) -> FoundEntry? {
        nearCopy(ofKey: key, at: now.instant) { $0 <= now.wall }
    }

    /// The near copy of a key, for a caller that has not read the wall clock.
    package func nearCopy(ofKey key: Span<UInt8>, at now: Instant, hasPassed: (WallTime) -> Bool)
        -> FoundEntry?
    {
        guard let copy = servingCopy(ofKey: key, at: now, hasPassed) else { return nil }
        nearCache.countHit()
        return copy.entry
    }

    @inline(never)
    private func servingCopy(ofKey key: Span<UInt8>, at now: Instant, _ hasPassed: (WallTime) -> Bool)
        -> NearCache.Copy?
    {
        acceptsRequests ? nearCache.copy(ofKey: key, at: now, hasPassed: hasPassed) : nil
    }

    /// What this node answers a peer, or itself, about a key.
    ///
    /// With `readAt`, the lookup counts as a read at that time for eviction and statistics. A collection has no elements
    /// unless it is small or `extent` asks for them.
    package func answer(
        forKey key: Span<UInt8>, in slot: KeySlot, readAt wall: WallTime? = nil,
        extent: CollectionExtent? = nil
    ) -> ReplicaAnswer {
        // Read before the store, so that an entry which a handoff brings in between is not reported as missing.
        let isSynced = isSynced(slot)
        var answer = ReplicaAnswer.nothing(isSynced: isSynced)
        let extent = extent ?? wall.map { .visible(at: $0) } ?? .outline
        store.visitStoredEntry(forKey: key, in: slot, readAt: wall, extent: extent) { metadata, stored in
            answer = .held(StoredForm(metadata: metadata, copying: stored))
        }
        return answer
    }
}
