import GridDeterminism
import GridIdentity
import GridSimulatedCluster

/// Checks that the copies of a collection stay near the size of its live members, however many were removed.
///
/// It looks until the first fault, and not while slots change hands: records are kept for whoever may lack them.
final class RemovalMeter {
    private static let interval = Duration.seconds(1)
    /// For how long a healthy cluster may keep the record of a removal.
    private static let retention = Duration.seconds(10)
    /// How many times its live members a copy may take, besides these records.
    private static let factor = 3
    /// More than a record takes besides its member, and a collection besides its records.
    private static let overheadByteCount = 40

    private let key: CheckedKey
    private let recordByteCount: Int
    /// When each of the members was removed whose records may still be kept.
    private var removals: ArraySlice<Instant> = []

    init(_ key: CheckedKey, memberByteCount: Int) {
        self.key = key
        recordByteCount = memberByteCount + Self.overheadByteCount
    }

    func noteRemovals(_ count: Int, at now: Instant) { removals += repeatElement(now, count: count) }

    func start(in world: World) {
        let windows = world.model.windows
        guard !windows.hasHadFault else { return }
        removals = removals.drop { $0 + Self.retention < world.now }
        if windows.reshapingUntil + Self.retention <= world.now { look(in: world) }
        world.schedule(at: world.now + Self.interval, start)
    }

    private func look(in world: World) {
        for (owner, flat) in key.copies(in: world) {
            let count = key.elements(in: flat).count
            let limit = (Self.factor * count + removals.count) * recordByteCount + Self.overheadByteCount
            let finding =
                "\(owner.id.name) holds \(flat.count) bytes for \(count) members, more than \(limit)"
            key.report(.removalRecords, flat.count > limit ? finding : nil, in: world)
        }
    }
}
