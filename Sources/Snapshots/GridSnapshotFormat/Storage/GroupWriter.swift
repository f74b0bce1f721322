import GridCollections
package import GridDeterminism
package import GridIdentity
private import GridReplication
package import GridStore
private import GridVersioning
import GridWire

/// Turns the entries of some slots into parts, one at a time, while the store goes on serving.
///
/// It holds the lock of a shard for a few entries at a time, and one part in memory. A part has about 1/128 of the memory limit,
/// but between 256 KiB and 8 MiB. Parts hold no tombstones, and an expired entry only within its stale window.
package struct GroupWriter: Sendable {
    /// The number of slot ranges; a group is the slots of one primary within one range.
    static let rangeCount = 64
    /// A block ends with the first slot that makes it this long.
    ///
    /// Smaller blocks compress worse; with larger ones a member reads more of the slots of others.
    private static let blockByteCount = 8 << 10
    /// The entries of one slot become a block of their own when they reach this length.
    private static let longBlockByteCount = 64 << 10
    /// After this many incompressible blocks in a row, the writer tries to compress only one block in this many.
    private static let trialCount = 8
    private static let slotsPerRange = KeySlot.count / rangeCount

    /// The encoded entries of one slot, before they are packed into a block.
    private struct Pile {
        var writer = WireWriter()
        var count = 0
    }

    private let store: ShardedStore
    private let slots: SlotSet
    private let namePrefix: String
    private let firstSlot: Int
    private var walk: SlotRangeWalk
    private var digest: UInt64 = 0
    private var plainCount = 0
    private var parts: [SnapshotPart] = []

    package init(of slots: SlotSet, in store: ShardedStore, namePrefix: String) {
        self.store = store
        self.slots = slots
        self.namePrefix = namePrefix
        firstSlot = Int(slots.sorted.first?.index ?? 0) / Self.slotsPerRange * Self.slotsPerRange
        walk = SlotRangeWalk(through: slots, of: store)
    }

    /// Divides slots into groups, by the number of their range.
    package static func groups(of slots: SlotSet) -> [(number: Int, slots: SlotSet)] {
        var groups = [SlotSet](repeating: SlotSet(), count: rangeCount)
        for slot in slots.sorted { groups[Int(slot.index) * rangeCount / KeySlot.count].insert(slot) }
        return groups.enumerated().filter { !$0.element.isEmpty }.map { ($0, $1) }
    }

    /// The manifest's description of the parts produced so far.
    package var group: SnapshotManifest.Group {
        SnapshotManifest.Group(slots: slots, digest: digest, parts: parts)
    }

    /// Whether the store holds exactly the keys and versions of `former`, so that its parts can be reused.
    package func holdsTheSame(as former: SnapshotManifest.Group, at wall: WallTime) -> Bool {
        var (walk, sum) = (walk, UInt64(0))
        while !walk.isOver {
            walk.step(byteLimit: .max, extent: .outline) { key, _, metadata, stored in
                if metadata.isOfUse(stored, at: wall) {
                    sum &+= KeyVersion(metadata.version, ofKey: key).hash
                }
            }
        }
        return slots == former.slots && sum == former.digest
    }

    /// The name and the contents of the next part; `nil` after the last.
    package mutating func nextPart(at wall: WallTime) -> (name: String, bytes: [UInt8])? {
        var (part, bytes) = (SnapshotPart(fileName: "\(namePrefix)-\(parts.count)"), Envelope.part.header)
        var piles = gather(at: wall)
        bytes.reserveCapacity(piles.reduce(bytes.count) { $0 + $1.pile.writer.count })
        var (entries, count, first) = ([UInt8](), 0, 0)
        while case (let slot, var pile)? = piles.popLast() {
            if count == 0 {
                (first, entries) = (slot, pile.writer.takeBytes())
            } else {
                entries.append(copying: pile.writer.span)
            }
            count += pile.count
            guard entries.count >= Self.blockByteCount || piles.isEmpty else { continue }
            let block = EntryBlock(
                packing: &entries, count: exchange(&count, with: 0), of: UInt16(first)...UInt16(slot),
                compressing: plainCount < Self.trialCount || plainCount.isMultiple(of: Self.trialCount))
            plainCount = block.isCompressed ? 0 : plainCount + 1
            part.blocks.append(block)
            bytes += entries
        }
        guard !part.blocks.isEmpty else { return nil }
        parts.append(part)
        return (part.name, bytes)
    }

    /// Copies the entries for one part; returns them by slot, the highest first.
    private mutating func gather(at wall: WallTime) -> [(slot: Int, pile: Pile)] {
        let (limit, firstSlot) = (min(max(store.memoryLimitInBytes / 128, 256 << 10), 8 << 20), firstSlot)
        var piles = [Pile](repeating: Pile(), count: Self.slotsPerRange)
        var (full, byteCount, sum) = ([(slot: Int, pile: Pile)](), 0, UInt64(0))
        while byteCount < limit, !walk.isOver {
            walk.step(byteLimit: Self.longBlockByteCount) { key, slot, metadata, stored in
                guard metadata.isOfUse(stored, at: wall) else { return }
                let index = Int(slot.index) - firstSlot
                byteCount -= piles[index].writer.count
                piles[index].writer.writeEntry(key: key, metadata: metadata, stored: stored)
                piles[index].count += 1
                byteCount += piles[index].writer.count
                sum &+= KeyVersion(metadata.version, ofKey: key).hash
                guard piles[index].writer.count >= Self.longBlockByteCount else { return }
                full.append((Int(slot.index), exchange(&piles[index], with: Pile())))
            }
        }
        digest &+= sum
        full += piles.enumerated().filter { $0.element.count > 0 }.map { (firstSlot + $0.offset, $0.element) }
        return full.sorted { $0.slot > $1.slot }
    }
}
