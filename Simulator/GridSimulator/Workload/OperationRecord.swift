package import GridDeterminism
package import GridReplication
package import GridVersioning

/// One request of a client and what came of it.
package struct OperationRecord: Sendable {
    /// What the client wanted.
    package enum Kind: String, Hashable, Sendable, CaseIterable {
        case read
        case write
        case delete
        /// A change that depends on the current entry.
        case conditional
    }

    /// The position in the history.
    package let number: Int
    package let client: Int
    /// The member that took the request, and which of its lives.
    package let member: Int
    package let life: Int
    package let kind: Kind
    /// The number of the key.
    package let key: Int
    package let request: CacheRequest
    package let begunAt: Instant
    /// A version that is lower than any that the request may have been given.
    package let versionFloor: HybridTimestamp
    package var answeredAt: Instant?
    /// When it began again with a new timeout, if it was postponed; the distant future while it waits for that.
    package var admittedAt: Instant?
    package var answer: CacheAnswer?
    /// The furthest that any clock had come when the answer was given: no stamp given until then is later.
    package var stampCeiling: WallTime?
    /// Whether the cluster was healthy until the answer, or had no other fault than one silent member.
    package var isOrdered = false
    /// Whether the process was suspended or ended while the request was under way.
    package var isExcused = false
    /// What the client does when a read finds nothing, if it does anything.
    var intention: RequestIntention?
    /// What the omniscient observer knew when the request began.
    package var context = OperationContext()

    package init(
        number: Int, client: Int, member: Int, life: Int, kind: Kind, key: Int, request: CacheRequest,
        begunAt: Instant, versionFloor: HybridTimestamp
    ) {
        self.number = number
        self.client = client
        self.member = member
        self.life = life
        self.kind = kind
        self.key = key
        self.request = request
        self.begunAt = begunAt
        self.versionFloor = versionFloor
    }

    /// The value that the request stores, if it stores one.
    package var newValue: [UInt8]? {
        guard case .update(let update, _) = request, case .store(let value) = update.value else { return nil }
        return value
    }
}

/// What was true of a key in the whole cluster when an operation began.
package struct OperationContext: Sendable {
    /// The members that do not hold the key, if a read that says "missing" would be wrong: others hold the entry, and nobody may
    /// believe that there is none.
    package var membersWithoutKey: [Int]?
    /// The members that hold a copy, and the newest of those.
    package var holders: [Int] = []
    package var newestVersion: Version?
    /// When the first of these copies expires: from then on "missing" is right, whatever is written afterwards.
    package var earliestExpiry = WallTime.maximum
    /// The oldest of these copies.
    package var oldestVersion: Version?
    /// Whether the newest version that anybody holds is a live entry, so that "missing" needs a reason.
    package var isPresent = false
    /// Whether an owner lacks that entry because it has evicted it.
    package var isEvicted = false
    /// How many entries of the key's slot all stores together had dropped.
    package var evictionCount: UInt64 = 0
    /// Changes with every ownership that any member publishes, and with every start and crash.
    package var epochOfViews = 0
    /// The least version that a read of this level must not fall behind, while the views stay as they are.
    package var requiredVersion: HybridTimestamp?

    /// The least version that a read with a bound on its age must answer with.
    package var versionBeforeBound: Version?

    package init() {}
}
