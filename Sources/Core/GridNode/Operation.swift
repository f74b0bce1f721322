import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridVersioning

/// One request that needs other nodes, while it is under way.
struct Operation: Sendable {
    typealias Key = GenerationalTable<Operation>.Key

    /// Who waits for the answer.
    enum Reply: Hashable, Sendable {
        case user
        /// A peer that sent something for a decision.
        case peer(LinkID, request: UInt64)
        /// The operation that this one is a part of.
        case whole(Key)
        /// Nobody any more: the answer was given, but owners are still waited for.
        case answered

        var isForPeer: Bool {
            if case .peer = self { true } else { false }
        }
    }

    enum Stage: Sendable {
        /// Waiting for the one owner that was asked, and any copy will do; see ``DataPlane/fetch(_:from:at:into:)``.
        case fetching(from: UInt16)
        case reading(ReadOperation, purpose: ReadPurpose)
        case writing(WriteOperation, Replica.AcceptedWrite, answer: CacheAnswer)
        /// Waiting for the owner that decides; `remaining` may be asked if that one cannot be reached.
        case forwarding(Forwarding)
        /// Waiting for an owner that can prove that it misses nothing.
        case bounding(BoundedRead)
        /// Waiting for other operations, its parts.
        case gathering(remaining: Int, then: AfterParts)
        /// Being told something, which nobody sees; see ``Operation/advanceRead(_:)``.
        case advancing
    }

    /// What a read is for.
    enum ReadPurpose: Sendable {
        /// To tell the user, who wants this level and nothing older than the floor.
        case answer(ReadLevel, floor: Version? = nil)
        /// To tell people what one owner holds, deletions included.
        case inspection
        /// To know the current entry before this update is decided here.
        case update(EntryUpdate, WriteConcern)
    }

    /// What follows when all parts of an operation are done.
    enum AfterParts: Sendable {
        case decide(SlotTransaction, WriteConcern)
        case answer(CacheAnswer)
    }

    /// A decision on its way to an owner.
    struct Forwarding: Sendable {
        let decision: Decision
        let concern: WriteConcern
        /// Who is asked now.
        var target: UInt16
        /// Who is asked when the target cannot be reached.
        var remaining: [UInt16]
        var unreachable: [UInt16] = []

        /// - Precondition: there are targets.
        init(_ decision: Decision, concern: WriteConcern, targets: [UInt16]) {
            self.decision = decision
            self.concern = concern
            target = targets[0]
            remaining = Array(targets.dropFirst())
        }
    }

    let key: [UInt8]
    let slot: KeySlot
    /// The ownership under which the operation began; node indexes refer to it.
    var ownership: Ownership
    var reply: Reply
    var stage: Stage
    /// Whether this node keeps a copy of what it reads, and the owner tells it when the key changes.
    var keepsCopy = false
    /// The ``Kinship/revision`` when the operation began.
    var kinshipRevision: UInt32 = 0
    /// When its time is over.
    var endsAt = Instant.distantFuture
    /// What ends when every owner has confirmed a write or has it in its outbox.
    var directWrite: UInt64?
    /// The requests to peers that have not been answered.
    var requests: [PeerRequest.Key] = []

    /// Whose answer ends a fetch; `nil` when the operation is none.
    var fetchedOwner: UInt16? {
        guard case .fetching(let owner) = stage else { return nil }
        return owner
    }

    /// What the operation reads for; `nil` when it does not read, or only fetches.
    var purposeOfRead: ReadPurpose? {
        guard case .reading(_, let purpose) = stage else { return nil }
        return purpose
    }

    /// What the operation wrote; `nil` when it does not write.
    var write: Replica.AcceptedWrite? {
        guard case .writing(_, let write, _) = stage else { return nil }
        return write
    }

    /// Whether the operation lacks owners because members do not take themselves for any.
    var hasStrangers: Bool {
        switch stage {
        case .reading(let read, _): read.hasStrangers
        case .writing(let writing, _, _): writing.hasStrangers
        case .fetching, .forwarding, .bounding, .gathering, .advancing: false
        }
    }

    /// Waits once more for those who did not take themselves for owners of what was written, and returns them.
    mutating func takeStrangers() -> [UInt16] {
        guard case .writing(var writing, let write, let answer) = stage else { return [] }
        defer { stage = .writing(writing, write, answer: answer) }
        return writing.takeStrangers()
    }

    /// Whether the operation writes and owners have yet to confirm.
    var waitsForOwners: Bool {
        guard case .writing(let writing, _, _) = stage else { return false }
        return !writing.isComplete
    }

    /// Lets something happen to the read of the operation; returns `nil` when it does not read, or only fetches.
    ///
    /// The read is taken out meanwhile: with a second reference to them its lists would be copied.
    mutating func advanceRead(_ event: (inout ReadOperation) -> ReadOperation.Step) -> ReadOperation.Step? {
        guard case .reading(var read, let purpose) = stage else { return nil }
        stage = .advancing
        defer { stage = .reading(read, purpose: purpose) }
        return event(&read)
    }

    /// Lets something happen to the write of the operation; returns `nil` when it does not write.
    mutating func advanceWrite(
        _ event: (inout WriteOperation) -> WriteOperation.Step
    ) -> (step: WriteOperation.Step, isComplete: Bool)? {
        guard case .writing(var writing, let write, let answer) = stage else { return nil }
        stage = .advancing
        defer { stage = .writing(writing, write, answer: answer) }
        return (event(&writing), writing.isComplete)
    }
}

/// One request to a peer, until it is answered, fails or is given up.
struct PeerRequest: Sendable {
    typealias Key = GenerationalTable<PeerRequest>.Key

    enum Purpose: Sendable {
        case operation(Operation.Key, node: UInt16)
        /// A batch for the owner behind an outbox, sent to it or to a member that passes it on.
        case batch(Outbox, isIndirect: Bool)
        /// The batch of another member, passed on for it; the answer goes back on its connection.
        case indirectBatch(LinkID, request: UInt64)
        /// A question of anti-entropy to the owner behind an outbox.
        case comparison(Outbox)
        /// The question of ``BoundedReads`` to another member.
        case watermark
        /// A question of a survey to one member.
        case survey(Survey.Key)
    }

    var link: LinkID
    let purpose: Purpose
    var sentAt = Instant.zero
}

/// Something that a data plane has to do at an instant.
struct PlaneDeadline: Comparable, Sendable {
    enum Kind: Hashable, Sendable {
        case operation(Operation.Key)
        case hedge(Operation.Key)
        /// To ask again who owns the key of an operation.
        case retry(Operation.Key)
        case batch(PeerRequest.Key)
        case flush(outbox: UInt32)
        case heldAnswer(GenerationalTable<CompletedOperation>.Key)
        case watermarks
    }

    let instant: Instant
    let kind: Kind

    static func < (left: PlaneDeadline, right: PlaneDeadline) -> Bool { left.instant < right.instant }
    /// Equal for the queue: deadlines of one instant keep the order in which they were set.
    static func == (left: PlaneDeadline, right: PlaneDeadline) -> Bool { left.instant == right.instant }
}
