import GridDeterminism

/// How newcomers are told from what is in use.
extension Shard {
    /// How many newcomers are judged at a time: a few more than needed, for the writes that follow.
    private static var judgedCount: Int { 16 }

    /// How a new entry is marked: as a newcomer, unless its key went not long ago.
    mutating func newcomerMarks(_ fingerprint: KeyFingerprint) -> Entry.Marks {
        guard probation.isActive else { return .held }
        guard probation.recall(fingerprint.hash) else { return [.held, .newcomer] }
        counters.returnCount += 1
        return .held
    }

    /// Puts an entry that is marked as a newcomer at the end of the queue.
    mutating func putOnProbation(_ reference: EntryReference, _ fingerprint: KeyFingerprint) {
        let newcomer = Probation.Newcomer(
            reference: reference, keyHash: UInt32(truncatingIfNeeded: fingerprint.hash))
        guard let oldest = probation.append(newcomer), let entry = entry(of: oldest)?.entry else { return }
        establish(entry, at: oldest.reference)
    }

    /// Lets the oldest newcomers stay or go; returns how many it looked at.
    mutating func judgeNewcomers(at now: WallTime) -> Int {
        for judgedCount in 0..<Self.judgedCount {
            guard let newcomer = probation.popFirst() else { return judgedCount }
            guard let (entry, fingerprint) = entry(of: newcomer) else { continue }
            if entry.marks.contains(.used), !entry.isExpired(at: now) {
                entry.remove(.used)
                establish(entry, at: newcomer.reference)
                continue
            }
            if entry.isExpired(at: now) {
                counters.expirationCount += 1
            } else {
                counters.evictionCount += 1
                probation.remember(fingerprint.hash)
            }
            drop(newcomer.reference, at: now)
        }
        return Self.judgedCount
    }

    /// Begins to remember newcomers, or adapts what is remembered to the limit, if there can be memory for it.
    mutating func resizeProbation(at now: WallTime) {
        let limitInBytes = budget.reachableLimitInBytes
        let byteCount = Probation.byteCount(limitInBytes: limitInBytes, entryCount: index.count)
        let missing = byteCount - probation.byteCount
        guard missing <= 0 || makeRoom(for: .bytes(missing), at: now) else { return }
        while probation.count > Probation.queueCapacity(limitInBytes) { _ = judgeNewcomers(at: now) }
        budget.giveBack(probation.byteCount)
        probation.resize(limitInBytes: limitInBytes, entryCount: index.count)
        budget.take(probation.byteCount)
    }

    /// Ends the probation of an entry.
    private mutating func establish(_ entry: Entry, at reference: EntryReference) {
        entry.remove(.newcomer)
        counters.probationByteCount -= arena.placeByteCount(of: reference)
    }

    /// The entry that a newcomer's record was made for, if it is still there and on probation.
    private func entry(of newcomer: Probation.Newcomer) -> (entry: Entry, fingerprint: KeyFingerprint)? {
        guard arena.isPlace(newcomer.reference) else { return nil }
        let entry = arena.entry(at: newcomer.reference)
        guard entry.marks.isSuperset(of: [.held, .newcomer]) else { return nil }
        let fingerprint = fingerprint(of: entry)
        guard UInt32(truncatingIfNeeded: fingerprint.hash) == newcomer.keyHash else { return nil }
        return (entry, fingerprint)
    }
}
