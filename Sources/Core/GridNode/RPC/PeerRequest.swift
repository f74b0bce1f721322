import GridCollections
import GridDeterminism
import GridLink
import GridReplication

/// One request to a peer, until it is answered, fails or is given up.
struct PeerRequest: Sendable {
    typealias Key = GenerationalTable<PeerRequest>.Key

    /// Who is told of the answer; members are named by their index in the ownership that the asker goes by.
    enum Purpose: Sendable {
        case read(ReadCoordinator.Key, node: UInt16)
        case boundedRead(BoundedReadCoordinator.Key, node: UInt16)
        /// The question of a bounded read to another member.
        case watermark
        case write(WriteCoordinator.Question)
        case flush(FlushCoordinator.Key, node: UInt16)
        case barrier(DeliveryBarrier.Key, node: UInt16)
        /// A batch for the owner behind an outbox, sent to it or to a member that passes it on.
        case batch(Outbox, isIndirect: Bool)
        /// The batch of another member, passed on for it; the answer goes back on its connection.
        case indirectBatch(LinkID, request: UInt64)
        /// A question of anti-entropy to the owner behind an outbox.
        case comparison(Outbox)
        /// A question of a survey to one member.
        case survey(Survey.Key)
    }

    var link: LinkID
    let purpose: Purpose
    let sentAt: Instant
}
