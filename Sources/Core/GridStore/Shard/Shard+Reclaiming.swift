/// How places are used again while others read without the lock.
extension Shard {
    /// Puts a place aside that the index refers to no more.
    ///
    /// It may be used again as it is, unless its page is to become empty.
    @inline(__always)
    mutating func retire(_ entry: Entry, at reference: EntryReference, isReusable: Bool = true) {
        // A reader may mark it as used in between, which means nothing any more.
        entry.marks = []
        let byteCount = entry.byteCount
        let sizeClass = isReusable ? arena.classes.sizeClass(forByteCount: byteCount) : nil
        retired.append(
            .init(reference: reference, sizeClass: UInt32(truncatingIfNeeded: sizeClass ?? 0)),
            byteCount: byteCount)
    }

    /// When many places were given up, keeps those at hand that no reader sees any more, and frees the ones before.
    @inline(__always)
    mutating func reclaimIfDue() {
        if retired.isDue || retired.waitingByteCount > settings.retiredLimitInBytes { reclaimSome() }
    }

    @inline(never)
    private mutating func reclaimSome() {
        freeUnseen()
        _ = retired.advance(readers, ofShard: number, patience: 4, isUrgent: false)
    }

    /// Frees all that no reader sees any more; with more `patience` it asks them more often.
    ///
    /// When nobody else reads, nothing is left: a store that is used by one thread behaves the same in every run.
    mutating func reclaimAll(patience: Int = 4) {
        repeat {
            freeUnseen()
        } while retired.advance(
            readers, ofShard: number, patience: patience, isUrgent: true)
        // A place was given up after each reference that left the index, and has waited for everybody who was there.
        if retired.isEmpty { index.releasePages(budget: &budget) }
    }

    private mutating func freeUnseen() {
        while let reference = retired.popUnseen() { arena.free(reference, budget: &budget) }
    }
}
