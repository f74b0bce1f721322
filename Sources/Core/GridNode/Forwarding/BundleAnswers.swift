import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Reads the answers of one bundle, and lets every reader at this node see what its users are about to be told.
struct BundleAnswers {
    enum Outcome {
        /// The user can be told this.
        case told(CacheAnswer)
        /// Nothing was done, or the answer is of no use.
        case declined
        /// The ``WriteCoordinator`` has to finish it: it has taken the errand over, or has to fetch the new entry.
        case unfinished(OrderAnswer)
    }

    /// For how many errands ``prefetch(for:)`` looks ahead.
    static let groupCount = 16

    private let replica: Replica
    private let askedAt: WallTime
    /// Whether the member may tell of old entries.
    private var isTrusted = true

    init(replica: Replica, askedAt: WallTime) {
        self.replica = replica
        self.askedAt = askedAt
    }

    /// Has the entries fetched from memory that the copies in the next answers replace.
    func prefetch(for errands: Span<Errand>) {
        var fingerprints = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
        var count = 0
        for index in errands.extracting(first: Self.groupCount).indices
        where errands[index].task == .updateAndCopy {
            let key = errands[index].key
            fingerprints[count] = replica.fingerprint(of: key.span)
            count += 1
        }
        if count > 1 { replica.prefetch(fingerprints.span.extracting(first: count)) }
    }

    /// Reads the next answer; unless it `isWanted` by the courier, nobody is told of it here.
    mutating func read(
        _ reader: inout WireReader, to errand: borrowing Errand, isWanted: Bool, at wall: WallTime
    )
        throws(WireError) -> Outcome
    {
        var tag: Errand.Answer = try reader.readTag("errand answer")
        if tag == .marks {
            let marks = try reader.readMarks()
            isTrusted = marks.isEmpty || replica.kinship.trusts(marks)
            tag = try reader.readTag("errand answer")
        }
        switch tag {
        case .declined:
            return .declined
        case .nothing where !errand.isUpdate:
            return isWanted ? .told(.missing) : .unfinished(.read(nil, marks: []))
        case .held where !errand.isUpdate:
            let form = try reader.readStoredForm()
            guard isUsable(form, at: wall) else { return .declined }
            guard isWanted else { return .unfinished(.read(form, marks: [])) }
            // What follows such a read must not see less.
            if errand.task == .readThoroughly, replica.owns(errand.slot) {
                _ = replica.merge(
                    key: errand.key.span, in: errand.slot, metadata: form.metadata, stored: form.bytes.span,
                    at: wall)
            }
            return .told(replica.answer(from: form, ofKey: errand.key.span, at: wall))
        case .part where !errand.isUpdate:
            let byteCount = try reader.readCount(of: "value", maximum: Int(UInt32.max))
            let form = try reader.readStoredForm()
            guard isUsable(form, at: wall) else { return .declined }
            let answer = replica.answer(from: form, ofKey: errand.key.span, at: wall)
            guard case .found(var entry) = answer else { return .told(answer) }
            entry.wholeByteCount = byteCount
            return .told(.found(entry))
        case .decided where errand.isUpdate:
            return try readDecision(&reader, of: errand, isWanted: isWanted, at: wall)
        case .nothing, .held, .part, .decided, .marks:
            throw .invalidValue(field: "errand answer", value: UInt64(tag.rawValue))
        }
    }

    private func isUsable(_ form: borrowing StoredForm, at wall: WallTime) -> Bool {
        isTrusted && !form.metadata.hasLapsed(since: askedAt, at: wall)
    }

    private func readDecision(
        _ reader: inout WireReader, of errand: borrowing Errand, isWanted: Bool, at wall: WallTime
    )
        throws(WireError) -> Outcome
    {
        guard case .decided(let answer) = try reader.readUpdateAnswer() else {
            throw .invalidValue(field: "errand answer", value: 0)
        }
        let key = errand.key
        // Before ownership is looked at: a slot that is gained meanwhile is then read at its primary.
        if !errand.rule.isRead { replica.recentWrites.note(errand.slot, at: wall) }
        if errand.rule.mayRemove { replica.recentWrites.noteRemoval() }
        let merges = replica.owns(errand.slot) && !PlantedDefect.unappliedOwnWrite.isPlanted
        var hasCopy = errand.task == .updateAndCopy
        let copy: Errand.Copy = try reader.readTag("copy")
        switch copy {
        case .none:
            break
        case .asSent, .whole:
            let (metadata, operand) = (try reader.readMetadata(), errand.operand)
            let stored = try reader.readStoredBytes()
            guard merges else { break }
            let receipt = replica.merge(
                key: key.span, in: errand.slot, metadata: metadata,
                stored: copy == .asSent ? operand.span : stored, at: wall)
            if receipt == .lacksBase { hasCopy = false }
        case .delta:
            try reader.readDelta { delta, metadata, bytes in
                if merges {
                    hasCopy = DeltaMerger(replica: replica).merge(
                        delta, metadata, bytes, forKey: key.span, at: wall)
                }
            }
        }
        guard isWanted, hasCopy || !merges || errand.rule.isRead else { return .unfinished(.decided(answer)) }
        switch answer {
        case .failed:
            return .told(answer)
        case .updated(let result) where result.isApplied || !errand.rule.isBlind:
            if let version = result.version {
                replica.hotCache.hearNews(ofKey: key.span, version)
                replica.waits.noteChange(ofKey: key.span)
            } else {
                replica.hotCache.removeCopy(ofKey: key.span)
            }
            // Whoever has begun to watch since the errand was taken hears of it, too.
            if result.isApplied, !merges { replica.changeWatch.noteChange(ofKey: key.span) }
            return .told(answer)
        case .updated, .found, .missing, .decided:
            return .unfinished(.decided(answer))
        }
    }
}
