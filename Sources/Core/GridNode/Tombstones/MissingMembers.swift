import GridDeterminism
import GridIdentity
import GridMembership
import GridWire

/// The members that have failed and may return with deleted values; while there are any, tombstones stay for the grace period.
///
/// A new process is told of them, or a rolling restart would make a cluster forget them.
struct MissingMembers: Sendable {
    struct Loss: Hashable, Sendable {
        let member: NodeID
        let at: WallTime
    }

    /// How many are remembered: those that never come back must not fill the memory.
    private static let capacity = 1_024
    /// How many a new process is told of; a single one that stays away is enough to keep the tombstones.
    static let toldCount = 16

    /// How long a member is waited for; after that, tombstones are dropped anyway.
    private let gracePeriod: Duration
    private var losses: [Loss] = []

    init(gracePeriod: Duration) { self.gracePeriod = gracePeriod }

    /// The most recent of the losses that are still within the grace period.
    func latest(at wall: WallTime) -> [Loss] {
        losses.filter { wall < $0.at + gracePeriod }.suffix(Self.toldCount)
    }

    /// How many have failed after `start`.
    func count(since start: WallTime) -> Int { losses.count { $0.at > start } }

    mutating func note(_ change: MemberChange, at wall: WallTime) {
        switch change {
        case .died: add(Loss(member: change.member.id, at: wall))
        case .left, .joined, .returned, .replaced:
            losses.removeAll { $0.member.hasSameName(as: change.member.id) }
        case .suspected, .refuted, .renewed, .updated, .contested: break
        }
    }

    func member(named name: String) -> NodeID? {
        losses.first { $0.member.name.utf8.elementsEqual(name.utf8) }?.member
    }

    mutating func removeAll(where isForgotten: (NodeID) -> Bool) {
        losses.removeAll { isForgotten($0.member) }
    }

    mutating func add(_ loss: Loss) {
        guard !losses.contains(where: { $0.member.hasSameName(as: loss.member) && $0.at >= loss.at }) else {
            return
        }
        losses.removeAll { $0.member.hasSameName(as: loss.member) }
        if losses.count == Self.capacity { losses.removeFirst() }
        losses.append(loss)
    }
}

extension WireWriter {
    mutating func write(_ losses: [MissingMembers.Loss]) {
        writeCount(losses.count)
        for loss in losses {
            write(loss.member)
            write(loss.at.milliseconds)
        }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    mutating func readLosses() throws(WireError) -> [MissingMembers.Loss] {
        var losses: [MissingMembers.Loss] = []
        for _ in 0..<(try readCount(of: "missing members", maximum: MissingMembers.toldCount)) {
            losses.append(.init(member: try readNodeID(), at: WallTime(milliseconds: try readUInt64())))
        }
        return losses
    }
}
