import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Drains the outboxes that are assigned to one data plane: batches, retries, detours and the pace of handoffs.
///
/// A batch for an owner that this node does not reach goes through another member, which keeps nothing. So each batch stays in
/// its outbox until the owner has confirmed it, whichever way it took.
struct ReplicationSender: ~Copyable {
    /// The sending state of one outbox.
    private struct Flush: Sendable {
        let outbox: Outbox
        var repair: RepairScheduler
        /// The batches that are not confirmed, the oldest first, and when the oldest was last confirmed.
        var inFlight: [PeerRequest.Key] = []
        var advancedAt = Instant.zero
        /// How many of the next keys are hints: they waited while the owner could not be reached.
        var hintCount = 0
        /// When the last batch was sent.
        var sentAt = Instant.zero
        /// Whether that batch came so soon after the one before that another change is likely within the batch window.
        var isSteady = false
        /// When the next attempt is due.
        var dueAt = Instant.distantFuture
        /// Until when nothing is sent, because the owner refuses this node's stamps.
        var pausedUntil = Instant.zero
        /// The earliest time at which the owner wants the next batch of slots.
        var slotsAreWantedAt = Instant.zero
        var detour = Detour()
        var retransmission = RetransmissionTimeout()
        var window = HandoffWindow()
        var delayed = DelayedAcknowledgements()
        /// The slots whose changes the owner gets through a gateway; `nil` until it is needed.
        var referencedSlots: SlotSet?
        /// Until when the owner gets whole changes from this node and not through a gateway, because a batch has failed.
        var directUntil = Instant.zero

        var inFlightCount: Int { inFlight.count }

        /// How much of the window the batches in flight take.
        var usedPlaceCount: Int { inFlight.count - delayed.savedPlaceCount }

        /// Whether a batch is in flight that the owner acknowledges at once.
        var expectsAcknowledgement: Bool { inFlight.count > delayed.count }

        mutating func noteSent(at now: Instant, in window: LinkWindow) {
            (isSteady, sentAt) = (now < sentAt + window.steadyInterval, now)
        }

        mutating func ended(_ batch: PeerRequest.Key) {
            if let position = inFlight.firstIndex(of: batch) { inFlight.remove(at: position) }
            window.ended(batch)
            delayed.remove(batch)
        }
    }

    /// How long gateways are not relied on for an owner that has refused a change.
    private static let directTime = Duration.seconds(3)

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var flushes: [Flush] = []
    /// The numbers of the outboxes in ``flushes``, ascending; a separate array keeps the binary search compact.
    private var numbers: [UInt32] = []
    /// A buffer that is reused for each batch.
    private var spareBatch = WireWriter()
    /// When each outbox, named by its number, is due to be flushed.
    private var timetable = Timetable<UInt32>()
    /// The pace at which this plane sends slots and hints.
    private var handoffBytes: RateLimit
    /// The latest ownership that this plane was told of; the published one may be newer.
    private var ownership = Ownership.none

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
        handoffBytes = RateLimit(countPerSecond: configuration.handoffBytesPerSecond)
        replica.entryPace.addPlane(entriesPerSecond: configuration.handoffEntriesPerSecond)
    }

    var nextDeadline: Instant { timetable.next }

    var deadlineCount: Int { timetable.count }

    // MARK: Events

    mutating func ownershipChanged(to ownership: Ownership) {
        self.ownership = ownership
        for index in flushes.indices { flushes[index].referencedSlots = nil }
        flushes.removeAll { ownership.outbox(of: $0.outbox.peer) !== $0.outbox }
        numbers = flushes.map(\.outbox.number)
    }

    /// Flushes an outbox at once if nothing was sent lately or a batch is full, and otherwise after the batch window.
    mutating func wake(_ outbox: Outbox, over rpc: inout PeerRPC, at now: Moment) {
        guard let index = index(of: outbox) ?? add(outbox) else { return }
        defer { rpc.flush() }
        if outbox.takePrompt() { rpc.probe(outbox.address, at: now) }
        // An acknowledgement that is about to arrive flushes the outbox too.
        let start = flushes[index].expectsAcknowledgement ? now.instant : flushes[index].sentAt
        let windowEnd = start + rpc.window(to: outbox.address).interval
        guard windowEnd <= now.instant || outbox.isOverThreshold else {
            return schedule(index, after: windowEnd.elapsed(since: now.instant), at: now)
        }
        flush(index, over: &rpc, at: now)
    }

    /// Flushes the outbox that is due first, unless that deadline has been superseded.
    mutating func flushNext(over rpc: inout PeerRPC, at now: Moment) {
        guard let number = timetable.takeDue(at: now.instant),
            let index = index(ofNumber: number), flushes[index].dueAt <= now.instant
        else { return }
        flushes[index].dueAt = .distantFuture
        flush(index, over: &rpc, at: now)
    }

    /// An owner answered a batch, or a member that was to pass it on.
    mutating func receive(
        _ answer: BatchAnswer, to batch: PeerRequest.Key, of outbox: Outbox, isIndirect: Bool,
        sentAt: Instant, over rpc: inout PeerRPC, at now: Moment
    ) {
        let index = index(of: outbox)
        switch answer.receipt {
        case .merged, .refusedEntries, .evicted:
            if answer.receipt != .merged { noteRefusal(answer.receipt, of: batch, in: outbox) }
            outbox.confirm(batch.rawValue, at: now.wall)
            outbox.isReachedIndirectly = isIndirect
            replica.backPressure.observe(outbox, at: now.wall)
            if !answer.isOwner { rpc.effects.dissenter = outbox.address }
            guard let index else { return }
            let wasFull = flushes[index].usedPlaceCount >= configuration.maximumBatchesInFlight
            let wasDelayed = flushes[index].delayed.remove(batch)
            if !wasDelayed {
                let roundTrip = now.instant.elapsed(since: sentAt)
                flushes[index].retransmission.confirmed(after: roundTrip)
                flushes[index].window.confirmed(after: roundTrip, at: now.instant)
            }
            if flushes[index].inFlight.first == batch { flushes[index].advancedAt = now.instant }
            flushes[index].slotsAreWantedAt = max(flushes[index].slotsAreWantedAt, now.instant + answer.pause)
            flushes[index].ended(batch)
            // Delayed acknowledgements arrive together, and one flush after the last of them is enough.
            if wasDelayed, flushes[index].inFlightCount > 0, !wasFull { return }
            // Otherwise every confirmation would send the one or two changes that came during its round trip.
            let windowEnd = flushes[index].sentAt + rpc.window(to: outbox.address).interval
            if now.instant < windowEnd, outbox.holdsFewKeys {
                return schedule(index, after: windowEnd.elapsed(since: now.instant), at: now)
            }
            flush(index, over: &rpc, at: now)
        case .lacksBase:
            outbox.retry(batch.rawValue, only: answer.missing)
            rpc.statistics.retriedBatchCount += 1
            guard let index else { return }
            flushes[index].directUntil = now.instant + Self.directTime
            flushes[index].ended(batch)
            flush(index, over: &rpc, at: now)
        case .clockTooFarAhead, .tooOld:
            // The owner would refuse a prompt retry too.
            if let index { flushes[index].pausedUntil = now.instant + configuration.clockRetryDelay }
            putBack(batch, of: outbox, over: &rpc, at: now)
        case .unreachable:
            fail(batch, of: outbox, isIndirect: isIndirect, over: &rpc, at: now)
        }
    }

    /// Queues the content of a batch again that may be lost, and changes the route for the next batches.
    mutating func fail(
        _ batch: PeerRequest.Key, of outbox: Outbox, isIndirect: Bool, over rpc: inout PeerRPC, at now: Moment
    ) {
        if isIndirect { outbox.isReachedIndirectly = false }
        if let index = index(of: outbox) {
            flushes[index].directUntil = now.instant + Self.directTime
            if isIndirect {
                flushes[index].detour.failed(at: now.instant)
            } else {
                flushes[index].detour.directWayFailed(at: now.instant)
            }
        }
        putBack(batch, of: outbox, over: &rpc, at: now)
    }

    /// An owner answered a question about its copy; `answer` is `nil` when it cannot.
    mutating func receive(
        _ answer: RepairScheduler.Answer?, of outbox: Outbox, sentAt: Instant, over rpc: inout PeerRPC,
        at now: Moment
    ) {
        guard let index = index(of: outbox) else { return }
        guard flushes[index].repair.receive(answer, sentAt: sentAt, over: &rpc, at: now)
        else {
            return schedule(index, after: configuration.retryDelay, at: now)
        }
        flush(index, over: &rpc, at: now)
    }

    /// Takes the differences that the ``Upkeep`` has computed from an owner's answers.
    mutating func receive(
        _ outcomes: [ReplicaComparison.Outcome], rest: ReplicaComparison, of outbox: Outbox,
        over rpc: inout PeerRPC, at now: Moment
    ) {
        guard let index = index(of: outbox) else { return }
        flushes[index].repair.receive(outcomes, rest: rest, over: &rpc, at: now)
        flush(index, over: &rpc, at: now)
    }

    /// Extends the timeout of a batch while the owner keeps confirming earlier ones; returns whether it did.
    func waitsLonger(for request: PeerRequest.Key, over rpc: inout PeerRPC, at now: Moment) -> Bool {
        guard let pending = rpc[request], case .batch(let outbox, false) = pending.purpose,
            let index = index(of: outbox)
        else { return false }
        let end = min(
            flushes[index].advancedAt
                + flushes[index].retransmission.timeout(atMost: configuration.batchTimeout),
            pending.sentAt + configuration.batchTimeout)
        if now.instant < end { rpc.set(.request(request), at: end) }
        return now.instant < end
    }

    /// A request was not answered in time; the next one of its kind gets longer.
    mutating func noteTimeout(of request: PeerRequest, at now: Moment) {
        let age = now.instant.elapsed(since: request.sentAt)
        if case .batch(let outbox, _) = request.purpose, let index = index(of: outbox) {
            flushes[index].retransmission.expired(after: age)
        }
        if case .comparison(let outbox) = request.purpose, let index = index(of: outbox) {
            flushes[index].repair.noteTimeout(after: age)
        }
    }

    func checkInvariants(over rpc: borrowing PeerRPC) {
        for flush in flushes {
            let batches = rpc.requests {
                if case .batch(let outbox, _) = $0.purpose { outbox === flush.outbox } else { false }
            }
            precondition(
                flush.inFlightCount == batches.count,
                "\(flush.inFlightCount) of \(batches.count) batches are counted")
            precondition(timetable.next <= flush.dueAt, "the deadline of an outbox is forgotten")
            flush.repair.checkInvariants(over: rpc)
        }
    }

    // MARK: Steps

    /// The index of an outbox in ``flushes``; `nil` if it is not there, as after its member has gone.
    private func index(of outbox: Outbox) -> Int? {
        index(ofNumber: outbox.number).flatMap { flushes[$0].outbox === outbox ? $0 : nil }
    }

    private func index(ofNumber number: UInt32) -> Int? {
        let position = position(ofNumber: number)
        return position < numbers.count && numbers[position] == number ? position : nil
    }

    private func position(ofNumber number: UInt32) -> Int {
        var (lower, upper) = (0, numbers.count)
        while lower < upper {
            let middle = (lower + upper) / 2
            if numbers[middle] < number { lower = middle + 1 } else { upper = middle }
        }
        return lower
    }

    /// Begins to flush an outbox, unless it is no longer a part of the published ownership.
    @inline(never)
    private mutating func add(_ outbox: Outbox) -> Int? {
        // The published ownership may be newer than the one that this plane was told of.
        guard replica.ownership.outbox(of: outbox.peer) === outbox else { return nil }
        let position = position(ofNumber: outbox.number)
        let repair = RepairScheduler(for: outbox, replica: replica, configuration: configuration)
        flushes.insert(Flush(outbox: outbox, repair: repair), at: position)
        numbers.insert(outbox.number, at: position)
        return position
    }

    @inline(never)
    private func noteRefusal(_ receipt: ReplicationReceipt, of batch: PeerRequest.Key, in outbox: Outbox) {
        // A node that stays does not keep a slot for entries that it could evict at any time.
        let keepsSlots = replica.store.evictionScope != .allKeys
        outbox.noteRefusal(of: batch.rawValue, at: replica.clock.latest) { [replica] slot in
            receipt == .refusedEntries && (replica.isLeaving || keepsSlots && !replica.owns(slot))
        }
    }

    /// Sends as many batches as may be in flight.
    private mutating func flush(_ index: Int, over rpc: inout PeerRPC, at now: Moment) {
        let (outbox, pausedUntil) = (flushes[index].outbox, flushes[index].pausedUntil)
        guard pausedUntil <= now.instant else {
            return schedule(index, after: pausedUntil.elapsed(since: now.instant), at: now)
        }
        let window = rpc.window(to: outbox.address)
        for message in outbox.takeInvalidations() {
            rpc.tell(outbox.address, kind: DataKind.keyInvalidations, at: now) { $0.write(message) }
            if message.needsAcknowledgement {
                askForAcknowledgement(of: message, outbox, over: &rpc, at: now)
            }
            if !message.invalidations.isEmpty { flushes[index].noteSent(at: now.instant, in: window) }
        }
        if let delay = flushes[index].repair.advance(over: &rpc, at: now) {
            schedule(index, after: delay, at: now)
        }
        while hasRoom(at: index, in: window, over: rpc) {
            let mustHintsWait = flushes[index].hintCount > 0 && handoffBytes.pause(at: now.instant) != nil
            if mustHintsWait || outbox.holdsOnlySlots && !maySendSlots(at: index, in: window, at: now.instant)
            {
                // The sender looks again soon, because changed keys may arrive, and they must not wait for the pace of slots.
                return schedule(index, after: configuration.batchWindow, at: now)
            }
            guard let isSent = sendBatch(at: index, in: window, over: &rpc, at: now) else {
                // Under load the next change comes within the window, and its writer then need not wake this thread.
                let windowEnd = flushes[index].sentAt + window.interval
                if now.instant < windowEnd, flushes[index].isSteady {
                    schedule(index, after: windowEnd.elapsed(since: now.instant), at: now)
                } else if outbox.rest(isComparing: flushes[index].repair.isUnderWay) {
                    schedule(index, after: configuration.batchWindow, at: now)
                }
                return
            }
            guard isSent else {
                flushes[index].hintCount = outbox.statistics.waitingKeyCount
                return schedule(index, after: configuration.retryDelay, at: now)
            }
            flushes[index].noteSent(at: now.instant, in: window)
        }
    }

    /// An empty recall follows the invalidations on their connection, so its answer shows that they have been applied.
    private func askForAcknowledgement(
        of message: InvalidationMessage, _ outbox: Outbox, over rpc: inout PeerRPC, at now: Moment
    ) {
        let purpose = PeerRequest.Purpose.invalidations(outbox, number: message.position.number)
        let request = rpc.ask(outbox.address, kind: DataKind.recall, purpose: purpose, at: now) { _ in }
        guard let request else { return outbox.acknowledgeInvalidations(upTo: nil) }
        rpc.set(.request(request), at: now.instant + configuration.batchTimeout)
    }

    private func hasRoom(at index: Int, in window: LinkWindow, over rpc: borrowing PeerRPC) -> Bool {
        let (count, least) = (flushes[index].usedPlaceCount, configuration.maximumBatchesInFlight)
        guard count > 0, count < window.batchCount else { return count == 0 }
        // A batch may be one large value, and a small node has no room for several of those for each peer.
        let usual = least * configuration.batchByteLimit
        let limit = count < least ? max(4 * usual, replica.store.memoryLimitInBytes / 16) : usual
        return rpc.links.waitingByteCount(to: flushes[index].outbox.address) < limit
    }

    /// The slots in which the owner is sent only the versions of changes; `nil` for none.
    private mutating func referencedSlots(at index: Int, at now: Instant) -> SlotSet? {
        let slots =
            flushes[index].referencedSlots
            ?? ownership.table.index(of: flushes[index].outbox.peer).map(ownership.slots(behindGatewayAt:))
        flushes[index].referencedSlots = slots
        return flushes[index].directUntil <= now && slots?.isEmpty == false ? slots : nil
    }

    private mutating func maySendSlots(at index: Int, in window: LinkWindow, at now: Instant) -> Bool {
        handoffBytes.pause(at: now) == nil && flushes[index].slotsAreWantedAt <= now
            && flushes[index].window.hasRoom(
                within: configuration.batchByteLimit * configuration.maximumBatchesInFlight,
                extra: configuration.batchByteLimit
                    * (window.batchCount - configuration.maximumBatchesInFlight))
            && replica.entryPace.maySend(at: now)
    }

    /// The member that the next batch of an outbox is handed to: its owner, or one that may reach it while this node does not.
    private mutating func recipient(at index: Int, over rpc: borrowing PeerRPC, at now: Moment)
        -> NodeAddress?
    {
        let outbox = flushes[index].outbox
        // A full connection is waited for: a detour would load a third member, and carries no deltas.
        if rpc.isUnreachable(outbox.address, at: now) {
            flushes[index].detour.directWayFailed(at: now.instant)
        }
        guard flushes[index].detour.isTaken(at: now.instant) else {
            return rpc.links.canSend(to: outbox.address, isBulk: true, at: now.instant) ? outbox.address : nil
        }
        return Intermediary.choose(for: outbox, attempt: flushes[index].detour.attempt, in: replica.ownership)
        {
            rpc.links.canSend(to: $0.address, isBulk: true, at: now.instant)
        }
    }

    /// Sends one batch; returns `nil` when nothing waits, and `false` when the owner cannot be reached.
    private mutating func sendBatch(
        at index: Int, in window: LinkWindow, over rpc: inout PeerRPC, at now: Moment
    ) -> Bool? {
        let outbox = flushes[index].outbox
        guard !outbox.isEmpty else {
            flushes[index].hintCount = 0
            return nil
        }
        guard let address = recipient(at: index, over: rpc, at: now) else { return false }
        let isIndirect = address != outbox.address
        var batch = exchange(&spareBatch, with: WireWriter())
        defer {
            let isKept = batch.count <= 2 * configuration.batchByteLimit
            batch.removeAll()
            if isKept { spareBatch = batch }
        }
        let request = rpc.reserve(.batch(outbox, isIndirect: isIndirect), at: now)
        let replica = replica
        let marks = replica.historyCheck.marks
        let content = outbox.writeBatch(
            request.rawValue, from: replica.store, byteLimit: configuration.batchByteLimit,
            slotByteLimit: maySendSlots(at: index, in: window, at: now.instant)
                ? flushes[index].window.byteLimit(atMost: configuration.batchByteLimit) : 0,
            allowsDeltas: !isIndirect && rpc.links.isConnected(to: address),
            allowsDelay: !isIndirect
                && DelayedAcknowledgements.arePossible(
                    freePlaceCount: configuration.maximumBatchesInFlight - flushes[index].usedPlaceCount,
                    sentAt: flushes[index].sentAt, at: now.instant),
            referencedSlots: _slowPath(rpc.spansZones) ? referencedSlots(at: index, at: now.instant) : nil,
            into: &batch,
            synced: { replica.slots.synced(among: $0) })
        guard var content else {
            rpc.take(request)
            flushes[index].hintCount = 0
            return nil
        }
        content.remarks.vetoes = Vetoes(replica: replica).vetoes(against: outbox, in: content.finishedSlots)
        handoffBytes.spend(flushes[index].hintCount > 0 ? batch.count : content.remarks.slotByteCount)
        if content.slotEntryCount > 0 { replica.entryPace.noteSent(content.slotEntryCount, at: now.instant) }
        flushes[index].hintCount = max(0, flushes[index].hintCount - content.keyCount)
        let (source, placement) = (rpc.links.local.node, ownership.table.fingerprint)
        let kind = content.deltaCount > 0 ? DataKind.replicateWithDeltas : DataKind.replicate
        let isSent = rpc.ask(
            address, kind: isIndirect ? DataKind.replicateIndirectly : kind, as: request,
            at: now
        ) { writer in
            if isIndirect {
                writer.write(source)
                writer.write(outbox.peer)
            }
            writer.write(placement)
            writer.write(marks: marks)
            writer.writeBytes(batch.span)
            writer.write(content.remarks)
        }
        guard isSent else {
            outbox.retry(request.rawValue)
            return false
        }
        flushes[index].inFlight.append(request)
        if content.remarks.allowsDelay { flushes[index].delayed.insert(request, byteCount: batch.count) }
        if content.remarks.slotByteCount > 0 {
            flushes[index].window.sentSlots(
                byteCount: content.slotCost, in: request, at: now.instant)
        }
        let timeout = flushes[index].retransmission.timeout(atMost: configuration.batchTimeout)
        rpc.set(.request(request), at: now.instant + timeout)
        rpc.statistics.sentBatchCount += 1
        return true
    }

    private mutating func putBack(
        _ batch: PeerRequest.Key, of outbox: Outbox, over rpc: inout PeerRPC, at now: Moment
    ) {
        outbox.retry(batch.rawValue)
        rpc.statistics.retriedBatchCount += 1
        guard let index = index(of: outbox) else { return }
        flushes[index].hintCount = outbox.statistics.waitingKeyCount
        flushes[index].ended(batch)
        schedule(index, after: configuration.retryDelay, at: now)
    }

    private mutating func schedule(_ index: Int, after delay: Duration, at now: Moment) {
        guard now.instant + delay < flushes[index].dueAt else { return }
        flushes[index].dueAt = now.instant + delay
        timetable.add(flushes[index].outbox.number, at: now.instant + delay)
    }
}
