/// The bytes that one shard may use and those that it uses.
struct MemoryBudget {
    private let reserve: MemoryReserve
    private var equalShareInBytes = 0
    /// The shard's current part of the store's limit.
    private(set) var limitInBytes: Int { didSet { updateHugeEntryByteCount() } }
    /// Up to this limit the shard gets memory even from an empty reserve; other shards may use that memory until it is needed.
    private(set) var guaranteeInBytes = 0
    /// The size above which an entry is freed before its replacement is allocated: at most a 32nd of an equal share, and an eighth of
    /// the shard's limit or guarantee.
    ///
    /// It is cached, because every write reads it.
    private(set) var hugeEntryByteCount = 0
    private(set) var usedByteCount = 0
    /// The most that was ever used at a time.
    private(set) var peakByteCount = 0

    init(limitInBytes: Int, reserve: MemoryReserve) {
        self.limitInBytes = limitInBytes
        self.reserve = reserve
    }

    /// The limit if the shard took the whole reserve, or its guarantee if that is more.
    var reachableLimitInBytes: Int {
        min(
            max(limitInBytes + max(0, reserve.byteCount), guaranteeInBytes),
            StoreConfiguration.maximumShardByteCount)
    }

    mutating func setGuarantee(_ byteCount: Int, equalShareInBytes: Int) {
        guaranteeInBytes = byteCount
        self.equalShareInBytes = equalShareInBytes
        updateHugeEntryByteCount()
    }

    /// Returns whether there is room for `byteCount` more bytes, after taking what is missing from the reserve.
    ///
    /// Within the guarantee it overdraws the reserve; see ``MemoryLimit/repayOverdraft(at:)``.
    mutating func findRoom(for byteCount: Int) -> Bool {
        let missing = usedByteCount + byteCount - limitInBytes
        return missing <= 0 || raiseLimit(by: missing)
    }

    @inline(never)
    private mutating func raiseLimit(by byteCount: Int) -> Bool {
        guard limitInBytes + byteCount <= StoreConfiguration.maximumShardByteCount else { return false }
        if !reserve.take(byteCount) {
            guard limitInBytes + byteCount <= guaranteeInBytes else { return false }
            reserve.overdraw(byteCount)
        }
        limitInBytes += byteCount
        return true
    }

    /// Makes room for `byteCount` more bytes whatever the reserve has; returns `false` when a shard cannot be so large.
    mutating func overdraw(for byteCount: Int) -> Bool {
        let missing = usedByteCount + byteCount - limitInBytes
        guard missing > 0 else { return true }
        guard limitInBytes + missing <= StoreConfiguration.maximumShardByteCount else { return false }
        reserve.overdraw(missing)
        limitInBytes += missing
        return true
    }

    /// Raises the limit for a page that replaces another one, which must be freed before the shard is unlocked.
    mutating func beginReplacement(byteCount: Int) { limitInBytes += byteCount }

    mutating func endReplacement(byteCount: Int) {
        limitInBytes -= byteCount
        precondition(usedByteCount <= limitInBytes, "\(usedByteCount) bytes are used after a replacement")
    }

    /// Takes `byteCount` bytes.
    ///
    /// - Precondition: there is room for them.
    mutating func take(_ byteCount: Int) {
        precondition(
            usedByteCount + byteCount <= limitInBytes,
            "\(byteCount) more bytes than \(usedByteCount) exceed the limit \(limitInBytes)")
        usedByteCount += byteCount
        peakByteCount = max(peakByteCount, usedByteCount)
    }

    mutating func giveBack(_ byteCount: Int) {
        precondition(byteCount <= usedByteCount, "\(byteCount) of \(usedByteCount) bytes given back")
        usedByteCount -= byteCount
    }

    /// Returns unused memory to the reserve by lowering the limit, but not below `byteCount`; returns by how much.
    @discardableResult
    mutating func release(downTo byteCount: Int) -> Int {
        let surplus = limitInBytes - max(byteCount, usedByteCount)
        guard surplus > 0 else { return 0 }
        limitInBytes -= surplus
        reserve.add(surplus)
        return surplus
    }

    private mutating func updateHugeEntryByteCount() {
        hugeEntryByteCount = min(equalShareInBytes >> 5, max(limitInBytes, guaranteeInBytes) >> 3)
    }
}
