import GridCollections
import GridDeterminism
import GridIdentity
import GridWire
import Synchronization

/// The failed processes that an operator has given up for good, so that no tombstone is kept for them; all threads share it.
///
/// Such a process may hold values whose tombstones are gone. So members give it no slots, and ignore its data messages. If it
/// finds itself on the list, it discards its entries and continues under a new epoch.
///
/// A node does the same if it learns of a forgotten member more than 30 s late while that member is in its own placement, because
/// the two have been on the same side of a partition, unless the cluster still waits for the node. A horizon needs the report of every live member, so all have the list
/// before a tombstone is dropped.
final class ForgottenMembers: Sendable {
    struct Loss: Sendable {
        let member: NodeID
        let at: WallTime
        /// Members that were missing then, too; tombstones are still kept for them, so what they hold does no harm.
        let awaited: [NodeID]

        init(member: NodeID, at wall: WallTime, awaited: [NodeID] = []) {
            (self.member, at, self.awaited) = (member, wall, Array(awaited.prefix(MissingMembers.toldCount)))
        }

        /// Whether tombstones may be kept for a process of that name; the wire limits the list, so a full one stands for everybody.
        func mayAwait(_ process: NodeID) -> Bool {
            awaited.count == MissingMembers.toldCount || awaited.contains { $0.hasSameName(as: process) }
        }
    }

    private static let capacity = 1_024

    /// How long a process stays on the list; after that, the ``PartitionHistory`` keeps its old entries out.
    private let memory: Duration
    private let losses = Locked<[Loss]>([])
    private let revisions = Atomic<UInt64>(0)

    init(gracePeriod: Duration) { memory = gracePeriod }

    /// Grows with every addition.
    var revision: UInt64 { revisions.load(ordering: .acquiring) }

    @inline(__always)
    func contains(_ member: @autoclosure () -> NodeID?) -> Bool {
        guard _slowPath(revision != 0), let member = member() else { return false }
        return losses.withLock { $0.contains { $0.member == member } }
    }

    /// Adds the losses that are new and have not expired at `wall`, and returns them.
    func add(_ heard: [Loss], at wall: WallTime) -> [Loss] {
        losses.withLock { losses in
            let added = heard.filter { loss in
                wall < loss.at + memory && !losses.contains { $0.member == loss.member }
            }
            losses = Array((losses.filter { wall < $0.at + memory } + added).suffix(Self.capacity))
            if !added.isEmpty { revisions.add(1, ordering: .releasing) }
            return added
        }
    }

    /// Writes the content of a message of kind 25.
    ///
    /// It has a count, and for each process its identity, when it was forgotten in milliseconds (64 bits), a count, and the
    /// identities of the members that were missing then.
    func write(into writer: inout WireWriter) {
        let losses = losses.withLock { $0 }
        writer.writeCount(losses.count)
        for loss in losses {
            writer.write(loss.member)
            writer.write(loss.at.milliseconds)
            writer.writeCount(loss.awaited.count)
            for member in loss.awaited { writer.write(member) }
        }
    }

    static func read(from reader: inout WireReader) throws(WireError) -> [Loss] {
        var losses: [Loss] = []
        for _ in 0..<(try reader.readCount(of: "forgotten members", maximum: capacity)) {
            let (member, wall) = (try reader.readNodeID(), WallTime(milliseconds: try reader.readUInt64()))
            var awaited: [NodeID] = []
            for _ in 0..<(try reader.readCount(of: "missing members", maximum: MissingMembers.toldCount)) {
                awaited.append(try reader.readNodeID())
            }
            losses.append(Loss(member: member, at: wall, awaited: awaited))
        }
        return losses
    }
}

/// The result of an operator's request to forget a member.
package enum Forgetting: Hashable, Sendable {
    case done
    /// No member of that name has failed, as far as this node knows.
    case unknown
    case isLive
}
