private import GridDeterminism
import GridNode
import GridSnapshotFormat
import GridWire

/// A member's snapshot status, which is its answer to a ``SnapshotRequest``.
///
/// A member without snapshots sends an empty answer. An absent ID or time is 0, and a later release may append fields.
///
///     u8      phase: 0 starting, 1 restoring, 2 restored, 3 serving, 4 leaving, 5 closing, 6 frozen, 7 resigned, 8 saving
///     u8      flags: 1 its slots are synced, 2 its outboxes are delivered, 4 it has looked for a snapshot to restore
///     u64     the snapshot that it has chosen to restore
///     u64     fingerprint of the members that own slots
///     u64     the ID that it proposes for the next snapshot
///     u64     the time that no restored entry exceeds
///     u64     the epoch below which a member is a survivor
///     u64     the latest snapshot
///     u64     ID of its latest share
///     if it has a share:
///       u8      0 writing, 1 written, 2 failed
///       count   bytes written
///       text    reason for a failure
///     a SnapshotStanding
struct SnapshotReport: Hashable, Sendable {
    /// The member's phase; the raw values are part of the protocol.
    ///
    ///     starting ─► restoring ◄─► restored ─► serving ─► closing ─► frozen ─► resigned ─► saving
    ///                                                         └──────────┴────► leaving
    enum Phase: UInt8, Comparable, Sendable {
        case starting, restoring, restored
        case serving
        /// The member hands off its slots, because others stay.
        case leaving
        /// The member is shutting down, and checks whether the others are too.
        case closing
        /// The member refuses client requests.
        case frozen
        /// The member no longer executes changes as a primary.
        case resigned
        case saving

        /// Whether a member takes part in a save while the cluster serves.
        var mayWriteShare: Bool { self == .serving || self == .closing }

        static func < (left: Phase, right: Phase) -> Bool { left.rawValue < right.rawValue }
    }

    /// The latest share that a member has begun.
    struct Share: Hashable, Sendable {
        enum Stage: UInt8, Sendable { case writing, written, failed }

        let id: SnapshotID
        var stage = Stage.writing
        var writtenByteCount = 0
        var problem = ""
    }

    static let maximumProblemByteCount = 2_048

    var phase: Phase
    /// The fingerprint of its ``GridNode/SlotSyncStatus``; zero while that is about to change.
    var placement: UInt64 = 0
    var isSynced = false
    var isDelivered = false
    /// Whether it has looked for a snapshot to restore, and which one it has found.
    var hasChosen = false
    var choice: SnapshotID?
    /// The ID that the member proposes for the next snapshot; fixed once it has resigned.
    var proposal = SnapshotID(rawValue: 0)
    var latestID: SnapshotID?
    var provenance: SnapshotHooks.Provenance?
    var share: Share?
    var standing = SnapshotStanding()

    /// The snapshot that the member's entries come from.
    var parent: SnapshotID? { standing.parent }

    var bytes: [UInt8] {
        var writer = WireWriter()
        writer.write(phase.rawValue)
        writer.write(UInt8((isSynced ? 1 : 0) | (isDelivered ? 2 : 0) | (hasChosen ? 4 : 0)))
        writer.write(choice?.rawValue ?? 0)
        writer.write(placement, proposal.rawValue)
        writer.write(provenance?.end.milliseconds ?? 0, provenance?.firstEpoch ?? 0)
        writer.write(latestID?.rawValue ?? 0, share?.id.rawValue ?? 0)
        if let share {
            writer.write(share.stage.rawValue)
            writer.writeCount(share.writtenByteCount)
            // A scalar has four bytes at most.
            writer.writeText(String(share.problem.unicodeScalars.prefix(Self.maximumProblemByteCount / 4)))
        }
        standing.write(to: &writer)
        return writer.takeBytes()
    }
}

extension SnapshotReport {
    /// `nil` for what is not understood, and for the empty answer of a member that takes no part.
    init?(_ bytes: [UInt8]) {
        var reader = WireReader(bytes.span)
        do throws(WireError) {
            guard let phase = Phase(rawValue: try reader.readUInt8()) else { return nil }
            self.init(phase: phase)
            let flags = try reader.readUInt8()
            (isSynced, isDelivered, hasChosen) = (flags & 1 != 0, flags & 2 != 0, flags & 4 != 0)
            let chosen = try reader.readUInt64()
            if chosen > 0 { choice = SnapshotID(rawValue: chosen) }
            (placement, proposal) = (try reader.readUInt64(), SnapshotID(rawValue: try reader.readUInt64()))
            let (end, firstEpoch) = (try reader.readUInt64(), try reader.readUInt64())
            if end > 0 {
                provenance = SnapshotHooks.Provenance(
                    end: WallTime(milliseconds: end), firstEpoch: firstEpoch)
            }
            let (latest, shared) = (try reader.readUInt64(), try reader.readUInt64())
            if latest > 0 { latestID = SnapshotID(rawValue: latest) }
            if shared > 0 {
                share = Share(
                    id: SnapshotID(rawValue: shared),
                    stage: Share.Stage(rawValue: try reader.readUInt8()) ?? .failed,
                    writtenByteCount: try reader.readCount(of: "written bytes", maximum: 1 << 46),
                    problem: try reader.readText("problem", maximumByteCount: Self.maximumProblemByteCount))
            }
            standing = try SnapshotStanding(from: &reader)
        } catch {
            return nil
        }
    }
}
