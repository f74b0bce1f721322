import GridDeterminism
import GridSnapshotFormat
import GridVersioning
import GridWire

/// How a member's entries relate to the snapshots, and what it is about to do with them; a part of its ``SnapshotReport``.
struct SnapshotStanding: Hashable, Sendable {
    /// Of two members that want to coordinate a save, the one with the higher intent goes first.
    enum Intent: UInt8, Comparable, Sendable {
        case none, wantsSave, saving, wantsBase, savingBase

        static func < (left: Intent, right: Intent) -> Bool { left.rawValue < right.rawValue }
    }

    /// How far a ``Refill`` has come under the reported placement.
    enum RefillStep: UInt8, Comparable, Sendable {
        case none, begun, filledPrimaries, filledReplicas

        static func < (left: RefillStep, right: RefillStep) -> Bool { left.rawValue < right.rawValue }
    }

    /// The snapshot that was restored whole or saved last; `nil` after a cold start or a partial restore.
    var parent: SnapshotID?
    /// Whether members have gone, or run out of room during a restore, since then.
    var mayLack = false
    var base: BaseSnapshot?
    var intent = Intent.none
    var refillStep = RefillStep.none
    /// Zero unless ``SnapshotRequest/measure`` has asked for it.
    var usedByteCount = 0
    var limitInBytes = 0

    func write(to writer: inout WireWriter) {
        writer.write(
            UInt8((mayLack ? 1 : 0) | (base?.isSaved == true ? 2 : 0) | (base?.needsRefill == true ? 4 : 0)))
        writer.write(intent.rawValue)
        writer.write(refillStep.rawValue)
        writer.writeCount(usedByteCount)
        writer.writeCount(limitInBytes)
        writer.write(parent?.rawValue ?? 0, base?.id.rawValue ?? 0)
        guard let base else { return }
        writer.writeCount(base.memberCount)
        writer.write(base.since.packed, base.endsAt.milliseconds)
    }
}

extension SnapshotStanding {
    init(from reader: inout WireReader) throws(WireError) {
        let flags = try reader.readUInt8()
        mayLack = flags & 1 != 0
        intent = Intent(rawValue: try reader.readUInt8()) ?? .none
        refillStep = RefillStep(rawValue: try reader.readUInt8()) ?? .none
        usedByteCount = try reader.readCount(of: "used bytes", maximum: 1 << 46)
        limitInBytes = try reader.readCount(of: "memory limit", maximum: 1 << 46)
        let (parentID, baseID) = (try reader.readUInt64(), try reader.readUInt64())
        if parentID > 0 { parent = SnapshotID(rawValue: parentID) }
        guard baseID > 0 else { return }
        base = BaseSnapshot(
            id: SnapshotID(rawValue: baseID),
            memberCount: try reader.readCount(of: "members", maximum: Int(UInt16.max)),
            since: HybridTimestamp(packed: try reader.readUInt64()),
            endsAt: WallTime(milliseconds: try reader.readUInt64()), isSaved: flags & 2 != 0,
            needsRefill: flags & 4 != 0)
    }
}
