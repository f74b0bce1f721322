import GridCollections
package import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
package import GridReplication
import GridStore
import GridVersioning
import GridWire

/// How sending what waits in one outbox stands.
struct OutboxFlush: Sendable {
    let outbox: Outbox
    /// How many batches are not confirmed.
    var inFlightCount = 0
    /// How many of the next keys are hints: they waited while the owner could not be reached.
    var hintCount = 0
    /// When the last batch was sent.
    var sentAt = Instant.zero
    /// When the next attempt is due.
    var dueAt = Instant.distantFuture
    var comparison = OwnerComparison()
    var uncertain = UncertainSlots()
    /// Until when nothing is sent, because the owner refuses this node's stamps.
    var pausedUntil = Instant.zero
    /// For when the owner has called for the next batch of slots.
    var slotsAreWantedAt = Instant.zero
    var detour = Detour()
    var patience = BatchPatience()
    /// Questions about slots take their own time.
    var patienceWithQuestions = BatchPatience()
}

extension DataPlane {
    /// Something waits in an outbox that this plane flushes.
    package mutating func outboxWoke(_ outbox: Outbox, at now: Moment, into effects: inout DataPlaneEffects) {
        if !flushes.contains(where: { $0.outbox === outbox }) {
            // The published ownership may be newer than the one that this plane was told of.
            guard replica.ownership.outboxes.contains(where: { $0 === outbox }) else { return }
            flushes.append(OutboxFlush(outbox: outbox))
        }
        if outbox.isOverThreshold || isQuiet(outbox, at: now) {
            flush(outbox.number, at: now, into: &effects)
            links.flush(into: &effects.links)
        } else {
            schedule(outbox.number, after: configuration.batchWindow, at: now)
        }
    }

    /// Whether nothing was sent to an owner lately: then a change goes at once, and those that follow wait for each other.
    private func isQuiet(_ outbox: Outbox, at now: Moment) -> Bool {
        guard let flush = flushes.first(where: { $0.outbox === outbox }) else { return false }
        return flush.inFlightCount == 0
            && now.instant.elapsed(since: flush.sentAt) >= configuration.batchWindow
    }

    /// A deadline of an outbox is reached; an earlier one may have taken its place.
    mutating func flushIfDue(_ number: UInt32, at now: Moment, into effects: inout DataPlaneEffects) {
        guard let index = flushes.firstIndex(where: { $0.outbox.number == number }),
            flushes[index].dueAt <= now.instant
        else { return }
        flushes[index].dueAt = .distantFuture
        flush(number, at: now, into: &effects)
    }

    /// Sends as many batches as may be in flight.
    mutating func flush(_ number: UInt32, at now: Moment, into effects: inout DataPlaneEffects) {
        guard let index = flushes.firstIndex(where: { $0.outbox.number == number }) else { return }
        let (outbox, pausedUntil) = (flushes[index].outbox, flushes[index].pausedUntil)
        guard pausedUntil <= now.instant else {
            return schedule(number, after: pausedUntil.elapsed(since: now.instant), at: now)
        }
        sendNews(of: outbox, at: now, into: &effects)
        compare(number, at: now, into: &effects)
        while flushes[index].inFlightCount < configuration.maximumBatchesInFlight {
            let mustHintsWait = flushes[index].hintCount > 0 && handOverBytes.pause(at: now.instant) != nil
            if mustHintsWait || outbox.holdsOnlySlots && !maySendSlots(at: index, at: now.instant) {
                // Looked at again soon, because single changes do not wait for slots.
                return schedule(number, after: configuration.batchWindow, at: now)
            }
            guard let isSent = sendBatch(at: index, at: now, into: &effects) else {
                if outbox.rest(isComparing: flushes[index].comparison.isUnderWay) {
                    schedule(number, after: configuration.batchWindow, at: now)
                }
                return
            }
            guard isSent else {
                flushes[index].hintCount = outbox.statistics.waitingKeyCount
                return schedule(number, after: configuration.retryDelay, at: now)
            }
            flushes[index].inFlightCount += 1
            flushes[index].sentAt = now.instant
        }
    }

    private mutating func maySendSlots(at index: Int, at now: Instant) -> Bool {
        handOverBytes.pause(at: now) == nil && flushes[index].slotsAreWantedAt <= now
    }

    /// Tells a member what has changed of the keys that it copied; when it cannot be reached, its copies grow old.
    private mutating func sendNews(
        of outbox: Outbox, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        let news = outbox.takeNews()
        guard !news.isEmpty else { return }
        rpc.tell(outbox.address, kind: DataKind.news, at: now, into: &effects) { $0.write(news) }
    }

    /// The member that the next batch of an outbox is handed to: its owner, or another one while that one is out of reach.
    private mutating func recipient(at index: Int, at now: Instant) -> NodeAddress? {
        let outbox = flushes[index].outbox
        if !links.canSend(to: outbox.address, at: now) { flushes[index].detour.directWayFailed(at: now) }
        guard flushes[index].detour.isTaken(at: now) else {
            return links.canSend(to: outbox.address, at: now) ? outbox.address : nil
        }
        return intermediary(to: outbox, attempt: flushes[index].detour.attempt, at: now)
    }

    /// Sends one batch; returns `nil` when nothing waits, and `false` when the owner cannot be reached.
    private mutating func sendBatch(
        at index: Int, at now: Moment, into effects: inout DataPlaneEffects
    ) -> Bool? {
        let outbox = flushes[index].outbox
        guard let address = recipient(at: index, at: now.instant) else { return outbox.isEmpty ? nil : false }
        let isIndirect = address != outbox.address
        var batch = WireWriter()
        let request = rpc.reserve(.batch(outbox, isIndirect: isIndirect), at: now)
        let replica = replica
        let marks = replica.kinship.marks
        let content = outbox.writeBatch(
            request.rawValue, from: replica.store, byteLimit: configuration.batchByteLimit,
            includesSlots: maySendSlots(at: index, at: now.instant), into: &batch,
            settled: replica.settledSlots)
        guard let content else {
            rpc.take(request)
            flushes[index].hintCount = 0
            return nil
        }
        handOverBytes.spend(flushes[index].hintCount > 0 ? batch.bytes.count : content.remarks.slotByteCount)
        flushes[index].hintCount = max(0, flushes[index].hintCount - content.keyCount)
        let (source, placement) = (links.local.node, ownership.table.fingerprint)
        let isSent = rpc.ask(
            address, kind: isIndirect ? DataKind.replicateIndirectly : DataKind.replicate, as: request,
            at: now, into: &effects
        ) { writer in
            if isIndirect {
                writer.write(source)
                writer.write(outbox.peer)
            }
            writer.write(placement)
            writer.write(marks: marks)
            writer.writeBytes(batch.bytes.span)
            writer.write(content.remarks)
        }
        guard isSent else {
            outbox.retry(request.rawValue)
            return false
        }
        let timeout = flushes[index].patience.timeout(atMost: configuration.batchTimeout)
        deadlines.add(.request(request), at: now.instant + timeout)
        rpc.statistics.sentBatchCount += 1
        return true
    }

    mutating func schedule(_ number: UInt32, after delay: Duration, at now: Moment) {
        guard let index = flushes.firstIndex(where: { $0.outbox.number == number }),
            now.instant + delay < flushes[index].dueAt
        else { return }
        flushes[index].dueAt = now.instant + delay
        deadlines.add(.flush(outbox: number), at: now.instant + delay)
    }

    /// An owner answered a batch, or a member that was to pass it on; it wants no further slots before `pause` is over.
    mutating func receivedBatchReceipt(
        _ receipt: ReplicationReceipt, isOwner: Bool, pause: Duration, for request: PeerRequest,
        _ key: PeerRequest.Key, at now: Moment,
        into effects: inout DataPlaneEffects
    ) {
        let rawRequest = key.rawValue
        switch request.purpose {
        case .batch(let outbox, let isIndirect):
            switch receipt {
            case .merged, .refusedEntries:
                updateFlush(of: outbox) {
                    $0.patience.confirmed(after: now.instant.elapsed(since: request.sentAt))
                    $0.slotsAreWantedAt = max($0.slotsAreWantedAt, now.instant + pause)
                }
                outbox.confirm(rawRequest, at: now.wall)
                replica.backPressure.observe(outbox, at: now.wall)
                if !isOwner { effects.dissenter = outbox.address }
                landed(outbox)
                flush(outbox.number, at: now, into: &effects)
            case .clockTooFarAhead, .tooOld:
                // Until it is welcome there is no hurry.
                let pausedUntil = now.instant + configuration.clockRetryDelay
                updateFlush(of: outbox) { $0.pausedUntil = pausedUntil }
                putBack(rawRequest, of: outbox, at: now)
            case .unreachable:
                batchFailed(rawRequest, of: outbox, isIndirect: isIndirect, at: now)
            }
        case .indirectBatch(let link, let request):
            answerBatch(receipt, isOwner: isOwner, pause: pause, to: request, on: link, at: now)
        case .read, .boundedRead, .watermark, .write, .flush, .barrier, .comparison, .survey:
            return
        }
    }

    /// A batch, or a question about slots or keys, was not answered in time.
    mutating func expireRequest(
        _ key: PeerRequest.Key, at now: Moment, into effects: inout DataPlaneEffects
    ) {
        guard let request = rpc.take(key) else { return }
        let age = now.instant.elapsed(since: request.sentAt)
        if case .batch(let outbox, _) = request.purpose {
            updateFlush(of: outbox) { $0.patience.expired(after: age) }
        }
        if case .comparison(let outbox) = request.purpose {
            updateFlush(of: outbox) { $0.patienceWithQuestions.expired(after: age) }
        }
        fail(request, key, wasSent: true, at: now, into: &effects)
    }

    /// A batch may be lost: what it held waits again, and takes another way.
    mutating func batchFailed(_ rawRequest: UInt64, of outbox: Outbox, isIndirect: Bool, at now: Moment) {
        updateFlush(of: outbox) { flush in
            if isIndirect {
                flush.detour.failed(at: now.instant)
            } else {
                flush.detour.directWayFailed(at: now.instant)
            }
        }
        putBack(rawRequest, of: outbox, at: now)
    }

    private mutating func putBack(_ rawRequest: UInt64, of outbox: Outbox, at now: Moment) {
        outbox.retry(rawRequest)
        updateFlush(of: outbox) { $0.hintCount = outbox.statistics.waitingKeyCount }
        rpc.statistics.retriedBatchCount += 1
        landed(outbox)
        schedule(outbox.number, after: configuration.retryDelay, at: now)
    }

    private mutating func landed(_ outbox: Outbox) {
        updateFlush(of: outbox) { $0.inFlightCount -= 1 }
    }

    /// Does nothing when the outbox belongs to nobody any more.
    private mutating func updateFlush(of outbox: Outbox, _ change: (inout OutboxFlush) -> Void) {
        guard let index = flushes.firstIndex(where: { $0.outbox === outbox }) else { return }
        change(&flushes[index])
    }
}
