import GridReplication

/// The effect of a write at the primary, as watchers and blocked clients of its key see it.
enum ChangeEffect: Hashable, Sendable {
    case stored
    case deleted
    /// The TTL ran out on the way to the primary, so the key was deleted at once.
    case expired
    /// A delete found no value; only watchers of changes are notified, because an unreachable member may have held one.
    case deletedNothing
    /// Nothing that clients can read has changed, as when a lease or a cached absence is stored or removed.
    case unseen

    /// Whether the write changes what a client reads.
    var isVisible: Bool { self == .stored || self == .deleted || self == .expired }

    /// What watchers of changes are told.
    var kind: ChangeKind? {
        switch self {
        case .stored: .stored
        case .deleted, .deletedNothing: .deleted
        case .expired: .expired
        case .unseen: nil
        }
    }
}
