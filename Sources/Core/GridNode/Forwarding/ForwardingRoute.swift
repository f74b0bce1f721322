import GridDeterminism
import GridIdentity
import GridPlacement
import GridVersioning

/// The members that a forwarded request tries in turn: the owners of its slot, the primary first.
///
/// An owner that receives the request tries the primary again over its own connection. So it stands in only when two members
/// cannot reach the primary. For the same reason an entry node that is itself the next owner first asks another member, the
/// *helper*.
struct ForwardingRoute {
    /// The member that the request goes to now.
    struct Choice {
        let node: UInt16
        /// The members before it, which are out of reach.
        let skipped: [UInt16]
    }

    let ownership: Ownership
    let candidates: [UInt16]

    private let passedOver: [OriginTag]

    /// Makes the route, which begins with `relay` if that member may still have to send the primary a write of this node.
    init(of forwarded: ForwardedRequest, in ownership: Ownership, by relay: UInt16? = nil) {
        self.ownership = ownership
        passedOver = forwarded.options.passedOver
        let isRead = forwarded.operation.isPlainRead
        var candidates = Self.candidates(
            for: forwarded.slot, in: ownership,
            hasHelper: !isRead && forwarded.isForUser && !forwarded.options.insists)
        if isRead { candidates = Array(candidates.prefix(1)) }
        self.candidates = relay.map { [$0] + candidates } ?? candidates
    }

    /// The owners of a slot; with `hasHelper` another member comes before this node, unless this node is the primary.
    static func candidates(for slot: KeySlot, in ownership: Ownership, hasHelper: Bool) -> [UInt16] {
        var candidates = Array(ownership.ordering.owners(of: slot))
        if hasHelper, let place = candidates.firstIndex(where: { $0 == ownership.localIndex }), place > 0 {
            let others = candidates[(place + 1)...] + ownership.bystanders(of: slot, limit: 1)
            if let helper = others.first { candidates.insert(helper, at: place) }
        }
        return candidates
    }

    /// The first member that may answer; `nil` when all are out of reach.
    ///
    /// The `avoided` member has cost the request one wait already. It is skipped if another peer can pass the request on to it.
    func choose(avoiding avoided: NodeID? = nil, over rpc: borrowing PeerRPC, at now: Moment) -> Choice? {
        if let node = avoided.flatMap(ownership.table.index(of:)),
            let choice = choose(without: node, over: rpc, at: now), choice.node != ownership.localIndex
        {
            return choice
        }
        return choose(without: nil, over: rpc, at: now)
    }

    private func choose(without avoided: UInt16?, over rpc: borrowing PeerRPC, at now: Moment) -> Choice? {
        var skipped: [UInt16] = []
        for node in candidates {
            let address = ownership.addresses[Int(node)]
            let isOutOfReach =
                node != ownership.localIndex && (node == avoided || !rpc.mayAnswer(address, at: now))
            guard isOutOfReach || !passedOver.isEmpty && passedOver.contains(tag(of: node)) else {
                return Choice(node: node, skipped: skipped)
            }
            skipped.append(node)
        }
        return nil
    }

    /// The choice when all are out of reach: the first member that is merely silent, and so may still answer in time.
    func lastResort(over rpc: borrowing PeerRPC, at now: Moment) -> Choice? {
        for node in candidates
        where rpc.isSilent(ownership.addresses[Int(node)], at: now) && !passedOver.contains(tag(of: node)) {
            return Choice(node: node, skipped: [])
        }
        return nil
    }

    func tag(of node: UInt16) -> OriginTag { OriginTag(of: ownership.table.members[Int(node)].id) }
}
