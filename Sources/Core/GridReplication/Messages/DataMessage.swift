private import GridDeterminism
package import GridVersioning
package import GridWire

/// The kinds of frames on the data lane.
///
/// A payload begins with a ``DataHeader``, and the layouts here describe what follows it. Where a type of
/// `GridNode` has the layout, the comment names it.
package enum DataKind {
    /// A batch of entries for an owner.
    ///
    /// It has the fingerprint of the sender's placement in 64 bits; a count and the recent marks of its partition history, in 32
    /// bits each; a count and the entries; the set of slots whose handoff is complete with this batch; and optional
    /// ``BatchRemarks``.
    package static let replicate: UInt8 = 32
    /// The answer to a batch: a ``ReplicationReceipt`` in one byte, and the owner mark.
    ///
    /// The owner mark is the byte 1 if the sender considers itself an owner of everything that it was sent or asked, and
    /// otherwise 0; a missing mark counts as 1. A pause may follow: a count of milliseconds, up to 5,000, after which the sender
    /// wants further slots. With receipt 5, a list of ``RefusedDelta`` may follow the pause.
    package static let replicated: UInt8 = 33
    /// A read of one key.
    ///
    /// It has the key as bytes, and a byte that is 1 if the reader will keep a near copy. The part of the
    /// value that the reader needs may follow, as in a `RequestBatch`, and after that the byte 1, which
    /// permits the answer ``readPostponed``.
    package static let read: UInt8 = 34
    /// The answer to a read: a ``ReplicaAnswer``, and the owner mark as in ``replicated``.
    ///
    /// The marks of the sender's partition history follow for an old entry. An answer with only a part of the
    /// value ends with marks, perhaps none, and the length of the whole value.
    package static let readAnswer: UInt8 = 35
    /// Asks whether the copies of two owners are the same.
    ///
    /// It has the cutoff time in seconds (32 bits) and the root of a ``SharedDigest`` (64). Values that expire before the cutoff
    /// are not compared.
    package static let check: UInt8 = 38
    /// The answer to a check: ``DigestAnswer``.
    package static let checkAnswer: UInt8 = 39
    /// Asks what differs in some slots: a cutoff time, and a ``SlotQuestion`` for each slot.
    package static let compare: UInt8 = 40
    /// The answer to these questions: a ``SlotAnswer`` for each.
    package static let compareAnswer: UInt8 = 41
    /// Entries that the sender lacks, each slot as an ``EntryRequest``.
    ///
    /// They come as batches, not as an answer.
    package static let request: UInt8 = 42
    /// Keys that have changed, of which the receiver keeps copies: an ``InvalidationMessage``.
    package static let keyInvalidations: UInt8 = 43
    /// Asks up to which stamp the receiver has delivered its writes to the sender.
    ///
    /// It has the latest stamp at which any member placed the slots, as far as the sender knows. A byte 0
    /// behind the stamp says that the sender needs no comparison.
    package static let watermark: UInt8 = 44
    /// The answer to that: a ``Watermark``.
    package static let watermarkAnswer: UInt8 = 45
    /// A read that wants proof that no write up to a stamp is missing.
    ///
    /// It has the key as bytes, and that stamp.
    package static let boundedRead: UInt8 = 46
    /// The answer to such a read: ``BoundedAnswer``.
    package static let boundedAnswer: UInt8 = 47
    /// One member's part of a cluster query: a ``MemberQuestion``.
    package static let clusterQuery: UInt8 = 48
    /// The answer to that: ``MemberAnswer``.
    package static let clusterQueryAnswer: UInt8 = 49
    /// A batch that is to be passed on to an owner whom its sender does not reach.
    ///
    /// It begins with the identities of the source and the owner, and continues as ``replicate``. The member in between passes it
    /// on unchanged, and passes the owner's answer back as ``replicated``.
    package static let replicateIndirectly: UInt8 = 51
    /// The ``TraceContext`` of the request that comes next and has the same number; it has no answer.
    ///
    /// It precedes each request for an entry that the sender makes on behalf of a traced client request.
    package static let trace: UInt8 = 53
    /// The answer to a request that its receiver does not understand: the kind of that request.
    package static let unsupported: UInt8 = 55
    /// A `ReplicaQueryRequest`: asks what the receiver holds of a key, and whom it considers the primary.
    package static let replicaQuery: UInt8 = 56
    /// The answer to a replica query: a `ReplicaQueryResponse`.
    package static let replicaQueryResponse: UInt8 = 57
    /// A change or a read that is forwarded to the primary of its slot: a `ForwardedMessage`.
    package static let forwardedRequest: UInt8 = 58
    /// The answer to a forwarded request: a `ForwardedAnswer`.
    package static let forwardedAnswer: UInt8 = 59
    /// One of the two steps of a flush.
    ///
    /// It has a timestamp that names the flush; then 0 to hold conditional changes, or 1 and the fences. The
    /// fences are a count, and for each database the stamp of its latest flush in 64 bits, or zero.
    package static let flush: UInt8 = 60
    /// The answer to that.
    ///
    /// It has a byte that is 1 if the clock was accepted, and in 64 bits the fingerprint of the placement
    /// that names the primaries, or zero.
    package static let flushAnswer: UInt8 = 61
    /// Asks for an answer once the other owners have the changes that the receiver has made so far.
    ///
    /// It has the milliseconds that the sender waits, in 32 bits; they may be absent. To count replicas, it
    /// goes on with a byte of flags, the wanted count, and the timestamp after which the writes were made.
    /// With flag 1, writes that bypass the outboxes count too. With flag 2, the fingerprint of a placement
    /// ends the message.
    package static let barrier: UInt8 = 62
    /// The answer to that: how many of them do.
    ///
    /// It is sent once the outboxes have delivered the keys that are in them, or when the time is over. It
    /// has a byte that is 1 if the count cannot grow and otherwise 0, and then the count. Without a count, 1
    /// means all owners and 0 none. An empty answer counts as 0.
    package static let barrierAnswer: UInt8 = 63
    /// Entries that the receiver is to evict, each slot as an ``EntryRequest``.
    package static let discard: UInt8 = 64
    /// The answer to that, without content.
    package static let discardAnswer: UInt8 = 65
    /// A `RequestBatch`: requests for single keys, which the receiver answers at once or declines.
    package static let requestBatch: UInt8 = 66
    /// The answers to those, in their order; each begins with a `RequestBatch.Reply`.
    package static let requestBatchReply: UInt8 = 67
    /// A batch like ``replicate``, with a count of keys, each as bytes with its ``ValueDelta``, before the count of its entries;
    /// answered by ``replicated``.
    package static let replicateWithDeltas: UInt8 = 68
    /// Tags that are invalidated, and the stamp of their fence.
    ///
    /// It has the stamp, a count, and the tags in 64 bits each.
    package static let invalidation: UInt8 = 70
    /// The answer to that: as ``flushAnswer``, and then the latest basis seen for these tags.
    package static let invalidationAnswer: UInt8 = 71
    /// Fences of tags, perhaps none.
    ///
    /// It has 64 bits that are zero, or a digest from release 0.5.0; a count, and for each fence its tag and its stamp
    /// in 64 bits each and a byte that is 1 for a floor.
    package static let fences: UInt8 = 72
    /// The answer to that; the fences were taken if the clock in its header has reached them.
    ///
    /// It has a count, and as many digests of 64 bits, which only release 0.5.0 reads.
    package static let fencesAnswer: UInt8 = 73
    /// A timestamp and a ``ChangeQuestion``.
    package static let changes: UInt8 = 74
    /// The answer to that: a ``ChangePage``.
    package static let changesAnswer: UInt8 = 75
    /// The sender has changes for the receiver's next question; it has no content, and nobody answers.
    package static let nudge: UInt8 = 76
    /// Until when the sender wants to serve its near copies of the receiver's keys; the next ``keyInvalidations`` repeats it.
    ///
    /// It has the end of the lease on the sender's monotonic clock, and the length of the lease, each in
    /// nanoseconds and 64 bits.
    package static let renewal: UInt8 = 78
    /// The hashes of keys whose near copies the receiver is to drop.
    ///
    /// The hashes have 64 bits each, and run to the end of the message. A recall without hashes asks the
    /// receiver to acknowledge the ``keyInvalidations`` before it.
    package static let recall: UInt8 = 80
    /// The answer to that, without content.
    package static let recallAnswer: UInt8 = 81
    /// Another message, compressed for its way to another zone.
    ///
    /// It has no ``DataHeader`` of its own; `CompressedMessage` has the layout.
    package static let compressed: UInt8 = 82
    /// The sender is receiving slots from another member, so a second handoff of them can wait; it has no content and no answer.
    package static let postponement: UInt8 = 84
    /// Asks for an answer once the receiver's peers have acknowledged its changes and invalidations so far; it has no content.
    package static let drain: UInt8 = 92
    /// The answer to that: a `DrainAnswer`.
    package static let drainAnswer: UInt8 = 93
    /// Asks which of some keys the receiver holds an entry of.
    ///
    /// It has a count, and that many keys as bytes.
    package static let sharedPoll: UInt8 = 94
    /// The answer to that: a byte for each key, which is 0 if it holds none.
    package static let sharedPollAnswer: UInt8 = 95
    /// The answer that a ``read`` is postponed: the length of the value.
    package static let readPostponed: UInt8 = 97
    /// The identities of the source and the target, and a ``MessageBatch``.
    ///
    /// A member that is not the target passes it on unchanged, and passes the target's answer back.
    package static let messages: UInt8 = 98
    /// The answer to that: a ``MessageReceipt``.
    package static let messageReceipt: UInt8 = 99
    /// The set of slots that the sender wants to confirm as their primary.
    package static let slotClaim: UInt8 = 100
    /// The answer to that: a ``Watermark``, and the set of those slots in which the member has key locks, vetoes or stray entries.
    ///
    /// A stamp in 64 bits and another set may follow: the member has delivered its changes up to that stamp, except in those slots.
    package static let slotClaimAnswer: UInt8 = 101
    /// Keys of the receiver that are hot at the sender, each as bytes, up to the end of the message; it has no answer.
    package static let hotKeys: UInt8 = 102
    /// Those of such keys that the sender lacks, in the same layout; it has no answer.
    package static let missingHotKeys: UInt8 = 104
    /// The entries of such keys; it has no answer.
    ///
    /// It has, in 64 bits each, the fingerprint of the sender's placement and a stamp up to which the sender has every write. The
    /// marks, the entries and an empty set of slots follow, as in ``replicate``.
    package static let hotEntries: UInt8 = 106
    /// A request for the next part of a large collection: its key as bytes, and a ``GridStore/CollectionPart/Cursor``.
    package static let collectionPart: UInt8 = 108
    /// The answer to that: a ``GridStore/CollectionPart``, or nothing if the key holds no large collection any more.
    package static let collectionPartAnswer: UInt8 = 109

    /// Whether a kind from 54 on is a request: those are even, and their answers odd.
    package static func isRequest(_ kind: UInt8) -> Bool { kind.isMultiple(of: 2) }

    /// Whether a kind is an answer that this version knows.
    package static func isAnswer(_ kind: UInt8) -> Bool {
        !isRequest(kind) && (replicated...changesAnswer).contains(kind) && kind != replicateWithDeltas + 1
            && kind != keyInvalidations && kind != replicateIndirectly && kind != trace
            || kind == recallAnswer
            || kind == drainAnswer || kind == sharedPollAnswer || kind == readPostponed
            || kind == messageReceipt || kind == slotClaimAnswer || kind == collectionPartAnswer
    }
}

/// What every message of the data lane begins with.
package struct DataHeader: Hashable, Sendable {
    /// The request number, which the asking side chooses and the answer repeats.
    package let request: UInt64
    /// The sender's hybrid clock when it sent the message.
    package let clock: HybridTimestamp

    package init(request: UInt64, clock: HybridTimestamp) {
        self.request = request
        self.clock = clock
    }
}

extension WireWriter {
    package mutating func write(_ header: DataHeader) {
        write(header.request, header.clock.packed)
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readDataHeader() throws(WireError) -> DataHeader {
        DataHeader(request: try readUInt64(), clock: HybridTimestamp(packed: try readUInt64()))
    }
}

extension WireWriter {
    /// Writes whether this node considers itself an owner of everything in the batch or read that it answers.
    package mutating func write(ownerMark isOwner: Bool) { write(UInt8(isOwner ? 1 : 0)) }

    /// Writes how long the sender of a batch is to wait before it sends further slots; nothing if it need not wait.
    package mutating func write(pause: Duration) {
        if pause > .zero { writeCount(min(Int(pause.wholeMilliseconds) + 1, maximumPauseInMilliseconds)) }
    }
}

extension WireReader {
    /// Whether the sender of an answer considers itself an owner; members that do not say so count as owners.
    @_lifetime(self: copy self)
    package mutating func readOwnerMark() throws(WireError) -> Bool {
        guard remainingByteCount > 0 else { return true }
        return try readUInt8() != 0
    }

    /// Reads how long the owner that answers a batch wants this node to wait before it sends further slots.
    @_lifetime(self: copy self)
    package mutating func readPause() throws(WireError) -> Duration {
        guard remainingByteCount > 0 else { return .zero }
        return .milliseconds(
            try readCount(of: "milliseconds of a pause", maximum: maximumPauseInMilliseconds))
    }
}

/// Half of the time without traffic after which a new owner considers its handoff finished.
private let maximumPauseInMilliseconds = 5_000

/// How an owner answered a batch of entries.
package enum ReplicationReceipt: UInt8, Hashable, Sendable, CaseIterable {
    /// Every entry was merged, or was superseded already.
    case merged = 0
    /// At least one entry was refused for its size or for lack of memory; sending it again would not help.
    case refusedEntries = 1
    /// The sender's clock is too far ahead; no entry was merged.
    case clockTooFarAhead = 2
    /// The member that was to pass the batch on cannot do so.
    case unreachable = 3
    /// The receiver refused entries whose deletion it may have forgotten; it may accept the same batch later.
    ///
    /// Either the entries are old and the partition histories share no recent mark, or the batch was too long in transit.
    case tooOld = 4
    /// A delta does not apply to what the owner holds: it needs the whole value.
    case lacksBase = 5
    /// At least one value was dropped, because the owner may have evicted a newer one; the others were merged.
    case evicted = 6

    /// Whether the refusal is temporary, so that the sender should send the entries again.
    package var isForNow: Bool { self == .clockTooFarAhead || self == .tooOld || self == .lacksBase }
}

/// What one replica knows about a key.
package enum ReplicaAnswer: Hashable, Sendable {
    /// It holds a version, which may be a tombstone or expired.
    case held(StoredForm)
    /// The replica holds nothing, which proves that the key is absent only if its slot is synced.
    case nothing(isSynced: Bool)

    /// What it holds, if anything.
    package var form: StoredForm? {
        switch self {
        case .held(let form): form
        case .nothing: nil
        }
    }
}
