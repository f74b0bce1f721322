import GridIdentity
import GridVersioning
private import Synchronization

/// The entry of a large collection before a shard adopts it.
///
/// Such an entry begins a mapping of its own, and grows into the address space behind it, so that no write has to copy it. It is charged
/// to the store's reserve instead of a shard, whose share of the memory it may exceed several times.
///
/// Memory safety: `address` is that of memory of the pool, which this object owns until ``relinquish()``. One thread at a time uses it.
@safe final class GrowableEntry: Sendable {
    private let address: Atomic<UInt>
    private let pool: MemoryPool
    private let reservedByteCount: Int

    /// `nil` if the system grants no address space for so many stored bytes.
    init?(forKey key: Span<UInt8>, of kind: CollectionKind, reserving byteCount: Int, in pool: MemoryPool) {
        let ownByteCount = Entry.byteCount(keyByteCount: key.count, storedByteCount: 0, encoding: .raw)
        guard let start = unsafe pool.reserve(byteCount: ownByteCount + byteCount, usable: ownByteCount + 16)
        else { return nil }
        address = Atomic(UInt(bitPattern: start))
        (self.pool, reservedByteCount) = (pool, byteCount)
        let metadata = EntryMetadata(version: .least, expiry: nil, encoding: .collection(kind))
        entry.write(key: key, slotIndex: 0, metadata: metadata, stored: Span(), marks: [])
    }

    deinit { if let start = unsafe relinquish() { unsafe pool.free(start) } }

    var entry: Entry {
        guard let start = unsafe UnsafeMutableRawPointer(bitPattern: address.load(ordering: .relaxed)) else {
            preconditionFailure("a shard has adopted the entry")
        }
        return unsafe Entry(at: start)
    }

    /// The memory for a new collection, with room for its header; it is valid while this object or the adopting shard has the entry.
    func makeImage() -> ImageMemory {
        let bytes = unsafe UnsafeMutableRawBufferPointer(mutating: UnsafeRawBufferPointer(entry.storedBytes))
        var image = unsafe ImageMemory(borrowing: bytes)
        image.growth.reservedByteCount = UInt32(reservedByteCount)
        _ = image.allocate(MemoryLayout<CollectionBody.Header>.size)
        let freePages = FreePages(in: &image)
        image.growth.freePages = freePages
        return image
    }

    /// The collection that was last saved; the caller must keep this object while it uses it.
    func open() -> CollectionBody {
        guard let body = entry.body else { preconditionFailure("no collection has been saved") }
        return body
    }

    /// Saves a collection whose memory is that of ``makeImage()``; returns `false` if it has outgrown the mapping.
    func save(_ body: inout CollectionBody) -> Bool {
        guard body.memory.isBorrowed else { return false }
        body.saveHeader()
        entry.extend(to: body.memory.capacity, in: pool)
        return true
    }

    /// Hands the memory over to the caller, who has to return it to the pool.
    func relinquish() -> UnsafeMutableRawPointer? {
        unsafe UnsafeMutableRawPointer(bitPattern: address.exchange(0, ordering: .relaxed))
    }
}
