import GridDeterminism
import GridSnapshotFormat
import GridVersioning

/// A snapshot that has entries which the members have no room for; they record which keys change after it.
struct BaseSnapshot: Hashable, Sendable {
    /// How long the members may take to stop, or to start, one after the other.
    static let lifetime = Duration.seconds(1_800)

    let id: SnapshotID
    /// How many members hold all of it.
    let memberCount: Int
    /// An entry with a later stamp is a change.
    let since: HybridTimestamp
    let endsAt: WallTime
    var isSaved: Bool
    /// Whether it was restored by too few members, and is read again when more have come.
    let needsRefill: Bool
}
