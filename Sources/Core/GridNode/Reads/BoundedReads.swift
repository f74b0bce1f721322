import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridVersioning

/// A read that wants proof that no write is missing up to some stamp, while this node, an owner, looks for it.
struct BoundedReader: Sendable {
    enum Origin: Sendable {
        /// A user of this node.
        case operation(Operation.Key)
        case peer(LinkID, request: UInt64)
    }

    let key: [UInt8]
    let slot: KeySlot
    let stamp: HybridTimestamp
    let origin: Origin
    /// Until when the members may put it off.
    let patienceEndsAt: Instant
}

/// The reads with a bound that wait at one plane, and what the plane has gathered for them.
struct BoundedReads: Sendable {
    var readers: [BoundedReader] = []
    var watermarks = GatheredWatermarks(.none)
    /// The questions that are not answered.
    var requests: [(member: UInt16, key: PeerRequest.Key)] = []
    /// Whether a deadline for the next questions is set.
    var isScheduled = false
}

/// One read with a bound on its way through the owners of a key.
struct BoundedRead: Sendable {
    let stamp: HybridTimestamp
    /// The owners that may still be asked.
    var unasked: [UInt16]
    var waitingFor: [UInt16] = []
    /// Who keeps the owners that were asked from proving what they have.
    var holders: [NodeID] = []

    /// Why nobody can prove anything, when these owners have not answered.
    func failure(silent: [NodeID] = []) -> OperationFailure {
        .stalenessUnproven(holders: holders + silent.filter { !holders.contains($0) })
    }
}
