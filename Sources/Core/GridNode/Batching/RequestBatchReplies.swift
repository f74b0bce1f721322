import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Reads the replies to one ``RequestBatch``, and hands them to the ``AnswerAdoption``.
struct RequestBatchReplies {
    enum Outcome {
        /// The final answer for the user.
        case told(CacheAnswer)
        /// Nothing was done, or the reply is of no use.
        case declined
        /// Nothing was done, and the request has to be admitted again for an answer of this length.
        case postponed(byteCount: Int)
        /// The ``ForwardingCoordinator`` has taken the request over, or this node has yet to get the new entry.
        case unfinished(ForwardedAnswer, isMerged: Bool = false)
    }

    private let adoption: AnswerAdoption
    private let askedAt: WallTime
    /// Whether this node accepts old entries from the member; see ``HistoryCheck``.
    private var isTrusted = true
    /// Whether this node has the latest copy of the current chain, as it must before it answers a write.
    private var hasCopy = true

    init(replica: Replica, askedAt: WallTime) {
        adoption = AnswerAdoption(replica: replica)
        self.askedAt = askedAt
    }

    /// Prefetches the entries that the copies in the next replies will replace.
    func prefetch(for items: Span<RequestBatch.Item>) {
        var fingerprints = PrefetchGroup(repeating: .placeholder)
        var count = 0
        for index in items.extracting(first: PrefetchGroup.count).indices
        where items[index].task.wantsCopy {
            fingerprints[count] = items[index].request.fingerprint
            count += 1
        }
        fingerprints.prefetch(first: count, in: adoption.replica.store)
    }

    /// Reads the next reply; `isWanted` is `false` if the request has left the batch, so that the user is not answered from here.
    mutating func read(
        _ reader: inout WireReader, to item: RequestBatch.Item, key: Span<UInt8>, operand: Span<UInt8>,
        isWanted: Bool, at wall: WallTime
    ) throws(WireError) -> Outcome {
        var tag: RequestBatch.Reply = try reader.readTag("batched reply")
        if tag == .marks {
            let marks = try reader.readMarks()
            isTrusted = marks.isEmpty || adoption.replica.historyCheck.trusts(marks)
            tag = try reader.readTag("batched reply")
        }
        let slot = item.request.fingerprint.slot
        if !item.request.isFollower { hasCopy = true }
        // Drop the near copy, so that no later read sees an older value than the ordered read.
        if item.task == .orderedRead { adoption.replica.nearCache.removeCopy(ofKey: key) }
        switch (tag, item.request.action) {
        case (.declined, _):
            return .declined
        case (.postponed, _):
            let byteCount = try reader.readCount(of: "value", maximum: Int(UInt32.max))
            return item.request.size.isUnknown && !item.request.isFollower
                ? .postponed(byteCount: byteCount) : .declined
        case (.nothing, .read):
            if item.ticket != 0 { adoption.replica.nearCache.keep(.missing, forKey: key, item.ticket) }
            return isWanted || item.request.isFollower ? .told(.missing) : .unfinished(.read(nil, marks: []))
        case (.held, .read), (.part, .read):
            let byteCount = tag == .part ? try reader.readCount(of: "value", maximum: Int(UInt32.max)) : nil
            let form = try reader.readStoredForm()
            // A follower cannot be read again, since later ones have been executed. The primary has checked its expiry and age.
            if item.request.isFollower {
                return .told(
                    adoption.replica.answer(from: form, ofKey: key, at: askedAt).asPart(
                        ofByteCount: byteCount))
            }
            let awaitsFences = !item.task.isOwnerRead
            guard isTrusted,
                !adoption.isOvertaken(
                    form, ofKey: key, askedAt: askedAt, awaitsFences: awaitsFences, at: wall)
            else { return .declined }
            guard isWanted else { return .unfinished(.read(form, marks: [], wholeByteCount: byteCount)) }
            if item.task == .orderedRead, byteCount == nil {
                adoption.note(form.metadata.version, for: item.request.fingerprint, at: wall)
                adoption.keep(form, ofKey: key, in: slot, at: wall)
            }
            let answer = adoption.replica.answer(from: form, ofKey: key, at: wall)
            if item.ticket != 0, byteCount == nil {
                let copy = LoaderReads(of: adoption.replica).nearCopy(
                    of: form, answering: answer, forKey: key, at: wall)
                adoption.replica.nearCache.keep(copy, forKey: key, item.ticket)
            }
            return .told(byteCount == nil ? answer : answer.asPart(ofByteCount: byteCount))
        case (.decided, .update), (.decided, .script):
            let answer = try reader.readUpdateAnswer()
            guard item.request.action.isAnswered(by: answer)
            else { break }
            let (isRead, mayRemove) = item.request.action.effects
            if !isRead {
                if _slowPath(adoption.replica.recentWrites.isByKey) {
                    adoption.note(
                        try version(of: answer, followedBy: reader), for: item.request.fingerprint, at: wall)
                }
                adoption.replica.recentWrites.noteWrite(
                    in: slot, isHeldHere: false, mayRemove: mayRemove, at: wall)
            }
            adoption.replica.nearCache.removeCopy(ofKey: key)
            let isOwner = adoption.merges(slot)
            try readCopy(&reader, ofKey: key, in: slot, operand, merges: isOwner, at: wall)
            // A node that became an owner meanwhile did not ask for a copy.
            if !isRead, isOwner, !item.task.wantsCopy { hasCopy = false }
            let isMerged = isOwner && hasCopy && !item.request.isFollower
            guard isWanted, isRead || !isOwner || isMerged else {
                return .unfinished(.decided(answer), isMerged: isMerged)
            }
            if !isRead { announce(answer, to: item, key: key, isMerged: isOwner) }
            return .told(answer)
        case (.nothing, _), (.held, _), (.part, _), (.decided, .read), (.marks, _):
            break
        }
        throw .invalidValue(field: "batched reply", value: UInt64(tag.rawValue))
    }

    /// Reads and merges the copy that follows the last reply of a chain; returns whether this node now has all of the chain's writes.
    mutating func readChainCopy(
        _ reader: inout WireReader, after item: RequestBatch.Item, key: Span<UInt8>, operand: Span<UInt8>,
        at wall: WallTime
    ) throws(WireError) -> Bool {
        let slot = item.request.fingerprint.slot
        try readCopy(&reader, ofKey: key, in: slot, operand, merges: adoption.merges(slot), at: wall)
        return hasCopy
    }

    /// Notifies this node's blocked clients and watchers of the write that `answer` reports.
    @inline(__always)
    func announce(_ answer: CacheAnswer, to item: RequestBatch.Item, key: Span<UInt8>, isMerged: Bool) {
        adoption.announce(
            answer, ofKey: key, isMerged: isMerged, wakesWaiters: !item.request.action.isLeasing)
    }

    /// Reads the replies to a chain that has left the batch; a request that was not executed is ``CacheAnswer/deferred``.
    mutating func readLate(
        _ reader: inout WireReader, to chain: Range<Int>, of batch: RequestBatch, at wall: WallTime
    ) throws(WireError) -> [CacheAnswer] {
        let (keys, fields) = (batch.keys, batch.fields)
        var answers: [CacheAnswer] = []
        for item in batch.items[chain] {
            let (key, operand) = (keys.span.extracting(item.key), fields.span.extracting(item.operand))
            switch try read(&reader, to: item, key: key, operand: operand, isWanted: false, at: wall) {
            case .told(let answer), .unfinished(.decided(let answer, _), _): answers.append(answer)
            case .declined, .postponed, .unfinished: answers.append(.deferred)
            }
            if answers.count == chain.count {
                _ = try readChainCopy(&reader, after: item, key: key, operand: operand, at: wall)
            }
        }
        return answers
    }

    /// The version that a write has made or found, taken from its answer or else from the copy that follows the answer.
    private func version(of answer: CacheAnswer, followedBy reader: WireReader) throws(WireError) -> Version?
    {
        var ahead = reader
        guard answer.version(atStep: 0) == nil, try ahead.readTag("copy") == RequestBatch.Copy.whole else {
            return answer.version(atStep: 0)
        }
        return try ahead.readMetadata().version
    }

    /// Merges a copy, unless it needs a base version that this node lacks.
    private mutating func readCopy(
        _ reader: inout WireReader, ofKey key: Span<UInt8>, in slot: KeySlot, _ operand: Span<UInt8>,
        merges: Bool, at wall: WallTime
    ) throws(WireError) {
        let copy: RequestBatch.Copy = try reader.readTag("copy")
        switch copy {
        case .none:
            break
        case .withheld:
            hasCopy = !merges
        case .asSent, .whole:
            let metadata = try reader.readMetadata()
            let stored = try reader.readStoredBytes()
            hasCopy =
                !merges
                || adoption.merge(
                    metadata, copy == .asSent ? operand : stored, forKey: key, in: slot, at: wall)
        case .delta:
            let delta = try reader.readDelta()
            hasCopy = !merges || DeltaMerger(replica: adoption.replica).merge(delta, forKey: key, at: wall)
        }
    }
}

extension KeyRequest.Action {
    fileprivate var isLeasing: Bool {
        if case .update(let rule, _) = self { rule.leases } else { false }
    }

    @inline(__always)
    fileprivate var effects: (isRead: Bool, mayRemove: Bool) {
        switch self {
        case .read: (true, false)
        case .update(let rule, _): (rule.isRead, rule.mayRemove)
        case .script(let isReadOnly, _): (isReadOnly, true)
        }
    }

    /// Whether `answer` is of the kind that this update or script expects; a faulty peer may send any.
    @inline(__always)
    fileprivate func isAnswered(by answer: CacheAnswer) -> Bool {
        if case .update(let rule, _) = self { return rule.isAnswered(by: answer) }
        switch answer {
        case .failed, .decided(nil): return true
        case .decided(let steps?): return if steps.count == 2, case .found = steps[1] { true } else { false }
        case .found, .missing, .updated: return false
        }
    }
}
