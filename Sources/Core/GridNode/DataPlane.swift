import GridCollections
package import GridDeterminism
import GridIdentity
package import GridLink
import GridPlacement
import GridReplication
import GridVersioning
package import GridWire

/// What one I/O loop does with data: operations of users, requests of peers, and the outboxes assigned to it.
///
/// A node has one data plane per loop, numbered from 0; each has connections of its own to the peers, and all share
/// one ``Replica``. The outbox of a peer is flushed by the plane whose number is the outbox's number modulo the
/// number of planes. A plane performs no input or output and reads no clock:
///
///     let begun = plane.begin(request, at: now, into: &effects)
///     perform(effects)
///     wakeUp(at: plane.nextDeadline)
package struct DataPlane: ~Copyable, LinkOwner {
    package typealias Effects = DataPlaneEffects

    package let replica: Replica
    package let configuration: DataPlaneConfiguration
    package var links: LinkTable

    var ownership = Ownership.none
    var operations = GenerationalTable<Operation>()
    var requests = GenerationalTable<PeerRequest>()
    var deadlines = PriorityQueue<PlaneDeadline>()
    var flushes: [OutboxFlush] = []
    /// How soon each member of ``ownership`` answers reads.
    var answerTimes: [AnswerTime] = []
    var readRepairs: RateLimit
    /// The pace at which this plane sends slots and hints, and that at which it calls for slots.
    var handOverBytes: RateLimit
    var pulledBytes: RateLimit
    var heldAnswers = GenerationalTable<CompletedOperation>()
    var boundedReads = BoundedReads()
    var traces = RequestTraces()
    var surveys = GenerationalTable<Survey>()
    var nextSurveyNumber: UInt64 = 0

    /// What the plane has done so far.
    package internal(set) var statistics = DataPlaneStatistics()

    package init(local: LinkIdentity, replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
        links = LinkTable(local: local, lane: .data, configuration: configuration.link)
        readRepairs = RateLimit(countPerSecond: configuration.readRepairsPerSecond)
        handOverBytes = RateLimit(countPerSecond: configuration.handOverBytesPerSecond)
        pulledBytes = handOverBytes
    }

    /// When ``reachedDeadline(at:into:)`` is due, or `nil` when the plane waits for nothing.
    ///
    /// It is mutating for the same reason as that of ``Node``.
    package var nextDeadline: Instant? {
        mutating get {
            switch (deadlines.first?.instant, links.nextDeadline) {
            case (let first?, let second?): min(first, second)
            case (let first, let second): first ?? second
            }
        }
    }

    /// How many operations of users and peers are under way.
    package var operationCount: Int { operations.count + heldAnswers.count }

    /// Does what is due; early, late and repeated calls are harmless.
    package mutating func reachedDeadline(at now: Moment, into effects: inout DataPlaneEffects) {
        while let due = deadlines.first, due.instant <= now.instant, let deadline = deadlines.popFirst() {
            switch deadline.kind {
            case .operation(let operation): expire(operation, at: now, into: &effects)
            case .hedge(let operation): hedge(operation, at: now, into: &effects)
            case .retry(let operation): askStrangers(of: operation, at: now, into: &effects)
            case .batch(let request): expireRequest(request, at: now, into: &effects)
            case .heldAnswer(let key):
                if let held = heldAnswers.remove(key) { effects.completed.append(held) }
            case .flush(let number): flushIfDue(number, at: now, into: &effects)
            case .watermarks:
                boundedReads.isScheduled = false
                gatherWatermarks(at: now, into: &effects)
            }
        }
        superviseLinks(at: now, into: &effects)
        links.flush(into: &effects.links)
    }

    /// Another ownership was published.
    ///
    /// Connections to members that no longer take part are dropped, and what they were asked fails.
    package mutating func ownershipChanged(
        to ownership: Ownership, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        let departed = ownership.addressesGone(since: self.ownership)
        let formerIndexes = ownership.table.indexes(in: self.ownership.table)
        answerTimes = formerIndexes.map { former in former.map { answerTimes[Int($0)] } ?? AnswerTime() }
        self.ownership = ownership
        var dropped = departed.flatMap { links.drop($0, into: &effects.links) }
        if let index = ownership.localIndex {
            dropped += links.introduce(as: ownership.table.members[Int(index)].id, into: &effects.links)
        }
        for (index, former) in formerIndexes.enumerated() where former == nil {
            // A member that was started again may have the address of its former process.
            dropped += links.drop(
                ownership.addresses[index], except: ownership.table.members[index].id, into: &effects.links)
        }
        for link in dropped { failRequests(on: link, wereSent: true, at: now, into: &effects) }
        flushes.removeAll { flush in !ownership.outboxes.contains { $0 === flush.outbox } }
        links.flush(into: &effects.links)
    }

    /// Forgets the next deadlines as long as they are those of something that has ended, so that nobody is woken for
    /// nothing.
    mutating func forgetObsoleteDeadlines() {
        while let next = deadlines.first, isObsolete(next.kind) { _ = deadlines.popFirst() }
    }

    private func isObsolete(_ deadline: PlaneDeadline.Kind) -> Bool {
        switch deadline {
        case .operation(let operation), .hedge(let operation), .retry(let operation):
            !operations.contains(operation)
        case .batch(let request): !requests.contains(request)
        case .flush, .watermarks, .heldAnswer: false
        }
    }

    // MARK: Messages of peers

    package mutating func receiveMessage(
        kind: UInt8, _ payload: Span<UInt8>, on link: LinkID, at now: Moment,
        into effects: inout DataPlaneEffects
    ) throws(WireError) {
        var reader = WireReader(payload)
        let header = try reader.readDataHeader()
        let isClockAcceptable = replica.observe(header.clock, at: now.wall)
        statistics.receivedMessageCount += 1
        if let trace = traces.take(for: header.request, on: link),
            let request = TracedRequest.Kind(messageKind: kind), let sender = links.peer(of: link)
        {
            traces.current = trace
            effects.traced.append(TracedRequest(trace: trace, kind: request, sender: sender))
        }
        defer { traces.current = nil }
        switch kind {
        case DataKind.replicate:
            try receiveBatch(
                &reader, header, from: links.peer(of: link), isClockAcceptable: isClockAcceptable, on: link,
                at: now, into: &effects)
        case DataKind.replicateIndirectly:
            try receiveIndirectBatch(
                &reader, header, isClockAcceptable: isClockAcceptable, on: link, at: now, into: &effects)
        case DataKind.read:
            try receiveRead(&reader, header, on: link, at: now)
        case DataKind.update, DataKind.transaction:
            try receiveDecision(
                kind: kind, &reader, header, isClockAcceptable: isClockAcceptable, on: link, at: now,
                into: &effects)
        case DataKind.replicated:
            try receiveReceipt(&reader, header, at: now, into: &effects)
        case DataKind.readAnswer:
            try receiveReadAnswer(&reader, header, at: now, into: &effects)
        case DataKind.updateAnswer:
            let answer = try reader.readUpdateAnswer()
            receivedUpdateAnswer(answer, for: header.request, at: now, into: &effects)
        case DataKind.check:
            try receiveCheck(&reader, header, on: link, at: now, into: &effects)
        case DataKind.checkAnswer:
            let answer = try reader.readDigestAnswer()
            receivedCheckAnswer(answer, for: header.request, at: now, into: &effects)
        case DataKind.compare:
            try receiveQuestions(&reader, header, on: link, at: now)
        case DataKind.compareAnswer:
            let answers = try reader.readSlotAnswers()
            receivedSlotAnswers(answers, for: header.request, at: now, into: &effects)
        case DataKind.request:
            try receiveRequests(&reader, on: link, into: &effects)
        case DataKind.news:
            for news in try reader.readChangeNews() {
                replica.hotCache.hearNews(of: news.keyHash, news.version)
                replica.changeWatch.note(.copiedKey(hash: news.keyHash))
            }
        case DataKind.watermark:
            try receiveWatermarkRequest(&reader, header, on: link, at: now, into: &effects)
        case DataKind.watermarkAnswer:
            let watermark = try reader.readWatermark()
            receivedWatermark(watermark, for: header.request, at: now, into: &effects)
        case DataKind.boundedRead:
            try receiveBoundedRead(&reader, header, on: link, at: now, into: &effects)
        case DataKind.boundedAnswer:
            let answer = try reader.readBoundedAnswer()
            if let (operation, node, _) = takeRequest(header.request) {
                receivedBoundedAnswer(answer, from: node, for: operation, at: now, into: &effects)
            }
        case DataKind.survey:
            try receiveSurvey(&reader, header, on: link, at: now)
        case DataKind.surveyAnswer:
            let answer = try reader.readMemberAnswer()
            receivedSurveyAnswer(answer, for: header.request, at: now, into: &effects)
        case DataKind.publish:
            effects.messages.append(try reader.readChannelMessage())
        case DataKind.trace:
            traces.announce(header.request, on: link, try reader.readTraceContext())
        default:
            // A newer minor version may send kinds that are not known here.
            statistics.skippedMessageCount += 1
        }
    }

    package mutating func linkWasLost(_ lost: LostLink, at now: Moment, into effects: inout DataPlaneEffects)
    {
        failRequests(on: lost.link, wereSent: lost.wasEstablished, at: now, into: &effects)
    }

    // MARK: Shared by all topics

    /// Sends a request to a member of `ownership`; returns `nil` when the member cannot be reached now.
    mutating func ask(
        _ address: NodeAddress, kind: UInt8, purpose: PeerRequest.Purpose, at now: Moment,
        into effects: inout DataPlaneEffects, _ payload: (inout WireWriter) -> Void
    ) -> PeerRequest.Key? {
        let request = requests.insert(
            PeerRequest(link: LinkID(rawValue: 0), purpose: purpose, sentAt: now.instant))
        let header = DataHeader(request: request.rawValue, clock: replica.clock.stamp(at: now.wall))
        if case .operation(let operation, _) = purpose, let trace = traces[operation] {
            _ = links.send(kind: DataKind.trace, to: address, at: now.instant, into: &effects.links) {
                writer in
                writer.write(header)
                writer.write(trace)
            }
        }
        let link = links.send(kind: kind, to: address, at: now.instant, into: &effects.links) { writer in
            writer.write(header)
            payload(&writer)
        }
        guard let link else {
            requests.remove(request)
            return nil
        }
        _ = requests.update(request) { $0.link = link }
        statistics.sentMessageCount += 1
        return request
    }

    /// Sends a message that nobody answers; it is lost when the member cannot be reached now.
    mutating func tell(
        _ address: NodeAddress, kind: UInt8, at now: Moment, into effects: inout DataPlaneEffects,
        _ payload: (inout WireWriter) -> Void
    ) {
        let header = DataHeader(request: 0, clock: replica.clock.stamp(at: now.wall))
        let link = links.send(kind: kind, to: address, at: now.instant, into: &effects.links) { writer in
            writer.write(header)
            payload(&writer)
        }
        if link != nil { statistics.sentMessageCount += 1 }
    }

    /// Answers a request of a peer.
    mutating func reply(
        kind: UInt8, to request: UInt64, on link: LinkID, at now: Moment,
        _ payload: (inout WireWriter) -> Void
    ) {
        let header = DataHeader(request: request, clock: replica.clock.stamp(at: now.wall))
        let isSent = links.answer(kind: kind, on: link) { writer in
            writer.write(header)
            payload(&writer)
        }
        if isSent { statistics.sentMessageCount += 1 }
    }

    /// Fails everything that was asked on a connection and is not answered.
    private mutating func failRequests(
        on link: LinkID, wereSent: Bool, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        for key in requests.keys {
            guard let request = requests[key], request.link == link else { continue }
            requests.remove(key)
            switch request.purpose {
            case .batch(let outbox, let isIndirect):
                batchFailed(key.rawValue, of: outbox, isIndirect: isIndirect, at: now)
            case .indirectBatch(let source, let request):
                answerBatch(.unreachable, to: request, on: source, at: now)
            case .comparison(let outbox):
                comparisonFailed(with: outbox, at: now)
            case .watermark:
                boundedReads.requests.removeAll { $0.key == key }
            case .survey(let survey):
                surveyFailed(survey, at: now, into: &effects)
            case .operation(let operation, let node):
                requestFailed(operation, node: node, wasSent: wereSent, at: now, into: &effects)
            }
        }
    }
}

/// What a data plane has done since it was made.
package struct DataPlaneStatistics: Hashable, Sendable {
    package var sentMessageCount: UInt64 = 0
    package var receivedMessageCount: UInt64 = 0
    /// Messages of kinds that are not known here.
    package var skippedMessageCount: UInt64 = 0
    /// Operations that needed other nodes.
    package var remoteOperationCount: UInt64 = 0
    /// Operations that ended without a proper answer.
    package var failedOperationCount: UInt64 = 0
    /// Batches that were sent to owners.
    package var sentBatchCount: UInt64 = 0
    /// Batches that had to be sent again.
    package var retriedBatchCount: UInt64 = 0
    /// Batches of other members that were passed on to owners whom those did not reach.
    package var indirectBatchCount: UInt64 = 0
    /// Owners that were sent a newer version because a read found them behind.
    package var repairedCopyCount: UInt64 = 0
    /// How often another owner was asked whether its copy differs.
    package var checkCount: UInt64 = 0
    /// Slots in which such a check found a difference.
    package var differingSlotCount: UInt64 = 0

    package init() {}
}
