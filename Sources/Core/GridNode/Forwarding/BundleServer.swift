import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Answers the bundles of other members in one message each.
///
/// It keeps nothing. What cannot be answered at once is declined, and its sender goes the way of a single request.
struct BundleServer: ~Copyable {
    /// From so many bytes of answers on the rest is declined: one more answer then still fits into a message.
    private static let maximumByteCount = 704 << 10
    /// A longer value is read on its own, where it holds up no others.
    private static let maximumValueByteCount = 256 << 10

    private let replica: Replica
    private let judge: LocalJudge
    private var answers = WireWriter()
    /// Those of this node's lineage, from before the store is looked at.
    private var marks: [Lineage.Mark] = []
    private var hasToldMarks = false

    init(replica: Replica) {
        self.replica = replica
        judge = LocalJudge(replica)
    }

    mutating func serve(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    )
        throws(WireError)
    {
        let sentDeadline = HybridTimestamp(packed: try reader.readUInt64())
        let deadline = PlantedDefect.lateOrder.isPlanted ? HybridTimestamp(packed: .max) : sentDeadline
        var count = try reader.readCount(of: "errands", maximum: Errand.maximumCount)
        var keys = WireReader(try reader.readCountedBytes("keys", maximum: Int(UInt32.max)))
        let mayUpdate = replica.clock.stamp(at: now.wall) <= deadline && message.isClockAcceptable
        var fingerprints = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
        answers.removeAll()
        (marks, hasToldMarks) = (replica.kinship.marks, false)
        while count > 0 {
            let groupCount = min(count, fingerprints.count)
            var ahead = keys
            for index in 0..<groupCount {
                fingerprints[index] = replica.fingerprint(of: try ahead.readErrandKey())
            }
            if groupCount > 1 { replica.prefetch(fingerprints.span.extracting(first: groupCount)) }
            for index in 0..<groupCount {
                try serve(
                    try keys.readErrandKey(), fingerprints[index], &reader,
                    updatingBefore: mayUpdate ? deadline : nil, at: now.wall,
                    waking: &rpc.effects.wokenOutboxes)
            }
            count -= groupCount
        }
        // Stamped only now: whoever writes because of an answer must not do so with an earlier stamp.
        rpc.reply(kind: DataKind.bundleAnswer, to: message.header.request, on: message.link, at: now) {
            $0.writeBytes(answers.bytes.span)
        }
        if answers.bytes.count > 64 << 10 { answers = WireWriter() }
    }

    private mutating func serve(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, _ reader: inout WireReader,
        updatingBefore deadline: HybridTimestamp?, at wall: WallTime,
        waking woken: inout [Outbox]
    ) throws(WireError) {
        let task: Errand.Task = try reader.readTag("errand")
        let isWelcome = answers.bytes.count < Self.maximumByteCount && !key.isEmpty
        var isAnswered = false
        switch task {
        case .read, .readAtPrimary, .readThoroughly:
            let part = try reader.readValuePart()
            isAnswered = isWelcome && read(key, fingerprint, task, part, at: wall)
        case .update, .updateAndCopy:
            let rule = try reader.readUpdateRule()
            let operand = try reader.readOperand(of: rule)
            guard isWelcome, let deadline else { break }
            do throws(OperationFailure) {
                var decision = judge.decision(rule, operandByteCount: operand.count, at: wall)
                guard
                    try judge.decide(
                        &decision, operand: operand, forKey: key, fingerprint, before: deadline,
                        waking: &woken)
                else { break }
                begin(.updated(decision.result))
                if task == .updateAndCopy, let version = decision.written {
                    writeCopy(of: key, in: fingerprint.slot, version, decision.delta, isAsSent: rule.stores)
                } else {
                    answers.write(Errand.Copy.none.rawValue)
                }
            } catch {
                begin(.failed(error))
                answers.write(Errand.Copy.none.rawValue)
            }
            isAnswered = true
        }
        if !isAnswered { answers.write(Errand.Answer.declined.rawValue) }
    }

    // MARK: Reads

    /// Returns `false`, having written no answer, when the read is declined.
    private mutating func read(
        _ key: Span<UInt8>, _ fingerprint: KeyFingerprint, _ task: Errand.Task, _ part: ValuePart,
        at wall: WallTime
    ) -> Bool {
        let (slot, start) = (fingerprint.slot, answers.bytes.count)
        // Looked up before the store: what a handoff brings in between must not be reported as missing.
        guard task == .read ? replica.owns(slot) : replica.primacy.confirmed.contains(slot) else {
            return false
        }
        let (isSettled, hadToldMarks) = (replica.isSettled(slot), hasToldMarks)
        var isAnswered: Bool?
        if part != .whole {
            _ = replica.store.visitEntry(forKey: key, fingerprint, part: part, at: wall) { bytes, outline in
                isAnswered = begin(.part, of: outline.version, byteCount: bytes.count, at: wall)
                guard isAnswered == true else { return }
                answers.writeCount(outline.byteCount)
                answers.writeStoredForm(
                    metadata: EntryMetadata(
                        version: outline.version, expiry: outline.expiry,
                        encoding: outline.kind.map { .collection($0) } ?? .raw),
                    stored: bytes)
            }
        }
        if isAnswered == nil {
            replica.store.visitStoredEntry(
                forKey: key, in: slot, readAt: part == .whole ? wall : nil, extent: .outline
            ) {
                metadata, stored in
                isAnswered = begin(.held, of: metadata.version, byteCount: stored.count, at: wall)
                if isAnswered == true { answers.writeStoredForm(metadata: metadata, stored: stored) }
            }
        }
        if isAnswered == nil {
            isAnswered = task == .readThoroughly ? !replica.store.hasEvicted(near: slot) : isSettled
            answers.write(Errand.Answer.nothing.rawValue)
        }
        if isAnswered == true, task == .read || replica.primacy.confirmed.contains(slot) { return true }
        answers.truncate(to: start)
        hasToldMarks = hadToldMarks
        return false
    }

    /// Begins the answer with an entry; returns `false` when that is too long.
    private mutating func begin(
        _ answer: Errand.Answer, of version: Version, byteCount: Int, at wall: WallTime
    ) -> Bool {
        guard byteCount <= Self.maximumValueByteCount else { return false }
        if !hasToldMarks, replica.kinship.isOld(version, at: wall) {
            answers.write(Errand.Answer.marks.rawValue)
            answers.write(marks: marks)
            hasToldMarks = true
        }
        answers.write(answer.rawValue)
        return true
    }

    // MARK: Updates

    private mutating func begin(_ answer: CacheAnswer) {
        answers.write(Errand.Answer.decided.rawValue)
        answers.write(UpdateAnswer.decided(answer))
    }

    /// Writes what a decision has stored, as it is now.
    private mutating func writeCopy(
        of key: Span<UInt8>, in slot: KeySlot, _ version: Version, _ delta: ValueDelta?, isAsSent: Bool
    ) {
        let isHeld = replica.store.visitStoredEntry(forKey: key, in: slot, extent: delta.extent) {
            metadata, stored in
            let isCurrent = metadata.version == version
            if isCurrent, let delta,
                delta.canBeTaken(from: metadata, storedByteCount: stored.count)
            {
                answers.write(Errand.Copy.delta.rawValue)
                answers.write(delta, of: metadata, stored: stored)
            } else if isCurrent, isAsSent, metadata.encoding == .raw, !metadata.isTombstone {
                answers.write(Errand.Copy.asSent.rawValue)
                answers.writeStoredForm(metadata: metadata, stored: Span())
            } else {
                answers.write(Errand.Copy.whole.rawValue)
                answers.writeStoredForm(metadata: metadata, stored: stored)
            }
        }
        guard !isHeld else { return }
        // It was evicted at once, and the entry node must not go on serving what it replaced.
        answers.write(Errand.Copy.whole.rawValue)
        answers.writeStoredForm(metadata: .tombstone(version: version.predecessor), stored: Span())
    }
}
