/// The bytes that one shard may use and those that it uses.
struct MemoryBudget {
    private let reserve: MemoryReserve
    /// What the shard has of the store's limit.
    private(set) var limitInBytes: Int
    private(set) var usedByteCount = 0
    /// The most that was ever used at a time.
    private(set) var peakByteCount = 0

    init(limitInBytes: Int, reserve: MemoryReserve) {
        self.limitInBytes = limitInBytes
        self.reserve = reserve
    }

    /// What the limit would be if the shard took all that no other has.
    var reachableLimitInBytes: Int {
        min(limitInBytes + max(0, reserve.byteCount), StoreConfiguration.maximumShardByteCount)
    }

    /// Returns whether there is room for `byteCount` more bytes, after taking what is missing from the reserve.
    mutating func findRoom(for byteCount: Int) -> Bool {
        let missing = usedByteCount + byteCount - limitInBytes
        guard missing > 0 else { return true }
        guard limitInBytes + missing <= StoreConfiguration.maximumShardByteCount, reserve.take(missing) else {
            return false
        }
        limitInBytes += missing
        return true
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

    /// Gives `byteCount` bytes back.
    mutating func giveBack(_ byteCount: Int) {
        precondition(byteCount <= usedByteCount, "\(byteCount) of \(usedByteCount) bytes given back")
        usedByteCount -= byteCount
    }

    /// Raises the limit to `byteCount` at least, whether or not the reserve has so much: then others have to give it up.
    mutating func claim(limitInBytes byteCount: Int) {
        guard byteCount > limitInBytes else { return }
        reserve.add(limitInBytes - byteCount)
        limitInBytes = byteCount
    }

    /// Lowers the limit as far as the memory is not in use, down to `byteCount` at most; returns by how much.
    @discardableResult
    mutating func release(downTo byteCount: Int) -> Int {
        let surplus = limitInBytes - max(byteCount, usedByteCount)
        guard surplus > 0 else { return 0 }
        limitInBytes -= surplus
        reserve.add(surplus)
        return surplus
    }
}
