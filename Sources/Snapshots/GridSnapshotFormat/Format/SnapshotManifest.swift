package import GridDeterminism
package import GridIdentity
package import GridStore
package import GridVersioning
import GridWire

/// The list of a snapshot's parts; it is written last, so a snapshot exists when its manifest does.
///
/// Shares and fence records have the same content:
///
///     u64     ID
///     u64     a timestamp that no entry exceeds
///     u8      flags: 1 saved by a clean shutdown, 2 has an ancestry object
///     text    cluster name
///     count   number of members that saved it
///     u64×16  flush fence of each logical database
///     list of tag fences
///       u64     tag
///       u64     timestamp
///       u8      1 if it is the floor of a bucket of fences
///     list of groups
///       set of slots
///       u64     digest of the keys and versions
///       list of parts (see SnapshotPart)
package struct SnapshotManifest: Hashable, Sendable {
    /// The entries of some slots, which are written again only when one of them has changed.
    package struct Group: Hashable, Sendable {
        package let slots: SlotSet
        /// A digest of the keys and versions, which does not depend on their order.
        let digest: UInt64
        package var parts: [SnapshotPart]
    }

    /// The limit for decoded counts; longer lists would not fit into memory.
    static let maximumCount = 1 << 32

    package var id: SnapshotID
    package let clusterName: String
    /// Whether it was written when all members had stopped taking writes.
    package var isFinal = false
    /// Whether a ``SnapshotAncestry`` belongs to it.
    var hasAncestry = false
    /// No entry or fence has a later stamp.
    package var end = HybridTimestamp.zero
    package var memberCount = 1
    package var flushFences = FlushFences(flushing: nil, upTo: .zero)
    package var tagFences: [TagFences.Fence] = []
    package var groups: [Group] = []

    package init(id: SnapshotID, clusterName: String) {
        self.id = id
        self.clusterName = clusterName
    }

    package var parts: [SnapshotPart] { groups.flatMap(\.parts) }

    package var entryCount: Int { parts.reduce(0) { $0 + $1.entryCount } }

    package var byteCount: Int { parts.reduce(0) { $0 + $1.byteCount } }

    package var endTime: WallTime { end.wall }

    /// The contents of the object.
    func sealed(as kind: Envelope) -> [UInt8] {
        kind.sealing { writer in
            writer.write(id.rawValue, end.packed)
            writer.write(UInt8((isFinal ? 1 : 0) | (hasAncestry ? 2 : 0)))
            writer.writeText(clusterName)
            writer.writeCount(memberCount)
            for stamp in flushFences.stamps { writer.write(stamp.packed) }
            writer.writeCount(tagFences.count)
            for fence in tagFences {
                writer.write(fence.tag, fence.stamp.packed)
                writer.write(UInt8(fence.isFloor ? 1 : 0))
            }
            writer.writeCount(groups.count)
            for group in groups {
                writer.write(group.slots)
                writer.write(group.digest)
                writer.writeCount(group.parts.count)
                for part in group.parts { part.write(to: &writer) }
            }
        }
    }
}

extension SnapshotManifest {
    /// Reads the contents of the manifest `name`.
    package init(_ bytes: [UInt8], named name: String) throws(SnapshotError) {
        try self.init(bytes, named: name, as: .manifest)
    }

    package init(_ bytes: [UInt8], named name: String, as kind: Envelope) throws(SnapshotError) {
        self = try kind.open(bytes, named: name) { (reader) throws(WireError) in
            try SnapshotManifest(from: &reader)
        }
    }

    private init(from reader: inout WireReader) throws(WireError) {
        id = SnapshotID(rawValue: try reader.readUInt64())
        end = HybridTimestamp(packed: try reader.readUInt64())
        let flags = try reader.readUInt8()
        (isFinal, hasAncestry) = (flags & 1 != 0, flags & 2 != 0)
        clusterName = try reader.readText("cluster", maximumByteCount: 255)
        memberCount = try reader.readCount(of: "members", maximum: Int(UInt16.max))
        var stamps: [HybridTimestamp] = []
        for _ in 0..<KeySpace.count { stamps.append(HybridTimestamp(packed: try reader.readUInt64())) }
        flushFences = FlushFences(stamps: stamps)
        for _ in 0..<(try reader.readCount(of: "fences", maximum: Self.maximumCount)) {
            let (tag, stamp) = (try reader.readUInt64(), HybridTimestamp(packed: try reader.readUInt64()))
            tagFences.append(TagFences.Fence(tag: tag, stamp: stamp, isFloor: try reader.readUInt8() != 0))
        }
        for _ in 0..<(try reader.readCount(of: "groups", maximum: KeySlot.count)) {
            let (slots, digest) = (try reader.readSlotSet(), try reader.readUInt64())
            var parts: [SnapshotPart] = []
            for _ in 0..<(try reader.readCount(of: "parts", maximum: Self.maximumCount)) {
                parts.append(try SnapshotPart(from: &reader))
            }
            groups.append(Group(slots: slots, digest: digest, parts: parts))
        }
    }
}
