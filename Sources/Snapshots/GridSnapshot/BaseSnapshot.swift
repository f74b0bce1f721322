import GridDeterminism
import GridSnapshotFormat
import GridVersioning

/// A snapshot with more entries than the running members have room for; they record which keys change after it.
struct BaseSnapshot: Hashable, Sendable {
    /// How long the members may take to stop, or to start, one after the other.
    static let lifetime = Duration.seconds(1_800)

    let id: SnapshotID
    /// How many members it takes to hold all its entries.
    let memberCount: Int
    /// An entry that arrives by handoff or repair counts as a change if its timestamp is later than this.
    let since: HybridTimestamp
    let endsAt: WallTime
    var isSaved: Bool
    /// Whether it was restored by too few members, and is read again when more have come.
    let needsRefill: Bool
}
