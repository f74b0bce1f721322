import GridIdentity
import GridPlacement
import GridReplication
import GridWire

/// How orders and inquiries are spelled for a member, and which it cannot be sent; the one place that knows older releases for them.
enum OrderDialect: Hashable, Sendable {
    case current
    /// Wire 1.0 has updates, transactions and reads instead, without deadlines, doubts and copies.
    case wireOne

    init(of node: UInt16, in ownership: Ownership, over rpc: borrowing PeerRPC) {
        self = rpc.member(node, of: ownership, supports: .ordering) ? .current : .wireOne
    }

    /// That of a member which has sent a message of this kind.
    init(kind: UInt8) { self = kind == DataKind.order ? .current : .wireOne }

    /// Whether its member heeds the ``OrderTerms``.
    var hasTerms: Bool { self == .current }

    /// The answer in place of sending an order that the member would not understand; `nil` if it does.
    ///
    /// An order that `isInDoubt` gets ``OrderAnswer/inDoubt``.
    func refusal(
        of decision: Decision, isInDoubt: Bool, by node: UInt16, in ownership: Ownership,
        over rpc: borrowing PeerRPC
    )
        -> OrderAnswer?
    {
        if decision.labelling != .none && !rpc.member(node, of: ownership, supports: .labels)
            || decision.needsCollections && !rpc.member(node, of: ownership, supports: .collections)
            || decision.editsBits && !rpc.member(node, of: ownership, supports: .bitFields)
            || decision.boundsCounter && !rpc.member(node, of: ownership, supports: .counterBounds)
        {
            return .decided(.failed(.needsUpgrade(members: ownership.nodes([node]))))
        }
        if decision.runsScript, !rpc.member(node, of: ownership, supports: .scripts) {
            return isInDoubt ? .inDoubt : .decided(.decided(nil))
        }
        guard self == .wireOne else { return nil }
        if case .read = decision { return .notPrimary }
        return isInDoubt ? .inDoubt : nil
    }

    func kind(of decision: Decision) -> UInt8 {
        self == .current ? DataKind.order : decision.isTransaction ? DataKind.transaction : DataKind.update
    }

    var answerKind: UInt8 { self == .current ? DataKind.orderAnswer : DataKind.updateAnswer }

    var inquiryKind: UInt8 { self == .current ? DataKind.inquiry : DataKind.read }

    func write(_ message: OrderMessage, into writer: inout WireWriter) {
        if self == .current { writer.write(message) } else { writer.write(legacy: message) }
    }

    func write(_ answer: OrderAnswer, into writer: inout WireWriter) {
        if self == .current { writer.write(answer) } else { writer.write(legacy: answer) }
    }

    func write(_ inquiry: Inquiry, into writer: inout WireWriter) {
        let key = inquiry.key
        if self == .current { writer.write(inquiry) } else { writer.writeCountedBytes(key.span) }
    }
}
