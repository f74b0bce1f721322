import GridCollections
import GridIdentity
import GridStore
import GridVersioning

/// What an outbox remembers of a changed key whose entry is in the store; further changes of the key are merged into it.
struct KeyChange: Sendable {
    let slot: KeySlot
    /// The latest version that was stored for it, if that is known.
    var version: Version?
    /// A version that the owner was sent before, if it needs only the difference.
    var delta: PriorVersion?
    /// Whether the entry is only being sent again or passed on, so that its age does not count as replication lag.
    var isRepetition = false
    /// Its place in the order of everything that was ever put into the outbox.
    var number: UInt64 = 0

    mutating func formJoin(_ other: KeyChange) {
        delta = delta.joined(with: other.delta)
        if let latest = other.version { version = max(version ?? latest, latest) }
        isRepetition = isRepetition && other.isRepetition
    }
}

/// The changed keys of an outbox in their order; adding one allocates nothing while there is room.
///
///     released │ in flight │ waiting
///                          ▲ cursor
///
/// Positions count from the first key ever. Keys with one hash are chained from the latest back, as in the window of LZ77, so a search
/// ends at the cursor and nothing is ever taken out of the index.
struct KeyLog: Sendable {
    /// Copies of consecutive keys, to be read outside the lock of the outbox.
    struct Group: Sendable {
        static var maximumCount: Int { PrefetchGroup.count }

        fileprivate(set) var changes: [(change: KeyChange, key: Range<Int>)] = []
        fileprivate(set) var keys = ByteBuffer()
    }

    private struct Record: Sendable {
        var change: KeyChange
        /// The range of the key's bytes, counted from the first byte that the log has ever held.
        let key: Range<Int>
        let hash: UInt32
        /// The position of the record before it in its chain.
        var earlier = -1
    }

    /// Capacity beyond this many records was needed for a burst, and is freed when few keys are left.
    private static var maximumKeptCount: Int { 1_024 }
    /// The least number of hash chains, which must be a power of two.
    private static var minimumChainCount: Int { 16 }

    /// The position of the first key that waits.
    private(set) var cursor = 0

    private var records: [Record] = []
    private var keys = ByteBuffer()
    private var removedCount = 0
    private var removedByteCount = 0
    /// The position of the latest record of each chain; a power of two of them, and no fewer than records.
    private var chains: [Int] = []

    /// How many keys wait.
    var count: Int { removedCount + records.count - cursor }

    /// How many bytes these keys have.
    var keyByteCount: Int { count == 0 ? 0 : keys.count - range(at: cursor).lowerBound }

    /// About how much memory they take.
    var byteCount: Int { keyByteCount + count * 2 * (MemoryLayout<Record>.stride + 8) }

    var firstNumber: UInt64? { count == 0 ? nil : self[cursor].number }

    subscript(position: Int) -> KeyChange { records[position - removedCount].change }

    func key(at position: Int) -> [UInt8] { [UInt8](copying: keys.span.extracting(range(at: position))) }

    /// The latest position of `key` from `start` on that `isIncluded`.
    @inline(__always)
    func position(of key: Span<UInt8>, hash: UInt32, from start: Int, where isIncluded: (Int) -> Bool) -> Int?
    {
        var position = chains.isEmpty ? -1 : chains[Int(hash) & (chains.count - 1)]
        while position >= max(start, removedCount) {
            if records[position - removedCount].hash == hash,
                hasEqualBytes(keys.span.extracting(range(at: position)), key), isIncluded(position)
            {
                return position
            }
            position = records[position - removedCount].earlier
        }
        return nil
    }

    /// Joins `change` with what waits under `key`; returns `false` if nothing does.
    mutating func join(_ change: KeyChange, forKey key: Span<UInt8>, hash: UInt32) -> Bool {
        guard let position = position(of: key, hash: hash, from: cursor, where: { _ in true }) else {
            return false
        }
        records[position - removedCount].change.formJoin(change)
        return true
    }

    mutating func append(_ change: KeyChange, forKey key: Span<UInt8>, hash: UInt32) {
        if records.count == chains.count { rebuildIndex() }
        let start = removedByteCount + keys.count
        let earlier = exchange(&chains[Int(hash) & (chains.count - 1)], with: removedCount + records.count)
        keys.append(copying: key)
        records.append(Record(change: change, key: start..<start + key.count, hash: hash, earlier: earlier))
    }

    /// Moves the cursor over the next keys whose numbers are below `bound`, and makes them the `group`.
    mutating func take(below bound: UInt64, into group: inout Group) {
        group.changes.removeAll(keepingCapacity: true)
        group.keys.truncate(to: 0)
        guard count > 0 else { return }
        let start = range(at: cursor).lowerBound
        while count > 0, group.changes.count < Group.maximumCount, self[cursor].number < bound {
            let key = range(at: cursor)
            group.changes.append((self[cursor], key.lowerBound - start..<key.upperBound - start))
            cursor += 1
        }
        group.keys.append(
            copying: keys.span.extracting(start..<start + (group.changes.last?.key.upperBound ?? 0)))
    }

    /// Lets the keys that were taken last wait again; one that has changed meanwhile then waits twice.
    mutating func giveBack(_ count: Int) {
        cursor -= count
        assert(cursor >= removedCount, "\(count) keys are given back that were released")
    }

    /// Lets the log drop the keys before `position`, which are no longer needed.
    mutating func release(before position: Int) {
        assert(position <= cursor, "keys up to \(position) are released that wait from \(cursor) on")
        let count = position - removedCount
        guard count > 0, count * 2 >= records.count else { return }
        let byteCount = range(at: position - 1).upperBound
        records.removeFirst(count)
        keys.removeFirst(byteCount)
        (removedCount, removedByteCount) = (position, removedByteCount + byteCount)
        guard chains.count > Self.maximumKeptCount, records.count <= Self.maximumKeptCount / 8 else { return }
        let former = exchange(&keys, with: ByteBuffer())
        keys.append(copying: former.span)
        records = records.map { $0 }
        rebuildIndex()
    }

    private func range(at position: Int) -> Range<Int> {
        let key = records[position - removedCount].key
        return key.lowerBound - removedByteCount..<key.upperBound - removedByteCount
    }

    @inline(never)
    private mutating func rebuildIndex() {
        var capacity = Self.minimumChainCount
        while capacity <= records.count { capacity *= 2 }
        chains = Array(repeating: -1, count: capacity)
        for index in records.indices {
            let chain = Int(records[index].hash) & (capacity - 1)
            records[index].earlier = exchange(&chains[chain], with: removedCount + index)
        }
    }
}
