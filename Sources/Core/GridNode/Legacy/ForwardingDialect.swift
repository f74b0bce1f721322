import GridIdentity
import GridPlacement
import GridReplication
import GridWire

/// The wire format in which a member gets forwarded requests and replica queries.
///
/// All their differences between releases are handled here, including the operations that an older member cannot be sent.
enum ForwardingDialect: Hashable, Sendable {
    case current
    /// Wire 1.0 has updates, transactions and reads instead, without deadlines, doubts and copies.
    case wireOne

    init(of node: UInt16, in ownership: Ownership, over rpc: borrowing PeerRPC) {
        self = rpc.member(node, of: ownership, supports: .ordering) ? .current : .wireOne
    }

    /// The dialect of a member that has sent a message of this kind.
    init(kind: UInt8) { self = kind == DataKind.forwardedRequest ? .current : .wireOne }

    /// Whether the member understands the ``ForwardedRequestOptions``.
    var hasTerms: Bool { self == .current }

    /// The answer to give instead of sending a request that the member would not understand; `nil` if the request can be sent.
    ///
    /// A request that `isInDoubt` gets ``ForwardedAnswer/inDoubt`` if the member could not check for its earlier attempt.
    func refusal(
        of operation: KeyOperation, isInDoubt: Bool, by node: UInt16, in ownership: Ownership,
        over rpc: borrowing PeerRPC
    )
        -> ForwardedAnswer?
    {
        if operation.labelling != .none && !rpc.member(node, of: ownership, supports: .labels)
            || operation.needsCollections && !rpc.member(node, of: ownership, supports: .collections)
            || operation.editsBits && !rpc.member(node, of: ownership, supports: .bitFields)
            || operation.boundsCounter && !rpc.member(node, of: ownership, supports: .counterBounds)
            || !rpc.member(node, of: ownership, supports: .jointTransactions)
                && operation.needsJointTransactions
        {
            return .decided(.failed(.needsUpgrade(members: ownership.nodes([node]))))
        }
        if operation.runsScript, !rpc.member(node, of: ownership, supports: .scripts) {
            return isInDoubt ? .inDoubt : .decided(.decided(nil))
        }
        guard self == .wireOne else { return nil }
        if case .read = operation { return .notPrimary }
        return isInDoubt ? .inDoubt : nil
    }

    func kind(of operation: KeyOperation) -> UInt8 {
        self == .current
            ? DataKind.forwardedRequest : operation.isTransaction ? DataKind.transaction : DataKind.update
    }

    var answerKind: UInt8 { self == .current ? DataKind.forwardedAnswer : DataKind.updateAnswer }

    var replicaQueryKind: UInt8 { self == .current ? DataKind.replicaQuery : DataKind.read }

    /// A member that lacks ``GridIdentity/Capabilities/watchDeadlines`` checks only the version of a watched hash.
    func write(_ message: ForwardedMessage, takesDeadlines: Bool, into writer: inout WireWriter) {
        guard self == .current else { return writer.write(legacy: message) }
        writer.write(message, takesDeadlines: takesDeadlines)
    }

    func write(_ answer: ForwardedAnswer, into writer: inout WireWriter) {
        if self == .current { writer.write(answer) } else { writer.write(legacy: answer) }
    }

    func write(_ queryRequest: ReplicaQueryRequest, into writer: inout WireWriter) {
        let key = queryRequest.key
        if self == .current { writer.write(queryRequest) } else { writer.writeCountedBytes(key.span) }
    }
}
