import GridReplication

/// What a write at the primary amounts to for those who follow its key.
enum ChangeEffect: Hashable, Sendable {
    case stored
    case deleted
    /// The TTL ran out on the way to the primary, so the key was deleted at once.
    case expired
    /// A delete that found no value: a member out of reach may have had one, so only watchers of changes are told.
    case deletedNothing
    /// A lease or a cached absence has come or gone.
    case unseen

    /// Whether a client can read something else than before.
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
