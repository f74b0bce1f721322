import GridDeterminism
import GridSnapshotFormat
import GridVersioning
import GridWire

/// The part of a ``SnapshotReport`` that has the member's parent, base and intent to save.
///
///     u8      flags: 1 it may lack entries of its parent, 2 the base is saved, 4 the base needs a refill
///     u8      0 wants no save, 1 wants a save, 2 coordinates one, 3 wants a base, 4 coordinates one
///     u8      refill: 0 not begun, 1 begun, 2 first round done, 3 second round done
///     count   used bytes
///     count   memory limit
///     u64     the parent, or 0
///     u64     the base, or 0
///     if it has a base:
///       count   number of members that saved the base
///       u64     the timestamp after which an entry counts as a change
///       u64     the time at which the base is given up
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
    /// Whether entries of the parent may be missing, because members have gone or ran out of memory during a restore.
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
