/// Why a store refused a write.
///
/// Even where a case says that nothing changed, a failed merge of a replica or write of a collection may evict the key's older entry.
package enum StoreError: Error, Hashable, Sendable {
    /// The key is longer than an entry can name. Nothing changed.
    case keyTooLong(byteCount: Int, maximumByteCount: Int)
    /// The value, uncompressed or as it claims to expand, is larger than configured. Nothing changed.
    case valueTooLarge(byteCount: Int, maximumByteCount: Int)
    /// The entry would take more than the index leaves of an equal share of the memory limit. Nothing changed. A larger
    /// memory limit or fewer shards make room for it.
    case entryExceedsShard(byteCount: Int, maximumByteCount: Int)
    /// Compressed bytes do not expand to the size they claim. Nothing changed; the sender is at fault.
    case corruptCompression(claimedByteCount: Int)
    /// Evicting everything that may be evicted did not free enough. Other entries, and the older entry under the
    /// key, may have been evicted on the way.
    case noRoom(neededByteCount: Int, limitInBytes: Int)
    /// The values that the ``EvictionPolicy`` does not allow to evict leave no room for this write. Nothing changed.
    case outOfMemory
}
