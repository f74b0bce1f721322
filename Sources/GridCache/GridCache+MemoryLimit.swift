internal import GridNode
internal import GridStore

extension GridCache {
    /// How much memory entries and their indexes may take, in bytes.
    ///
    /// At first it is ``Options/memoryLimitInBytes``.
    public var memoryLimitInBytes: Int { replica.store.memoryLimitInBytes }

    /// Changes ``memoryLimitInBytes`` while the member serves.
    ///
    /// A lower limit evicts what was not used lately, a little at a time, so that requests do not wait for it. It returns when that is done.
    /// A restart begins with ``Options/memoryLimitInBytes`` again.
    ///
    /// - Throws: ``GridCacheError/invalidOptions(_:)`` with the limits that are possible: the largest value must still fit, and each
    ///   shard needs some memory.
    /// - Complexity: O(what is evicted).
    public func setMemoryLimit(_ byteCount: Int) throws(GridCacheError) {
        guard !replica.store.setMemoryLimit(byteCount, at: wall) else { return }
        let limits = replica.store.possibleMemoryLimits
        throw .invalidOptions([
            "memoryLimitInBytes can only be changed to between \(limits.lowerBound) and "
                + "\(limits.upperBound), not \(byteCount)"
        ])
    }
}
