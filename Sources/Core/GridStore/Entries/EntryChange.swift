package import GridDeterminism
package import GridVersioning

/// What a caller of ``ShardedStore/update(forKey:_:at:newValue:readsValue:compresses:within:decide:)`` decided.
package enum EntryChange: Hashable, Sendable {
    /// Leave the entry as it is.
    case none
    /// Store the new value.
    case store(version: Version, expiry: WallTime?)
    /// Store the new value on the condition that the key had none, which is how locks are taken.
    case claim(version: Version, expiry: WallTime?)
    /// Store the new value in place of one that the writer has read; this case and the next three keep the entry's label.
    case swap(version: Version, expiry: WallTime?)
    /// Store this value, which was derived from the old one; it is not compressed, because the shard is locked meanwhile.
    case rewrite([UInt8], version: Version, expiry: WallTime?)
    /// Store the decimal digits of this number.
    case number(Int64, version: Version, expiry: WallTime?)
    /// Put these pieces over the value of the live entry. The result is not compressed.
    case splice([ValuePiece], version: Version, expiry: WallTime?)
    /// Keep the value of the live entry under a new version and expiry. Without a live entry nothing happens.
    case changeExpiry(version: Version, expiry: WallTime?)
    /// Write a tombstone.
    case delete(version: Version)
    /// Carry out the ``CollectionOperation`` that is the new value.
    case operate(CollectionChange)

    /// Whether the change may take or renew a client's lock; a swap that stores a label comes from a loader and does not count.
    @inline(__always)
    func mayTakeLock(storedAs encoding: EntryMetadata.Encoding) -> Bool {
        if case .claim = self { return true }
        if case .labelled = encoding { return false }
        return if case .swap = self { true } else { false }
    }

    /// Calls `decide` with the metadata and live value of `held`, which has none if it `hasEnded`; the shard must be locked.
    init(
        of held: Entry?, hasEnded: Bool, _ dictionary: LZ4Dictionary, _ fences: @autoclosure () -> TagFences,
        readsValue: Bool,
        at now: WallTime, _ decide: ShardedStore.EntryDecision
    ) {
        if let held, held.isInvalidated(by: fences()) {
            self = decide(.tombstone(version: held.version), nil)
            return
        }
        let isLive = !hasEnded && held?.isLive(at: now) == true
        guard let held, isLive, readsValue || held.isRawValue else {
            self = decide(held?.metadata, isLive ? Span() : nil)
            return
        }
        guard !held.isCollection else {
            self = held.visitCollection(.outline) { decide(held.metadata, $0) }
            return
        }
        self = held.withStoredEntry(dictionary) { $0.withValue { decide(held.metadata, $0) } }
    }
}
