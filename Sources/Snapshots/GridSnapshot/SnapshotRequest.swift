import GridSnapshotFormat
private import GridWire

/// What comes with the question for a ``SnapshotReport``; what is not understood counts as nothing.
enum SnapshotRequest: Hashable, Sendable {
    case nothing
    /// To write a share, if the member sees this placement; for a ``BaseSnapshot`` it records changes from now on.
    case write(SnapshotID, placement: UInt64, isBase: Bool)
    /// The snapshot is complete; unless it `keepsBase`, an earlier base is of no more use.
    case note(SnapshotID, keepsBase: Bool)
    case noteHeld(count: Int)
    /// To report the used bytes, which takes the lock of every shard.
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
