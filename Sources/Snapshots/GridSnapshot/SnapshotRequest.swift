import GridSnapshotFormat
private import GridWire

/// The request that a poll for a ``SnapshotReport`` carries; one that cannot be decoded counts as `nothing`.
///
/// `nothing` is empty. Any other request begins with its kind:
///
///     u8 1   u64 ID      u64 fingerprint of the placement   u8 1 for a base
///     u8 2   u64 ID      u8 1 if the cluster keeps its base
///     u8 3   u64 number of held snapshots
///     u8 4   u64 0
enum SnapshotRequest: Hashable, Sendable {
    case nothing
    /// Asks the member to write its share, if it sees this placement; for a ``BaseSnapshot`` it also starts to record changes.
    case write(SnapshotID, placement: UInt64, isBase: Bool)
    /// The snapshot is complete; unless it `keepsBase`, an earlier base is of no more use.
    case note(SnapshotID, keepsBase: Bool)
    case noteHeld(count: Int)
    /// Asks the member to report its used bytes, which takes the lock of every shard.
    case measure

    init(_ bytes: [UInt8]) {
        var reader = WireReader(bytes.span)
        do throws(WireError) {
            let (kind, number) = (try reader.readUInt8(), try reader.readUInt64())
            let (id, placement) = (SnapshotID(rawValue: number), kind == 1 ? try reader.readUInt64() : 0)
            let flag = reader.remainingByteCount > 0 ? try reader.readUInt8() & 1 != 0 : false
            self =
                switch kind {
                case 1: .write(id, placement: placement, isBase: flag)
                case 2: .note(id, keepsBase: flag)
                case 3: .noteHeld(count: Int(clamping: number))
                case 4: .measure
                default: .nothing
                }
        } catch {
            self = .nothing
        }
    }

    var bytes: [UInt8] {
        var writer = WireWriter()
        switch self {
        case .nothing: break
        case .write(let id, let placement, let isBase):
            writer.write(UInt8(1))
            writer.write(id.rawValue, placement)
            writer.write(UInt8(isBase ? 1 : 0))
        case .note(let id, let keepsBase):
            writer.write(UInt8(2))
            writer.write(id.rawValue)
            writer.write(UInt8(keepsBase ? 1 : 0))
        case .noteHeld(let count):
            writer.write(UInt8(3))
            writer.write(UInt64(count))
        case .measure:
            writer.write(UInt8(4))
            writer.write(UInt64(0))
        }
        return writer.takeBytes()
    }
}
