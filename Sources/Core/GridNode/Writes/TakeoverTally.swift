import GridIdentity
import GridPlacement
import GridReplication
import GridVersioning

/// What the witnesses of one poll say about this node's claim to a slot.
///
/// The claim is confirmed when all of them place the slots as this node does, have delivered what they had for it when the last of
/// them did so, and hold nothing of the slot unless they own it. No member may have a veto in it; see ``Vetoes``.
struct TakeoverTally: Sendable {
    /// A witness that takes another member for the primary, which may still decide.
    struct Dispute: Hashable, Sendable {
        let node: UInt16
        /// Whether the witness is that member, and decides without asking anybody.
        let isConfirmed: Bool
    }

    private(set) var dispute: Dispute?

    private let ownership: Ownership
    /// Whether the witnesses are all other members, so that what they say holds for every slot.
    private let isEverybody: Bool
    private var isPlacedAlike = true
    /// Whether a member of wire 1.0 is among them, which cannot say how far it has come.
    private var hasLegacyRespondent = false
    private var leftovers = ReplicaQueryResponse.Leftovers.nowhere
    private var placedAt: HybridTimestamp
    private var delivered = HybridTimestamp(packed: .max)

    init(_ ownership: Ownership, respondentCount: Int) {
        self.ownership = ownership
        isEverybody = respondentCount == ownership.table.members.count - 1
        placedAt = ownership.placedAt
    }

    mutating func add(_ queryResponse: ReplicaQueryResponse, of node: UInt16) {
        switch queryResponse.primary {
        case .undisputed: break
        case .respondent(let isConfirmed):
            if dispute?.isConfirmed != true { dispute = Dispute(node: node, isConfirmed: isConfirmed) }
        case .other(let member):
            // One that is known speaks for itself, or is gone.
            if dispute == nil, !ownership.knows(member) { dispute = Dispute(node: node, isConfirmed: false) }
        }
        guard let watermark = queryResponse.watermark else {
            hasLegacyRespondent = true
            return
        }
        if watermark.placement != ownership.table.fingerprint { isPlacedAlike = false }
        if queryResponse.leftovers.rawValue > leftovers.rawValue { leftovers = queryResponse.leftovers }
        placedAt = max(placedAt, watermark.placedAt)
        delivered = min(delivered, watermark.delivered)
    }

    /// Confirms the slots that were asked about, or all of this node, as far as the witnesses allow.
    ///
    /// - Precondition: all witnesses have answered.
    func confirm(_ slots: [KeySlot], at replica: Replica) {
        guard dispute == nil, isPlacedAlike, placedAt <= delivered, leftovers != .inThisSlot,
            !hasLegacyRespondent || slots.allSatisfy(replica.isSynced)
        else { return }
        // A pipeline begins many polls at once, and only the first of them is to go through all slots.
        guard !slots.allSatisfy(replica.primaryState.confirmed.contains) else { return }
        let vetoes = Vetoes(replica: replica)
        guard !slots.contains(where: vetoes.hasVeto) else { return }
        let isForAll = isEverybody && leftovers == .nowhere && !hasLegacyRespondent && !vetoes.mayHaveAny
        replica.primaryState.confirm(
            SlotSet(isForAll ? ownership.primarySlots : slots.filter(ownership.isPrimary)), by: ownership,
            delivered: delivered)
    }
}
