package import GridIdentity

/// Why a request has no proper answer.
///
/// A failure is never a miss.
package enum OperationFailure: Error, Hashable, Sendable {
    /// Fewer owners answered before the deadline than the request requires. A write may have been applied.
    case timedOut(answered: Int, required: Int, silent: [NodeID])
    /// Too few owners could be reached at all. A write may be applied when they can be reached again.
    case ownersUnreachable(answered: Int, required: Int, unreachable: [NodeID])
    /// No owner can prove that it has every write up to the bound, because these members may have undelivered writes.
    case stalenessUnproven(holders: [NodeID])
    /// The owners hold only what is older than the write that a read names: it has not reached them, or is lost.
    case outdated
    /// The key is empty or longer than the limit. Nothing changed.
    case invalidKey(byteCount: Int, maximum: Int)
    /// The value is longer than the limit, or does not fit into the memory limit. Nothing changed.
    case valueTooLarge(byteCount: Int, maximum: Int)
    /// An owner refused the write, because the accepting node's clock is too far ahead.
    case clockTooFarAhead
    /// More requests are waiting than the node allows. Nothing changed; try again later.
    case overloaded(pending: Int, maximum: Int)
    /// The node is shutting down. Nothing changed.
    case shuttingDown
    /// The node has not found its cluster yet. Nothing changed; try again later.
    case notReady
    /// A loader has met a collection under its key. Nothing changed.
    case notAString
    /// The primary is full, and its eviction policy lets it make no room. Nothing changed.
    case outOfMemory
    /// A request of ``RequestSize/unknown`` size is to begin again with this size, once there is room for it. No user is told this.
    case postponed(RequestSize)
}

extension OperationFailure {
    /// Why an operation that was under way fails when its node stops; one that `writes` may have reached other members.
    package static func interrupted(writes: Bool) -> OperationFailure {
        writes ? .timedOut(answered: 0, required: 1, silent: []) : .shuttingDown
    }

    /// Whether a write with this failure may still have been applied by an owner.
    package var leavesWriteInDoubt: Bool {
        switch self {
        case .timedOut: true
        // What no owner confirmed waits in outboxes, and is applied when an owner comes back.
        case .ownersUnreachable: true
        case .clockTooFarAhead: true
        case .stalenessUnproven, .outdated, .invalidKey, .valueTooLarge, .overloaded, .shuttingDown,
            .notReady, .notAString, .outOfMemory, .postponed:
            false
        }
    }
}
