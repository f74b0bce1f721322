import GridCommandLine
import GridDeterminism
import GridIdentity
import GridLink
import GridNode
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Has a data plane receive batches of newer entries, so that instructions and allocations can be counted for each.
///
/// Every run makes the same batches, whatever the number of rounds; what more rounds take is therefore receiving alone.
struct ReceivingCommand {
    private static let maximumRoundCount = 5
    private static let entryCount = 1 << 14
    private static let entriesPerBatch = 64

    private var roundCount = maximumRoundCount

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        roundCount = try arguments.number("--rounds", in: 1...Self.maximumRoundCount) ?? roundCount
    }

    func run() throws(CommandProblem) {
        let (node, now) = (try LoneNode(), Moment(instant: .zero, wall: LoneNode.now))
        var plane = DataPlane(
            local: node.identity, replica: node.replica, configuration: DataPlaneConfiguration())
        var effects = DataPlaneEffects()
        // As at every owner that has others to compare with.
        _ = node.replica.store.prepareDigests(at: now.wall)
        let rounds = (0...Self.maximumRoundCount).map { messages(ofRound: $0, for: node.replica) }
        var times: [Double] = []
        for messages in rounds[...roundCount] {
            let start = ProcessorTime.now
            do throws(WireError) {
                for message in messages {
                    try plane.receiveMessage(
                        kind: DataKind.replicate, message.span, on: LinkID(rawValue: 0), at: now,
                        into: &effects)
                }
            } catch {
                throw CommandProblem(message: "a batch cannot be read: \(error)")
            }
            times.append((ProcessorTime.now - start).inSeconds * 1e9 / Double(Self.entryCount))
        }
        guard node.replica.statistics.appliedEntryCount == times.count * Self.entryCount else {
            throw CommandProblem(message: "not all entries were taken")
        }
        print("\((times.min() ?? 0).rounded(to: 0)) ns for an entry of a batch")
    }

    private func messages(ofRound round: Int, for replica: Replica) -> [[UInt8]] {
        let stamp = HybridTimestamp(wall: LoneNode.now, counter: UInt16(round))
        let value = [UInt8](repeating: 7, count: 100)
        return stride(from: 0, to: Self.entryCount, by: Self.entriesPerBatch).map { first in
            var writer = WireWriter()
            writer.write(DataHeader(request: 0, clock: stamp))
            writer.write(replica.ownership.table.fingerprint)
            // No marks, because nothing is old.
            writer.writeCount(0)
            writer.writeCount(Self.entriesPerBatch)
            for key in (first..<first + Self.entriesPerBatch).map(BenchmarkKey.init) {
                writer.writeEntry(
                    key: key.bytes.span, metadata: EntryMetadata(version: Version(stamp: stamp.packed)),
                    stored: value.span)
            }
            writer.write(SlotSet())
            return writer.takeBytes()
        }
    }
}
