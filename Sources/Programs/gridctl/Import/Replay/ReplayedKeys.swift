import GridCommandLine
import GridRDB

/// All keys of a replay: those in use in memory, and the others in a ``ScratchTable``.
///
/// Each time the cache has grown by a step, the keys that were not used during that step are written out. So memory use depends
/// on the large values that are in use, not on the number of keys.
final class ReplayedKeys {
    private final class Slot {
        let entry = ReplayedEntry()
        var weight = 0
        var isRecent = true
    }

    private static let stepByteCount = 2 << 20
    private static let slotByteCount = 256

    let limits: RDBLimits
    private let table: ScratchTable
    private var cache: [ScratchTable.Name: Slot] = [:]
    /// The cache slots that the current command has used.
    private var used: [Slot] = []
    private var weight = 0
    private var weightAfterEviction = 0
    /// A database is a space of the table, so `FLUSHDB` and `SWAPDB` touch no key.
    private var spaces: [UInt64: Int] = [:]
    private var spaceCount = 0

    init(within limits: RDBLimits) throws(CommandProblem) {
        (self.limits, table) = (limits, try ScratchTable())
    }

    /// Takes a key of a dump.
    func load(_ entry: RDBFileReader.Entry) throws(CommandProblem) {
        try evict(keepingRecent: false)
        let record = ReplayedRecord(outcome: .known(entry.content), expiry: entry.expiry)
        try table.put(record.bytes, under: name(of: entry.key, in: entry.database))
    }

    /// The entry is valid until ``settle()``.
    func entry(_ key: [UInt8], in database: UInt64) throws(CommandProblem) -> ReplayedEntry {
        let name = name(of: key, in: database)
        let slot = cache[name] ?? Slot()
        if cache.updateValue(slot, forKey: name) == nil {
            slot.entry.record = try table.value(under: name).map { ReplayedRecord($0) }
            weight += Self.slotByteCount + key.count
        }
        slot.isRecent = true
        used.append(slot)
        return slot.entry
    }

    /// Ends a command.
    func settle() throws(CommandProblem) {
        for slot in used {
            slot.entry.settle(within: limits)
            weight += slot.entry.weight - slot.weight
            slot.weight = slot.entry.weight
        }
        used.removeAll(keepingCapacity: true)
        weightAfterEviction = min(weight, weightAfterEviction)
        // A step grows with the cache, so that walking the cache costs no more than filling it.
        guard weight - weightAfterEviction > max(Self.stepByteCount, weightAfterEviction / 4) else { return }
        try evict(keepingRecent: weight <= 4 * limits.maximumByteCount)
    }

    /// Empties a database, or all.
    func flush(_ database: UInt64?) {
        for number in database.map({ [$0] }) ?? Array(spaces.keys) {
            if let space = spaces.removeValue(forKey: number) { table.forget(space) }
        }
    }

    func swap(_ first: UInt64, _ second: UInt64) {
        let space = spaces[first]
        spaces[first] = spaces[second]
        spaces[second] = space
    }

    func count() throws(CommandProblem) -> Int {
        try evict(keepingRecent: false)
        return table.count
    }

    /// Visits the keys database by database.
    func forEach(_ visit: ([UInt8], UInt64, ReplayedRecord) throws(CommandProblem) -> Void)
        throws(CommandProblem)
    {
        try evict(keepingRecent: false)
        for (database, space) in spaces.sorted(by: { $0.key < $1.key }) {
            try table.forEach(in: space) { key, value throws(CommandProblem) in
                try visit(key, database, ReplayedRecord(value))
            }
        }
    }

    private func name(of key: [UInt8], in database: UInt64) -> ScratchTable.Name {
        if let space = spaces[database] { return .init(space: space, key: key) }
        spaceCount += 1
        spaces[database] = spaceCount
        return .init(space: spaceCount, key: key)
    }

    private func evict(keepingRecent: Bool) throws(CommandProblem) {
        guard !cache.isEmpty else { return }
        let live = Set(spaces.values)
        for (name, slot) in exchange(&cache, with: [:]) {
            if keepingRecent, slot.isRecent {
                (cache[name], slot.isRecent) = (slot, false)
                continue
            }
            weight -= Self.slotByteCount + name.key.count + slot.weight
            if live.contains(name.space) { try table.put(slot.entry.record?.bytes ?? [], under: name) }
        }
        weightAfterEviction = weight
    }
}
