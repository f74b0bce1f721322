import GridIdentity
import GridReplication
import GridStore
import GridVersioning

/// What the respondents of a replica query hold of one key, and which of their entries the asker accepts.
struct ReplicaQueryResults: Sendable {
    /// An entry at a respondent that is newer than the asker's.
    struct Copy: Sendable {
        let node: UInt16
        let isOfOwner: Bool
        /// Whether the respondent answers reads of the key, as a former owner does until it adopts the asker's placement.
        let isServed: Bool
        let version: Version
        /// `nil` for a large entry, which has to be fetched.
        let entry: StoredForm?

        /// Of equal versions an owner's is best, and then one that need not be fetched.
        fileprivate var rank: (Version, Int) { (version, (isOfOwner ? 2 : 0) + (entry == nil ? 0 : 1)) }
    }

    /// The version that the asker holds.
    private let known: Version?
    private var copies: [Copy] = []
    /// The greatest of the ``Vetoes`` of the asker and the respondents.
    private var veto: UInt64

    init(known: Version?, veto: UInt64) {
        self.known = known
        self.veto = veto
    }

    /// The newest copy that is not vetoed, which the request has to see.
    var newest: Copy? {
        copies.filter { !isVetoed($0.version) }.max { $0.rank < $1.rank }
    }

    /// The values that have to be discarded before the key counts as absent, because clients can read them.
    ///
    /// Any other value of a former owner is only ignored: it may be the last copy of a hot key, which the handoff has yet to deliver.
    var outdated: [Copy] {
        newest != nil ? [] : copies.filter { $0.isServed && $0.entry?.metadata.isTombstone != true }
    }

    /// The asker's own version, if it is vetoed and has to be discarded.
    var outdatedKnown: Version? { known.flatMap { newest == nil && isVetoed($0) ? $0 : nil } }

    /// Whether a respondent holds a value that a veto rules out.
    var hasVetoedCopy: Bool { copies.contains { isVetoed($0.version) } }

    func isHeld(_ version: Version, by node: UInt16) -> Bool {
        copies.contains { $0.node == node && $0.version == version }
    }

    mutating func add(_ copy: Copy) { copies.append(copy) }

    mutating func add(veto stamp: UInt64) { veto = max(veto, stamp) }

    /// Applies the asker's eviction stamp as a veto if the newest copy is a former owner's, which is not sent every change.
    ///
    /// Call it when all have responded. As in a merge, an entry without a TTL is spared if the policy evicts
    /// only entries with one.
    mutating func vetoFormerOwners(in slot: KeySlot, at replica: Replica) {
        guard known == nil, let copy = newest, !copy.isOfOwner,
            replica.store.evictionScope != .expiringKeys || copy.entry?.metadata.expiry != nil
        else { return }
        add(veto: Vetoes(replica: replica).stamp(in: slot))
    }

    private func isVetoed(_ version: Version) -> Bool { version.timestamp.packed <= veto }
}
