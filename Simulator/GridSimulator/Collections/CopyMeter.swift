import GridDeterminism
import GridSimulatedCluster

/// Counts how often bulky collections cross the network whole, by the padding of their ballast.
///
/// It counts until the first fault or eviction, and not while slots change hands.
final class CopyMeter {
    /// A run of so many bytes of padding is no accident.
    private static let runByteCount = 20
    /// One change in so many may cost a whole copy for each owner.
    private static let changesPerCopy = 20

    private var elementCount = 0
    private var changeCount = 0
    private var fillCount = 0

    private func isCounting(in world: World) -> Bool {
        let windows = world.model.windows
        return !windows.hasHadFault && windows.reshapingUntil <= world.now
            && !world.inspector.lives.contains(where: \.hasLackedRoom)
    }

    /// Bytes arrive on a connection.
    func see(_ bytes: [UInt8], in world: World) {
        guard isCounting(in: world) else { return }
        let padding = CollectionKey.ballastPadding[0]
        var run = 0
        for byte in bytes {
            run = byte == padding ? run + 1 : 0
            if run == Self.runByteCount { elementCount += 1 }
        }
    }

    /// A call about a bulky collection has ended.
    func note(_ call: CollectionCall, isFilling: Bool, in world: World) {
        if isFilling {
            fillCount += 1
        } else if isCounting(in: world), call.version != nil {
            changeCount += 1
        }
    }

    func finding(in scenario: Scenario) -> String? {
        let copyCount = elementCount / CollectionKey.ballast.count
        // Filling takes the request, the reply and the replication, which the first changes may overtake.
        let limit = (3 * fillCount + changeCount / Self.changesPerCopy) * scenario.replicaCount
        guard copyCount > limit else { return nil }
        return
            "\(changeCount) small changes of \(fillCount) large collections sent \(copyCount) whole copies, "
            + "more than \(limit)"
    }
}
