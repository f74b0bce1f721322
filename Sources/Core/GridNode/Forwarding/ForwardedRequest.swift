import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning

/// An operation on its way through this node, from the user or peer that asked for it to the member that executes it.
struct ForwardedRequest: Sendable {
    /// Who waits for the answer.
    enum Client: Hashable, Sendable {
        case user(OperationID)
        /// A user's joint request, of which this is the share at `index`.
        case divided(DividedRequests.Key, index: Int)
        case peer(LinkID, request: UInt64)
    }

    let operation: KeyOperation
    let concern: WriteConcern
    let slot: KeySlot
    let client: Client
    let trace: TraceContext?
    private(set) var beganAt: Instant
    private(set) var endsAt: Instant
    /// How long the request had waited when its timeout last began anew, in milliseconds.
    private var earlierMilliseconds: UInt32 = 0
    var options: ForwardedRequestOptions
    /// What the user knows of the size of the answer.
    private(set) var size = RequestSize.ignored
    /// What the ``RequestForwarder`` has tried so far.
    var history = RequestForwarder.History()
    /// The request's ticket in ``LockWaits``, if it has waited for a key lock.
    var lockTicket: UInt64?
    /// Its key in ``DividedRequests``, once it has been divided.
    var division: DividedRequests.Key?
    /// Entries from other owners that a full store holds beyond its memory limit until the request ends.
    var borrowed: [(key: [UInt8], version: Version)] = []
    var companions: RequestChain.Companions?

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
        if case .peer = client { false } else { true }
    }

    /// Whether a write stamped now by `clock` would miss the sender's deadline.
    func isExpired(by clock: HybridLogicalClock, at wall: WallTime) -> Bool {
        clock.stamp(at: wall) > options.deadline
    }

    /// Whether it is a part of a transaction that is certain not to have been executed, and is repeated when its time is up.
    ///
    /// A failure would tear the transaction, waste its locks, or fail it for load alone. A request that only waits for locks
    /// leaves the repetition to its caller.
    var outlastsTimeout: Bool {
        guard case .transaction(let transaction) = operation, options.doubt == nil, !history.mayHaveWritten
        else { return false }
        return transaction.locking.map { $0.act != .wait } ?? (transaction.isJoint || !transaction.isUpdate)
    }

    /// Begins the timeout of a user's request anew while its primary answers, until it has waited for `limit` in all.
    ///
    /// The rules for an attempt with an unknown outcome, and for a disputed primary, rely on the first timeout.
    mutating func renewTimeout(upTo limit: Duration, at now: Instant) {
        let age = UInt64(earlierMilliseconds) + now.elapsed(since: beganAt).wholeMilliseconds
        guard isForUser, age < limit.wholeMilliseconds, options.doubt == nil, !history.mayHaveWritten,
            !options.insists
        else { return }
        (beganAt, endsAt, earlierMilliseconds) = (
            now, now + endsAt.elapsed(since: beganAt), UInt32(clamping: age)
        )
    }

    /// Sets what the user knows of the size of the answer, and with that when the request may be postponed.
    mutating func adopt(_ size: RequestSize) {
        self.size = size
        if operation.isPostponable { options.postponability = size.postponability }
    }

    /// A write that an earlier attempt may have made is never postponed, because the user would then repeat it.
    var postponability: RequestSize.Postponability {
        options.doubt == nil && !history.mayHaveWritten ? options.postponability : .never
    }

    /// The slots of all its keys.
    var slots: [KeySlot] {
        if case .transaction(let transaction) = operation { transaction.slots } else { [slot] }
    }

    var hasSeveralSlots: Bool {
        if case .transaction(let transaction) = operation { transaction.slots.count > 1 } else { false }
    }

    /// The transaction of a user, if it ``GridReplication/SlotTransaction/isJoint``.
    var jointTransaction: SlotTransaction? {
        if case .transaction(let transaction) = operation, transaction.isJoint { transaction } else { nil }
    }

    /// Whether the slot of any of its keys meets the condition.
    @inline(__always)
    func hasSlot(where condition: (KeySlot) -> Bool) -> Bool {
        hasSeveralSlots ? slots.contains(where: condition) : condition(slot)
    }
}

/// What the sender of a forwarded request tells the receiver besides the operation.
struct ForwardedRequestOptions: Hashable, Sendable {
    /// Names an earlier attempt that got no answer, and so may have been executed by the member `suspect`.
    struct Doubt: Hashable, Sendable {
        let suspect: OriginTag
        /// When the attempt was sent.
        let since: HybridTimestamp
    }

    /// The receiver must not give the request's writes a later timestamp than this.
    ///
    /// The sender turns to a stand-in only when its own clock has passed the deadline. A write that a paused primary finishes
    /// afterwards therefore loses to the stand-in's.
    var deadline = HybridTimestamp(packed: .max)
    /// How often members have passed the request on.
    var hopCount: UInt8 = 0
    /// The owners that the sender has tried without success.
    var passedOver: [OriginTag] = []
    var doubt: Doubt?
    /// Whether any owner must execute the request, even if another member claims to be the primary.
    ///
    /// The sender sets this when the members have disagreed on the primary for half of the write timeout.
    var insists = false
    /// Whether the entry node owns the key, and wants the new entry with the answer.
    var wantsCopies = false
    /// Whether the entry node keeps a copy without owning the key, and wants to hear when it changes.
    var wantsInvalidation = false
    /// Whether a client of the entry node waits for a load or a collection under the key, and must be woken when it changes.
    var awaitsChange = false
    /// Whether a read of an absent key is to be answered with the stamp of its absence; see ``WatchedAbsences``.
    var watches = false
    /// If set, the receiver executes the request in place of the primary, once its copy has at least this
    /// version; see ``NearRoute``.
    var nearFloor: Version?
    /// What a plain read needs of the value.
    var part = ValuePart.whole
    /// When the receiver may answer ``ForwardedAnswer/postponed(byteCount:)``; see ``RequestPostponement``.
    var postponability = RequestSize.Postponability.never
}

/// An entry that an operation has written, as it is sent back to an entry node that owns the key.
struct OrderedCopy: Hashable, Sendable {
    /// The step of the transaction that made it; 0 for an update.
    let step: Int
    let metadata: EntryMetadata
    /// The value as stored; `nil` when it is the value that the request contained.
    let bytes: [UInt8]?
    /// The changed bytes, sent in place of `bytes`.
    var delta: ValueDelta?
    /// Whether the entry node has merged it already; this is not sent.
    var isMerged = false
}

/// The outcome of a forwarded request.
///
/// On the wire it begins with a tag in one byte:
///
///     0  decided      the answer (see `AnswerTag`), a count, and the copies
///     1  found        an entry without its key, and marks
///     2  missing
///     3  again
///     4  not primary
///     5  in doubt
///     6  unsettled
///     7  watched      the timestamp of the absence, and then an answer with tag 1 or 2
///     8  part         the length of the value, an entry with the part that was asked for, and marks
///     9  postponed    the likely length of the answer, or 0 if the sender knows it
///
/// A copy is the number of its step; then 1 and an entry, 0 and an entry without the value because the step
/// brought it, or 2 and a delta.
enum ForwardedAnswer: Hashable, Sendable {
    case decided(CacheAnswer, copies: [OrderedCopy] = [])
    /// The primary's entry for a key that is read; an old entry comes with the marks of the primary's partition history.
    ///
    /// With a `wholeByteCount` the entry has only the ``ForwardedRequestOptions/part`` of its value.
    case read(
        StoredForm?, marks: [PartitionHistory.Mark], absentSince: HybridTimestamp? = nil,
        wholeByteCount: Int? = nil)
    /// The receiver cannot answer from its copy, as when it has yet to receive the slot, so other members have to be asked.
    case unsettled
    /// Nothing was done, and the same member may be asked again: the deadline had passed, or the slot was busy.
    case again
    /// Nothing was done, because the members disagree about who is the primary.
    case notPrimary
    /// Nothing was done this time, but the earlier attempt that ``ForwardedRequestOptions/doubt`` names may have been executed.
    case inDoubt
    /// Nothing was done, because the answer would be large; the entry node begins the request again once it has room.
    case postponed(byteCount: Int)

    /// The answer to a request whose outcome is unknown.
    static func timedOut(silent: [NodeID]) -> ForwardedAnswer {
        .decided(.failed(.timedOut(answered: 0, required: 1, silent: silent)))
    }

    /// This answer without `node` among the silent members: the primary may have waited for the very node that asked it.
    func withoutBlame(on node: NodeID) -> ForwardedAnswer {
        guard case .decided(.failed(.timedOut(let answered, let required, let silent)), let copies) = self
        else { return self }
        let others = silent.filter { $0 != node }
        return .decided(
            .failed(.timedOut(answered: answered, required: required, silent: others)), copies: copies)
    }
}

/// What happens next to a forwarded request; the components of a ``ForwardingCoordinator`` return it to pass the request on.
enum ForwardingStep: Sendable {
    /// Find the member that executes the request; `rival` is a member that has just claimed to be the primary.
    case route(ForwardedRequest, rival: NodeID? = nil)
    /// Send each slot of a joint transaction its own way.
    case divide(ForwardedRequest)
    /// All shares of a divided request have their answers, and those are visible at this node.
    case join(ForwardedRequest, CacheAnswer)
    /// Execute the request here, with the findings of a replica query if there was one.
    ///
    /// The ownership is the one that has routed the request here. Under a later one, a deposed primary would pass for a stand-in.
    case decide(ForwardedRequest, under: Ownership, after: ReplicaQuery.Findings? = nil)
    /// Fetch the new entries from the member that has executed the request, then answer.
    case fetchCopies(ForwardedRequest, CacheAnswer, from: NodeID)
    /// This node has executed the request: answer, after the delay that ``BackPressure`` demands.
    case pace(ForwardedRequest, ForwardedAnswer)
    /// Try again, or pass the refusal on.
    case retry(ForwardedRequest, after: ForwardedAnswer)
    case answer(ForwardedRequest, ForwardedAnswer)
}
