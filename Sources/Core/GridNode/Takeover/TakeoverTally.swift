import GridIdentity
import GridPlacement
import GridReplication
import GridVersioning

/// What the respondents of one replica query, or of a ``SlotConfirmation``, say about this node's claim to be the primary.
///
/// The slot is confirmed when every respondent has this node's placement, has delivered its writes up to the time when the last
/// of them adopted that placement, and holds no key lock in the slot, and no entries of it unless it is an owner. No member may
/// have a veto in the slot; see ``Vetoes``.
struct TakeoverTally: Sendable {
    /// A respondent's report that another member is the primary, and so may still execute changes.
    struct Dispute: Hashable, Sendable {
        let node: UInt16
        /// Whether the respondent is that member itself, and has the slot confirmed.
        let isConfirmed: Bool
    }

    private(set) var dispute: Dispute?

    private let ownership: Ownership
    /// Whether all other members are respondents, so that what they say holds for every slot.
    private let isEverybody: Bool
    private var isPlacedAlike = true
    private var leftovers = ReplicaQueryResponse.Leftovers.nowhere
    private var placedAt: HybridTimestamp
    private var delivered = HybridTimestamp(packed: .max)

    init(_ ownership: Ownership, respondentCount: Int) {
        self.ownership = ownership
        isEverybody = respondentCount == ownership.table.members.count - 1
        placedAt = ownership.placedAt
    }

    /// Whether a former primary still has a lock on one of the keys.
    var isKeyLocked: Bool { leftovers == .lockOnKey }

    mutating func add(_ queryResponse: ReplicaQueryResponse, of node: UInt16) {
        switch queryResponse.primary {
        case .undisputed: break
        case .respondent(let isConfirmed):
            if dispute?.isConfirmed != true { dispute = Dispute(node: node, isConfirmed: isConfirmed) }
        case .other(let member):
            // A member that this node knows of responds itself, or is gone.
            if dispute == nil, !ownership.knows(member) { dispute = Dispute(node: node, isConfirmed: false) }
        }
        guard let watermark = queryResponse.watermark else { return }
        if queryResponse.leftovers.rawValue > leftovers.rawValue { leftovers = queryResponse.leftovers }
        add(watermark)
    }

    mutating func add(_ watermark: Watermark) {
        if watermark.placement != ownership.table.fingerprint { isPlacedAlike = false }
        placedAt = max(placedAt, watermark.placedAt)
        delivered = min(delivered, watermark.delivered)
    }

    /// Confirms the queried slots if the responses allow it, or all of this node's primary slots if they allow that too.
    ///
    /// - Precondition: all respondents have answered.
    func confirm(_ slots: [KeySlot], at replica: Replica) {
        guard isAgreed, leftovers != .inThisSlot else { return }
        // A pipeline begins many queries at once, and only the first of them should iterate over all slots.
        guard !slots.allSatisfy(replica.primaryState.confirmed.contains) else { return }
        let vetoes = Vetoes(replica: replica)
        guard !slots.contains(where: vetoes.hasVeto) else { return }
        let isForAll = isEverybody && leftovers == .nowhere && !vetoes.mayHaveAny
        replica.primaryState.confirm(
            SlotSet(isForAll ? ownership.primarySlots : slots.filter(ownership.isPrimary)), by: ownership,
            delivered: delivered)
    }

    /// Confirms primary slots in which no other member has anything that forbids this use, if the watermarks allow it.
    ///
    /// - Precondition: all members that can hold entries have answered.
    func confirm(free slots: SlotSet, for use: PrimaryState.Use, at replica: Replica) {
        guard isAgreed else { return }
        let vetoes = Vetoes(replica: replica)
        let unvetoed = vetoes.mayHaveAny ? SlotSet(slots.sorted.filter { !vetoes.hasVeto(in: $0) }) : slots
        replica.primaryState.confirm(unvetoed, for: use, by: ownership, delivered: delivered)
    }

    private var isAgreed: Bool { dispute == nil && isPlacedAlike && placedAt <= delivered }
}
