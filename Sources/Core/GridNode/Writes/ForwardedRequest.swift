import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning

/// A decision on its way through this node, from whoever asked for it to the member that makes it.
struct ForwardedRequest: Sendable {
    /// Who waits for the answer.
    enum Client: Hashable, Sendable {
        case user(OperationID)
        case peer(LinkID, request: UInt64, ForwardingDialect = .current)
    }

    let operation: KeyOperation
    let concern: WriteConcern
    let slot: KeySlot
    let client: Client
    let trace: TraceContext?
    let beganAt: Instant
    let endsAt: Instant
    var options: ForwardedRequestOptions
    /// What an ``RequestForwarder`` has tried so far.
    var history = RequestForwarder.History()
    /// Its name among the ``LockWaits``, if it has waited there.
    var lockTicket: UInt64?
    /// Entries of other owners that a full store holds beyond its limit until the order ends.
    var borrowed: [(key: [UInt8], version: Version)] = []

    init(
        _ operation: KeyOperation, _ concern: WriteConcern, for client: Client,
        options: ForwardedRequestOptions = ForwardedRequestOptions(),
        tracedBy trace: TraceContext?,
        timeout: Duration, at now: Instant
    ) {
        self.operation = operation
        self.concern = concern
        slot = KeySlot(of: operation.key.span)
        self.client = client
        self.trace = trace
        beganAt = now
        endsAt = now + timeout
        self.options = options
    }

    var isForUser: Bool {
        if case .user = client { true } else { false }
    }

    /// The slots of all its keys.
    var slots: [KeySlot] {
        if case .transaction(let transaction) = operation { transaction.slots } else { [slot] }
    }
}

/// What the sender of an order asks of its receiver beside the decision.
struct ForwardedRequestOptions: Hashable, Sendable {
    /// That a member may have made the decision already, without its answer having arrived.
    struct Doubt: Hashable, Sendable {
        let suspect: OriginTag
        /// When it was sent there.
        let since: HybridTimestamp
    }

    /// The order gets no later stamp than this.
    ///
    /// The sender turns to a stand-in only when its own clock has passed it. So what a paused primary decides afterwards loses.
    var deadline = HybridTimestamp(packed: .max)
    /// How often the order has been passed on.
    var hopCount: UInt8 = 0
    /// The owners that the sender has tried in vain.
    var passedOver: [OriginTag] = []
    var doubt: Doubt?
    /// Whether any owner is to decide, whoever else claims the slot: the members have disagreed for too long.
    var insists = false
    /// Whether the entry node owns the key, and wants the new entry with the answer.
    var wantsCopies = false
    /// Whether a delta will do for that.
    var takesDeltas = false
    /// Whether the entry node keeps a copy without owning the key, and wants to hear when it changes.
    var wantsInvalidation = false
    /// Whether somebody at the entry node waits for a load of the key, and is to be woken when it changes.
    var awaitsChange = false
    /// Whether a read of an absent key is to be answered with the stamp of its absence; see ``WatchedAbsences``.
    var watches = false
    /// If there is one, the receiver decides from its own copy in place of the primary, once that is no older; see ``NearRoute``.
    var nearFloor: Version?
    /// What a plain read needs of the value.
    var part = ValuePart.whole
}

/// An entry that a decision made, for an entry node that is an owner.
struct OrderedCopy: Hashable, Sendable {
    /// The step of the transaction that made it; 0 for an update.
    let step: Int
    let metadata: EntryMetadata
    /// The value as stored; `nil` when it is the one that the step brought along.
    let bytes: [UInt8]?
    /// In place of the bytes.
    var delta: ValueDelta?
}

/// What came of an order.
enum ForwardedAnswer: Hashable, Sendable {
    case decided(CacheAnswer, copies: [OrderedCopy] = [])
    /// What the primary holds of a key that is read; an old entry comes with the marks of its lineage.
    ///
    /// With a `wholeByteCount` the entry has only the ``ForwardedRequestOptions/part`` of its value.
    case read(
        StoredForm?, marks: [PartitionHistory.Mark], absentSince: HybridTimestamp? = nil,
        wholeByteCount: Int? = nil)
    /// The primary holds nothing of a key that is read, and has yet to receive the slot: others have to be asked.
    case unsettled
    /// Nothing was done, and the same member may be asked again: the deadline had passed, or the slot was busy.
    case again
    /// Nothing was done, because the members disagree about who is the primary.
    case notPrimary
    /// Nothing was done this time, but the suspect of the ``ForwardedRequestOptions/doubt`` may have done it before.
    case inDoubt

    /// The answer to an order whose fate is unknown.
    static func timedOut(silent: [NodeID]) -> ForwardedAnswer {
        .decided(.failed(.timedOut(answered: 0, required: 1, silent: silent)))
    }

    /// The answer as `node` passes it on: a primary may have waited for the very member that asked it.
    func withoutBlame(on node: NodeID) -> ForwardedAnswer {
        guard case .decided(.failed(.timedOut(let answered, let required, let silent)), let copies) = self
        else { return self }
        let others = silent.filter { $0 != node }
        return .decided(
            .failed(.timedOut(answered: answered, required: required, silent: others)), copies: copies)
    }
}

/// What is to happen to an order next; the parts of a ``WriteCoordinator`` hand it to each other so.
enum ForwardingStep: Sendable {
    /// Find the member that decides; a `rival` has just claimed to be it.
    case route(ForwardedRequest, rival: UInt16? = nil)
    /// Decide here, with what a poll has found if there was one.
    case decide(ForwardedRequest, after: ReplicaQuery.Findings? = nil)
    /// Read the new entries from the member that has decided, then answer.
    case fetchCopies(ForwardedRequest, CacheAnswer, from: NodeID)
    /// It was decided here: answer, at the pace of the slowest owner.
    case pace(ForwardedRequest, ForwardedAnswer)
    /// Try again, or pass the refusal on.
    case retry(ForwardedRequest, after: ForwardedAnswer)
    case answer(ForwardedRequest, ForwardedAnswer)
}
