import GridDeterminism
import GridIdentity
private import GridReplication
import GridStore
private import GridVersioning
import GridWire

/// Turns the entries of some slots into parts, one at a time, while the store goes on serving.
///
/// It holds the lock of a shard for a few entries at a time, and one part in memory.
struct GroupWriter: Sendable {
    /// Into how many ranges the slots are divided; a group is what one member is the primary of in one range.
    static let rangeCount = 64
    /// Smaller blocks compress worse; with larger ones a member reads more of the slots of others.
    private static let blockByteCount = 64 << 10
    private static let maximumBatchCount = 256

    private let store: ShardedStore
    private let slots: SlotSet
    private let namePrefix: String
    private var rest: SlotSet
    private var position: (slot: KeySlot, cursor: ScanCursor)?
    /// How many entries are copied within one lock: few until they have proved small.
    private var batchCount = 2
    private var digest: UInt64 = 0
    private var parts: [SnapshotPart] = []

    init(of slots: SlotSet, in store: ShardedStore, namePrefix: String) {
        self.store = store
        self.slots = slots
        self.namePrefix = namePrefix
        rest = slots
    }

    /// Divides slots into groups, by the number of their range.
    static func groups(of slots: SlotSet) -> [(number: Int, slots: SlotSet)] {
        var groups = [SlotSet](repeating: SlotSet(), count: rangeCount)
        for slot in slots.sorted { groups[Int(slot.index) * rangeCount / KeySlot.count].insert(slot) }
        return groups.enumerated().filter { !$0.element.isEmpty }.map { ($0, $1) }
    }

    /// What has been written.
    var group: SnapshotManifest.Group { SnapshotManifest.Group(slots: slots, digest: digest, parts: parts) }

    /// Whether the store holds just what a former group does.
    func holdsTheSame(as former: SnapshotManifest.Group, at wall: WallTime) -> Bool {
        var sum: UInt64 = 0
        for slot in slots.sorted {
            var cursor: ScanCursor? = .start
            while let next = cursor {
                cursor = store.scan(slot: slot, from: next, limit: Self.maximumBatchCount) {
                    key, metadata, stored in
                    if metadata.isOfUse(stored, at: wall) {
                        sum &+= KeyVersion(metadata.version, ofKey: key).hash
                    }
                }
            }
        }
        return slots == former.slots && sum == former.digest
    }

    /// The name and the contents of the next part; `nil` after the last.
    mutating func nextPart(at wall: WallTime) -> (name: String, bytes: [UInt8])? {
        let limit = min(max(store.memoryLimitInBytes / 256, 4 * Self.blockByteCount), 8 << 20)
        var (part, bytes) = (SnapshotPart(fileName: "\(namePrefix)-\(parts.count)"), Envelope.part.header)
        while bytes.count < limit, let (block, stored) = nextBlock(at: wall) {
            if part.blocks.isEmpty { bytes.reserveCapacity(limit + 2 * Self.blockByteCount) }
            part.blocks.append(block)
            bytes += stored
        }
        guard !part.blocks.isEmpty else { return nil }
        parts.append(part)
        return (part.name, bytes)
    }

    private mutating func nextBlock(at wall: WallTime) -> (EntryBlock, [UInt8])? {
        var writer = WireWriter(reservingByteCount: 2 * Self.blockByteCount)
        var (count, covered) = (0, ClosedRange<UInt16>?.none)
        while writer.bytes.count < Self.blockByteCount,
            let (slot, cursor) = position ?? rest.popFirst().map({ ($0, ScanCursor.start) })
        {
            var sum: UInt64 = 0
            let (formerCount, formerByteCount) = (count, writer.bytes.count)
            let next = store.scan(slot: slot, from: cursor, limit: batchCount) { key, metadata, stored in
                guard metadata.isOfUse(stored, at: wall) else { return }
                writer.writeEntry(key: key, metadata: metadata, stored: stored)
                sum &+= KeyVersion(metadata.version, ofKey: key).hash
                count += 1
            }
            position = next.map { (slot, $0) }
            guard count > formerCount else { continue }
            digest &+= sum
            covered = (covered?.lowerBound ?? slot.index)...slot.index
            let average = (writer.bytes.count - formerByteCount) / (count - formerCount)
            batchCount = max(
                1, min(2 * batchCount, Self.maximumBatchCount, Self.blockByteCount / 2 / average))
        }
        guard let covered else { return nil }
        var bytes = writer.takeBytes()
        let block = EntryBlock(packing: &bytes, count: count, of: covered)
        return (block, bytes)
    }
}
