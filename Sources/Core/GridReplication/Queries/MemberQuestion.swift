package import GridCollections
package import GridIdentity

/// What one member is asked about itself and the keys that it holds.
package enum MemberQuestion: Hashable, Sendable {
    case list(KeyListQuestion)
    /// How many keys the member holds in database 0.
    case count
    /// A random key, which this number selects.
    case draw(UInt64)
    /// Where it serves clients of the Redis protocol.
    case clientAddress
    /// The member's ``SyncStatus``.
    case syncStatus
    case snapshots([UInt8])
    /// It is to adopt this value of a shared setting.
    case setting(StampedSetting)
    /// Its ``MemberLoad``.
    case load
    /// Delivers a report; a member that has no use for it answers ``MemberAnswer/serves(_:)``.
    case clientReport(ClientReport)
}

/// A question for the next keys of a part.
package struct KeyListQuestion: Hashable, Sendable {
    /// How many keys may be asked for at once.
    package static let maximumLimit = 10_000

    /// The fingerprint of the placement that tells the first owners.
    package var placement: UInt64
    package var part: SlotPart
    /// Whether keys are wanted that have another first owner, too.
    package var isThorough: Bool
    /// The place in the member's store at which the list continues.
    package var place: Int
    /// How many keys to look at, about.
    package var limit: Int
    package var pattern: GlobPattern?

    package init(
        placement: UInt64, part: SlotPart, isThorough: Bool, place: Int, limit: Int, pattern: GlobPattern?
    ) {
        self.placement = placement
        self.part = part
        self.isThorough = isThorough
        self.place = place
        self.limit = limit
        self.pattern = pattern
    }
}

/// What a member answers to a ``MemberQuestion``.
package enum MemberAnswer: Hashable, Sendable {
    case listed(KeyPage)
    case counted(Int)
    case drawn([UInt8]?)
    /// The address for Redis clients; `nil` when the member serves none.
    case serves(NodeAddress?)
    case owns(SyncStatus)
    case adopted
    case load(MemberLoad)
    case snapshots([UInt8])
}

/// Some keys of one member.
package struct KeyPage: Hashable, Sendable {
    /// The keys that match the pattern.
    package var keys: [[UInt8]] = []
    /// How many were looked at.
    package var examinedCount = 0
    /// The place in the member's store at which the list continues; `nil` at the end of the part.
    package var nextPlace: Int?
    /// Whether the member has everything that it is the first owner of, by the placement of the question.
    package var isComplete: Bool

    package init(isComplete: Bool) {
        self.isComplete = isComplete
    }
}
