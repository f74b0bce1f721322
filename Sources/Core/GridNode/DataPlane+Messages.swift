import GridCollections
package import GridDeterminism
import GridIdentity
package import GridLink
import GridReplication
import GridStore
import GridVersioning
package import GridWire

/// Which component the message of a peer goes to.
extension DataPlane {
    package mutating func receiveMessage(
        kind: UInt8, _ payload: Span<UInt8>, on link: LinkID, at now: Moment,
        into effects: inout DataPlaneEffects
    ) throws(WireError) {
        var reader = WireReader(payload)
        let header = try reader.readDataHeader()
        let isClockAcceptable = replica.observe(header.clock, at: now.wall)
        rpc.statistics.receivedMessageCount += 1
        let trace = traces.take(for: header.request, on: link)
        if let trace, let request = TracedRequest.Kind(messageKind: kind) {
            report(trace, request, on: link, into: &effects)
        }
        switch kind {
        case DataKind.replicate:
            try receiveBatch(
                &reader, header, from: links.peer(of: link), isClockAcceptable: isClockAcceptable, on: link,
                at: now, into: &effects)
        case DataKind.replicateIndirectly:
            try receiveIndirectBatch(
                &reader, header, isClockAcceptable: isClockAcceptable, on: link, at: now, into: &effects)
        case DataKind.read:
            try serveRead(&reader, header, on: link, at: now)
        case DataKind.order, DataKind.update, DataKind.transaction:
            try serveOrder(
                kind: kind, &reader, header, isClockAcceptable: isClockAcceptable, tracedBy: trace, on: link,
                at: now, into: &effects)
        case DataKind.inquiry:
            let testimony = replica.testify(try reader.readInquiry(), to: links.peer(of: link), at: now.wall)
            if header.request != 0 {
                rpc.reply(kind: DataKind.testimony, to: header.request, on: link, at: now) {
                    $0.write(testimony)
                }
            }
        case DataKind.flush:
            try fences.serve(
                &reader, header, isClockAcceptable: isClockAcceptable, on: link, over: &rpc, at: now)
        case DataKind.barrier:
            barrier.serve(header.request, on: link, over: &rpc, at: now, into: &effects)
        case DataKind.boundedRead:
            try boundedReads.serve(&reader, header, on: link, over: &rpc, at: now, into: &effects)
        case DataKind.watermark:
            try serveWatermark(&reader, header, on: link, at: now, into: &effects)
        case DataKind.check:
            try receiveCheck(&reader, header, on: link, at: now, into: &effects)
        case DataKind.compare:
            try receiveQuestions(&reader, header, on: link, at: now)
        case DataKind.request:
            try receiveRequests(&reader, on: link, into: &effects)
        case DataKind.survey:
            try receiveSurvey(&reader, header, on: link, at: now)
        case DataKind.news:
            for news in try reader.readChangeNews() {
                replica.hotCache.hearNews(of: news.keyHash, news.version)
                replica.changeWatch.note(.copiedKey(hash: news.keyHash))
            }
        case DataKind.publish:
            effects.messages.append(try reader.readChannelMessage())
        case DataKind.trace:
            traces.announce(header.request, on: link, try reader.readTraceContext())
        case DataKind.replicated, DataKind.readAnswer, DataKind.updateAnswer, DataKind.checkAnswer,
            DataKind.compareAnswer,
            DataKind.watermarkAnswer, DataKind.boundedAnswer, DataKind.surveyAnswer, DataKind.unsupported,
            DataKind.testimony,
            DataKind.orderAnswer, DataKind.flushAnswer, DataKind.barrierAnswer:
            try receiveAnswer(kind: kind, &reader, header, at: now, into: &effects)
        default:
            rpc.decline(kind: kind, header, on: link, at: now)
        }
        resumeDegradedReads(at: now, into: &effects)
    }

    // MARK: Answers

    /// Hands an answer to whoever asked; one that cannot be read, or does not fit the question, counts as a failure of the peer.
    private mutating func receiveAnswer(
        kind: UInt8, _ reader: inout WireReader, _ header: DataHeader, at now: Moment,
        into effects: inout DataPlaneEffects
    ) throws(WireError) {
        let key = PeerRequest.Key(rawValue: header.request)
        guard let request = rpc.take(key) else { return }
        var isTaken = false
        defer {
            if !isTaken { fail(request, key, wasSent: kind != DataKind.unsupported, at: now, into: &effects) }
        }
        isTaken = try deliver(kind: kind, &reader, header, to: request, key, at: now, into: &effects)
    }

    private mutating func deliver(
        kind: UInt8, _ reader: inout WireReader, _ header: DataHeader, to request: PeerRequest,
        _ key: PeerRequest.Key, at now: Moment,
        into effects: inout DataPlaneEffects
    ) throws(WireError) -> Bool {
        switch (request.purpose, kind) {
        case (.write(let question), _):
            return try writes.receive(
                kind: kind, &reader, header, to: question, over: &rpc, at: now, into: &effects)
        case (.read(let read, let node), DataKind.readAnswer):
            try reads.receive(
                &reader, from: node, sentAt: request.sentAt, for: read, over: &rpc, at: now, into: &effects)
        case (.boundedRead(let read, let node), DataKind.boundedAnswer):
            boundedReads.receive(
                try reader.readBoundedAnswer(), from: node, for: read, over: &rpc, at: now, into: &effects)
        case (.watermark, DataKind.watermarkAnswer):
            boundedReads.receive(try reader.readWatermark(), to: key, over: &rpc, at: now, into: &effects)
        case (.flush(let flush, let node), DataKind.flushAnswer):
            fences.receive(
                try reader.readFlushAnswer(), from: node, for: flush, over: &rpc, at: now, into: &effects)
        case (.barrier(let wait, let node), DataKind.barrierAnswer):
            resumeSurvey(
                barrier.receive(from: node, for: wait, over: &rpc, at: now, into: &effects), at: now,
                into: &effects)
        case (.batch, DataKind.replicated), (.indirectBatch, DataKind.replicated):
            let receipt = ReplicationReceipt(rawValue: try reader.readUInt8()) ?? .refusedEntries
            let (isOwner, pause) = (try reader.readOwnerMark() || replica.isLeaving, try reader.readPause())
            receivedBatchReceipt(
                receipt, isOwner: isOwner, pause: pause, for: request, key, at: now, into: &effects)
        case (.comparison(let outbox), DataKind.checkAnswer):
            receivedCheckAnswer(
                try reader.readDigestAnswer(), of: outbox, sentAt: request.sentAt, at: now, into: &effects)
        case (.comparison(let outbox), DataKind.compareAnswer):
            receivedSlotAnswers(
                try reader.readSlotAnswers(), of: outbox, sentAt: request.sentAt, at: now, into: &effects)
        case (.survey(let survey), DataKind.surveyAnswer):
            receivedSurveyAnswer(try reader.readMemberAnswer(), for: survey, at: now, into: &effects)
        case (.read, _), (.boundedRead, _), (.watermark, _), (.flush, _), (.barrier, _), (.batch, _),
            (.indirectBatch, _),
            (.comparison, _), (.survey, _):
            return false
        }
        return true
    }

    /// A request will not be answered; `wasSent` tells whether the peer may have acted on it all the same.
    mutating func fail(
        _ request: PeerRequest, _ key: PeerRequest.Key, wasSent: Bool, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        switch request.purpose {
        case .read(let read, let node): reads.fail(node, for: read, over: &rpc, at: now, into: &effects)
        case .boundedRead(let read, let node):
            boundedReads.receive(nil, from: node, for: read, over: &rpc, at: now, into: &effects)
        case .watermark: boundedReads.receive(nil, to: key, over: &rpc, at: now, into: &effects)
        case .write(let question):
            writes.fail(question, wasSent: wasSent, over: &rpc, at: now, into: &effects)
        case .flush(let flush, let node):
            fences.receive(nil, from: node, for: flush, over: &rpc, at: now, into: &effects)
        case .barrier(let wait, let node):
            resumeSurvey(
                barrier.receive(from: node, for: wait, over: &rpc, at: now, into: &effects), at: now,
                into: &effects)
        case .batch(let outbox, let isIndirect):
            batchFailed(key.rawValue, of: outbox, isIndirect: isIndirect, at: now)
        case .indirectBatch(let source, let request):
            answerBatch(.unreachable, to: request, on: source, at: now)
        case .comparison(let outbox): comparisonFailed(with: outbox, at: now)
        case .survey(let survey): surveyFailed(survey, at: now, into: &effects)
        }
    }

    // MARK: Requests

    private mutating func serveOrder(
        kind: UInt8, _ reader: inout WireReader, _ header: DataHeader, isClockAcceptable: Bool,
        tracedBy trace: TraceContext?, on link: LinkID,
        at now: Moment, into effects: inout DataPlaneEffects
    ) throws(WireError) {
        let message: OrderMessage
        do throws(WireError) {
            message =
                kind == DataKind.order
                ? try reader.readOrderMessage()
                : try reader.readLegacyOrderMessage(kind: kind, timeout: configuration.writeTimeout)
        } catch {
            // A newer version may have further decisions, conditions and edits.
            guard kind == DataKind.order, case .invalidValue = error else { throw error }
            return rpc.decline(kind: kind, header, on: link, at: now)
        }
        if let trace, kind == DataKind.order {
            report(trace, TracedRequest.Kind(message.decision), on: link, into: &effects)
        }
        if message.terms.wantsNews, let holder = outbox(behind: link) {
            for key in message.decision.keys { replica.willBeCopied(key.span, by: holder, at: now.wall) }
        }
        // A little less than the sender waits, so that it hears which owners were silent.
        let order = Order(
            message.decision, message.concern,
            for: kind == DataKind.order
                ? .peer(link, request: header.request) : .legacyPeer(link, request: header.request),
            terms: message.terms, tracedBy: trace,
            timeout: min(message.timeout, configuration.writeTimeout) * 9 / 10, at: now.instant)
        var refusal: OperationFailure? =
            isClockAcceptable || !message.decision.isUpdate ? nil : .clockTooFarAhead
        do throws(OperationFailure) { try checkCapacity() } catch { refusal = error }
        writes.serve(order, refusal: refusal, over: &rpc, at: now, into: &effects)
    }

    private mutating func serveRead(
        _ reader: inout WireReader, _ header: DataHeader, on link: LinkID, at now: Moment
    ) throws(WireError) {
        let key = try reader.readCountedBytes("key", maximum: StoreConfiguration.maximumKeyByteCount)
        // Who keeps a copy is noted before the store is looked at, so that no change is missed.
        if reader.remainingByteCount > 0, try reader.readUInt8() == 1,
            let holder = outbox(behind: link)
        {
            replica.willBeCopied(key, by: holder, at: now.wall)
        }
        let slot = KeySlot(of: key)
        // Looked up before the store: who ceases to be an owner in between may miss the newest write.
        let isOwner = replica.countsAsOwner(of: slot)
        let marks = replica.kinship.marks
        // The answer is stamped after that: whoever writes because of what it holds must not do so with an earlier stamp.
        let answer = replica.answer(forKey: key, in: slot, readAt: now.wall)
        let isOld = answer.form.map { replica.kinship.isOld($0.metadata.version, at: now.wall) } ?? false
        rpc.reply(kind: DataKind.readAnswer, to: header.request, on: link, at: now) {
            $0.write(answer)
            $0.write(ownerMark: isOwner)
            if isOld { $0.write(marks: marks) }
        }
    }

    /// An owner asks for this node's watermark.
    private mutating func serveWatermark(
        _ reader: inout WireReader, _ header: DataHeader, on link: LinkID, at now: Moment,
        into effects: inout DataPlaneEffects
    ) throws(WireError) {
        let placedAt = HybridTimestamp(packed: try reader.readUInt64())
        var watermark = Watermark.none
        if let outbox = outbox(behind: link) {
            watermark = replica.watermark(for: outbox, at: now.wall)
            if watermark.placement != 0,
                replica.compare(with: outbox, since: max(placedAt, watermark.placedAt), at: now.wall)
                    == .wakesFlusher
            {
                effects.wokenOutboxes.append(outbox)
            }
        }
        rpc.reply(kind: DataKind.watermarkAnswer, to: header.request, on: link, at: now) {
            $0.write(watermark)
        }
    }

    private func outbox(behind link: LinkID) -> Outbox? {
        guard let peer = links.peer(of: link) else { return nil }
        return outbox(of: peer)
    }

    private func report(
        _ trace: TraceContext, _ kind: TracedRequest.Kind, on link: LinkID,
        into effects: inout DataPlaneEffects
    ) {
        guard let sender = links.peer(of: link) else { return }
        effects.traced.append(TracedRequest(trace: trace, kind: kind, sender: sender))
    }
}
