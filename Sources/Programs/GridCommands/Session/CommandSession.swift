import GridCollections
package import GridDeterminism
import GridIdentity
package import GridNode
package import GridReplication
package import GridStore

/// One client connection: bytes in, requests to the cache and replies out.
///
/// The session performs no input or output and reads no clock. Its driver runs this loop:
///
///     session.receive(bytes)
///     while true {
///         switch session.next(at: now) {
///         case .performAll(let requests): …; session.resume(with: answers)
///         case .dispatch: session.offerRequests(to: begin), go on; later session.resume(with: answer, for: ticket)
///         case .resubscribe(let changes): …
///         case .track(let keys): …
///         case .monitor: …
///         case .block(let awaited, let end): send(session.takeOutput()), wait, session.resume(at: now)
///         case .postpone(let end): send(session.takeOutput()), wait, go on
///         case .clusterQuery(let query): …; session.resume(with: result)
///         case .administer(let request): …; session.resume(with: answer)
///         case .deliverOutput, .needsInput: send(session.takeOutput()), wait, go on
///         case .close: send(session.takeOutput()), close
///         case .abort: close
///         }
///     }
///
/// Replies keep the order of the requests. Keyed commands and scripts with one key run concurrently in a ``Pipeline``. Any other
/// command waits for those before it, and then runs alone or in an ``ItemRun``. While a command waits for its answers, the driver
/// may keep passing in bytes; ``bufferedByteCount`` tells it when to stop reading.
package struct CommandSession: ~Copyable {
    let table: CommandTable
    var parser: RESPParser
    var client: ClientState
    private var phase: SessionPhase = .ready
    var pipeline = Pipeline()
    /// The maximum length of a plain request that is answered as it arrives; zero while earlier work has to come first.
    private(set) var directByteCount = 0
    /// Whether the fast path has just declined the first buffered request, so that trying it again is pointless.
    var hasTriedPlainRequest = false
    /// How often the command in progress has found nothing and was blocked.
    private var blockCount = 0
    private var largeReplies: LargeReplyGate
    package var localReads = LocalReads()
    var call = CallTimer()
    /// The statistics that all clients of this event loop share.
    let tally: CommandTally
    /// The next step of a command that has received its first answers.
    private(set) var followUp: CommandOutcome?
    package var slice = TimeSlice()

    /// The outboxes that have gained changes to send, and that the driver has yet to wake.
    package var wokenOutboxes: [Outbox] = []

    /// Whether no reply reaches the client any more, so that its reads are skipped.
    package var isUnheard = false

    /// How many commands the client has sent, those with errors included.
    package internal(set) var commandCount: UInt64 = 0

    package init(
        connection: ClientConnection, configuration: SessionConfiguration = SessionConfiguration(),
        facilities: ClientFacilities = ClientFacilities(), tally: CommandTally? = nil
    ) {
        self.tally = tally ?? CommandTally(for: configuration.dialect)
        (table, largeReplies) = (self.tally.table, LargeReplyGate(self.tally.table))
        client = ClientState(connection: connection, configuration: configuration, facilities: facilities)
        parser = RESPParser(
            limits: client.user == nil ? .beforeAuthentication : configuration.limits,
            dialect: configuration.dialect)
        directByteCount = plainByteCount
        pipeline.maximumReplyByteCount = configuration.maximumReplyByteCount
    }

    /// The number of the connection.
    package var connectionID: Int64 { client.connection.id }

    package var speaksRedis: Bool { client.configuration.dialect == .redis }

    /// Which members have made the client's writes.
    package var writes: WriteTrail {
        get { client.writes }
        _modify { yield &client.writes }
    }

    /// Ends all subscriptions of a client that has disconnected; returns the resulting changes.
    package mutating func stopListening() -> [SubscriptionChange] { client.unsubscribeFromAll() }

    package var followsSwitch: Bool { client.followsSwitch }

    /// The connection in one line, as `CLIENT LIST` has it.
    package func description(at now: WallTime, unsentByteCount: Int = 0) -> String {
        client.description(at: now, inputByteCount: bufferedByteCount, outputByteCount: unsentByteCount)
    }

    package func isIncluded(in selection: ClientSelection) -> Bool { selection.includes(client) }

    /// Whether the client has begun a request and not ended it.
    package var isWithinRequest: Bool { !isAwaitingAnswer && parser.isWithinRequest }

    /// Whether the next request waits for the end of a pause, or for the commands before it.
    package var isPostponed: Bool { parser.holdsRequest }

    /// Whether the client has yet to authenticate.
    package var isAnonymous: Bool { client.user == nil }

    /// Applies the users' current rules; returns `false` if the connection has to be closed.
    package mutating func followUsers(isMonitoring: Bool = false) -> Bool {
        directByteCount = 0
        return UserChange(isWaiting: isMonitoring || isBlocking).apply(to: &client)
    }

    /// Whether the session waits for answers to cache requests, which arrive within the request timeouts.
    package var hasRequestsUnderWay: Bool { !pipeline.isEmpty || phase.awaitsRequests }

    /// How many received bytes are still kept: requests that wait, and the part of one that has arrived.
    package var bufferedByteCount: Int { parser.bufferedByteCount }

    /// Whether a command waits to be resumed; until then ``next(at:)`` must not be called.
    package var isAwaitingAnswer: Bool { phase.awaitsAnswer }

    /// Whether a command has begun whose last reply is not written.
    package var isWithinCommand: Bool {
        isAwaitingAnswer || followUp != nil || client.transaction.isExecuting || client.itemRun != nil
    }

    /// Whether the command in progress has been blocked, and has yet to end.
    package var isBlocking: Bool { blockCount > 0 && isWithinCommand }

    /// Whether the latest command may have given blocked clients an element.
    package var mayHaveFed: Bool { table.mayFeedBlockedClients(at: client.latestCommand) }

    /// Whether the command in progress is blocked for the first time.
    package var hasJustBlocked: Bool { blockCount == 1 }

    /// Adds bytes in the order in which they were received.
    package mutating func receive(_ bytes: Span<UInt8>) {
        switch phase {
        case .closing, .aborted: break
        case .ready, .awaitingAnswer, .awaitingAnswers, .awaitingFollowUp, .awaitingQuery,
            .awaitingAdministration, .blocked:
            directByteCount = 0
            parser.receive(bytes)
        }
    }

    /// Runs commands until the session needs something from its driver; `now` is the start time of the commands that begin.
    ///
    /// With a `replica` the values that this node owns are read and stored there at once; the caller
    /// then wakes its outboxes.
    ///
    /// - Precondition: no command waits for an answer.
    package mutating func next(at now: WallTime, using replica: Replica? = nil) -> SessionStep {
        precondition(!isAwaitingAnswer, "a command waits for its answer")
        directByteCount = 0
        while true {
            if call.hasWaited, followUp == nil { noteWait(until: now) }
            if call.beganAt != nil || client.reply.hasErrors { endCall(at: now) }
            if client.reply.isMuted { forgetReply() }
            if client.heldPushes.hasInvalidations, !isWithinCommand { client.writeInvalidations() }
            if case .closing = phase { return .close }
            if case .aborted = phase { return .abort }
            guard outputByteCount < client.outputHighWaterByteCount else {
                return .deliverOutput
            }
            if !pipeline.isEmpty, followUp == nil {
                if _slowPath(isUnheard) { pipeline.dropReads() }
                // Requests wait for the input, because it may contain their followers, unless their chain is full.
                if parser.isDrained ? pipeline.findRequest() : pipeline.findFullChain() { return .dispatch }
                if pipeline.hasReply {
                    // Close instead of replying: a client tries another node if disconnected, but may pass an error on to its user.
                    if replica?.acceptsRequests == false, pipeline.isRefused {
                        phase = .closing
                    } else if let rest = pipeline.writeReply(to: &client, countingIn: tally, at: now) {
                        followUp = rest
                    }
                    continue
                }
            }
            if followUp != nil, let outcome = followUp.take() {
                if let step = carryOut(outcome, by: replica, at: now) { return step }
                continue
            }
            guard !client.transaction.isExecuting else {
                if let step = beginDeferredCommand(at: now) { return step }
                continue
            }
            if client.itemRun != nil {
                followUp = ItemRun.advance(&client, countingIn: tally, &commandCount, at: now)
                continue
            }
            if client.facilities.users != nil { parser.adoptLimits(of: client) }
            if client.anonymousCommandCount >= ClientState.maximumAnonymousCommandCount {
                phase = .closing
                continue
            }
            if !parser.isDrained {
                guard slice.hasTime(afterCommands: commandCount, since: now) else {
                    return pipeline.nextWait()
                }
                if let replica, !isUnheard, takeShortRequests(by: replica, at: now) { continue }
            }
            do throws(RESPProtocolError) {
                guard try parser.nextRequest() else {
                    if parser.isDrained, pipeline.isEmpty, !isUnheard { directByteCount = plainByteCount }
                    pipeline.endBurst()
                    slice.rest()
                    return pipeline.nextWait()
                }
            } catch {
                // The parser throws the same error again once the pipeline has drained.
                guard pipeline.isEmpty else { return pipeline.nextWait() }
                client.latestCommand = CommandPlace()
                client.write(CommandError(message: error.message))
                phase = .closing
                continue
            }
            if _slowPath(isUnheard), parser.request.onlyReads(in: table, for: client) { continue }
            if let replica,
                pipeline.take(from: parser, for: &client, at: replica, tally, now, waking: &wokenOutboxes)
            {
                commandCount += 1
                continue
            }
            guard pipeline.isEmpty else {
                parser.holdRequest()
                return pipeline.nextWait()
            }
            if let replica, ItemRun.take(from: &parser, for: &client, at: replica, tally) { continue }
            if let end = client.pauseEnd(of: parser.request, in: table, at: now)
                ?? client.throttleEnd(of: parser.request, in: table, at: now)
                ?? largeReplies.end(of: parser.request, number: commandCount, from: client, at: now)
            {
                parser.holdRequest()
                return .postpone(until: end)
            }
            if !client.subscriptions.isEmpty, client.transaction.awaitsMessages(before: parser.request) {
                parser.holdRequest()
                phase = .awaitingAdministration
                return .administer(.awaitMessages)
            }
            if let step = beginCommand(by: replica, at: now) { return step }
        }
    }

    /// Answers the next short keyed commands, or adds them to the pipeline; returns whether there were any.
    private mutating func takeShortRequests(by replica: Replica, at now: WallTime) -> Bool {
        if pipeline.isEmpty, answerBufferedRequests(by: replica, at: now) { return true }
        guard var run = KeyedRun(for: client, at: replica, countingIn: tally, at: now) else { return false }
        let count = run.takeShortRequests(
            of: &parser, for: &client, into: &pipeline, within: &slice, waking: &wokenOutboxes)
        commandCount += UInt64(count)
        return count > 0
    }

    /// Begins the command that the parser holds; returns what it needs from outside, if anything.
    private mutating func beginCommand(by replica: Replica?, at now: WallTime) -> SessionStep? {
        (commandCount, blockCount) = (commandCount + 1, 0)
        client.beginCommand(number: commandCount, in: parser.binary.frame, at: now)
        if parser.request.refusal == nil,
            parser.request.isHTTP(isMemcached: client.configuration.dialect == .memcached)
        {
            phase = .aborted
            return .abort
        }
        if client.isRestricted, TextLogin.perform(parser.request, for: &client) { return nil }
        do throws(CommandError) {
            if case .itemTooLong(let line) = parser.request.refusal {
                return carryOut(try client.refuseItem(RESPRequest(arguments: line)))
            }
            let handler = try client.handler(of: parser.request, in: table)
            if let count = client.setupCommandCount {
                let isSetup = table.specification(of: parser.request)?.topics.contains(.connection) == true
                client.setupCommandCount = isSetup && count + 1 == commandCount ? commandCount : nil
            }
            guard !client.isListeningOnly || table.isForListeners(parser.request) else {
                throw .onlyForListeners(parser.request)
            }
            if client.facilities.isOverheard, table.isToldToMonitors(parser.request) {
                client.facilities.tell(parser.request, of: client)
            }
            if client.transaction.isQueueing, table.isQueued(parser.request) {
                try client.queue(parser.request)
                tally.countQueuedCall(of: client.latestCommand)
                return nil
            }
            call.beganAt = tally.clock()
            if client.isDeserted, client.skipIfBlocking(parser.request, in: table) { return nil }
            if let outcome = table.redirection(of: parser.request, isLast: parser.isDrained, &client) {
                return carryOut(outcome)
            }
            if client.tracking.isOn { client.tracking.noteBeginning(of: parser.request) }
            // The memcached handlers echo keys in their replies, so they get the keys unchanged and derive the stored names themselves.
            let outcome =
                client.configuration.dialect == .memcached
                    || parser.request.namesKeysAsStored(in: client.keySpace)
                ? try handler(parser.request, &client)
                : try handler(table.localized(parser.request, client.keySpace), &client)
            guard client.tracking.isOn else { return carryOut(outcome, by: replica, at: now) }
            return carryOut(client.trackingReads(of: [parser.request], before: outcome), by: replica, at: now)
        } catch {
            client.write(error)
            if call.beganAt == nil { tally.countErrors(of: &client, isRejected: true) }
            return nil
        }
    }

    /// Carries out a command's next step; answers a single request locally, without the driver, if this node can.
    private mutating func carryOut(_ outcome: CommandOutcome, by replica: Replica?, at now: WallTime)
        -> SessionStep?
    {
        if case .runOptimistically(let optimisticTransaction) = outcome {
            return carryOut(optimisticTransaction.begun(&client), by: replica, at: now)
        }
        if case .performAll(let requests, let reply) = outcome,
            let joint = JointCommand(requests, then: reply).begin(&client)
        {
            return carryOut(joint, by: replica, at: now)
        }
        let executor = client.decidesAtOnce ? replica.map(Executor.init) : nil
        guard case .proceed(let requests, let part, let continuation) = outcome.proceeding,
            requests.count == 1,
            let answer = executor?.answer(requests[0], part: part, at: now, waking: &wokenOutboxes)
        else { return carryOut(outcome) }
        localReads.note(answer, to: requests[0], ofCommand: commandCount)
        followUp = client.goOn(continuation, after: [answer], isUpdate: requests[0].isUpdate)
        return nil
    }

    /// Carries out a command's next step; returns what the driver has to do for it, if anything.
    mutating func carryOut(_ outcome: CommandOutcome) -> SessionStep? {
        let step = begin(outcome)
        if isAwaitingAnswer || client.facilities.slowLog.takesEverything { call.hasWaited = true }
        return step
    }

    private mutating func begin(_ outcome: CommandOutcome) -> SessionStep? {
        switch outcome {
        case .replied:
            return nil
        case .perform(let request, let reply):
            phase = .awaitingAnswer(reply)
            return performAll([request], isUpdate: request.isUpdate)
        case .performAll(let requests, let reply):
            phase = .awaitingAnswers(reply, count: requests.count)
            return performAll(requests, isUpdate: reply.isOfUpdates)
        case .proceed(let requests, let part, let continuation):
            if let outcome = Coordination.followingSlots(of: requests, then: continuation) {
                return begin(outcome)
            }
            let isUpdate = requests.contains(where: \.isUpdate)
            phase = .awaitingFollowUp(continuation, isUpdate: isUpdate, part: part)
            return performAll(requests, isUpdate: isUpdate)
        case .conclude:
            return begin(outcome.proceeding)
        case .attempt(let requests, let continuation):
            phase = .awaitingFollowUp(continuation, isUpdate: nil)
            return performAll(requests, isUpdate: requests.contains(where: \.isUpdate))
        case .runOptimistically(let optimisticTransaction):
            return begin(optimisticTransaction.begun(&client))
        case .block(let blocking):
            phase = .blocked(blocking)
            blockCount += 1
            return .block(blocking.awaited, until: blocking.end)
        case .clusterQuery(let clusterQuery, let reply):
            phase = .awaitingQuery(reply)
            return .clusterQuery(clusterQuery)
        case .track(let keys, let rest):
            followUp = rest
            return .track(keys)
        case .invalidate(let names, let rest):
            client.heldPushes.holdInvalidations(of: names.map { KeySpace.key(named: $0) })
            return begin(rest)
        case .resubscribe(let changes):
            return .resubscribe(changes)
        case .monitor:
            return .monitor
        case .administer(let request):
            phase = .awaitingAdministration
            return .administer(request)
        case .close:
            phase = .closing
            return nil
        }
    }

    private mutating func performAll(_ requests: [CacheRequest], isUpdate: Bool) -> SessionStep? {
        // Check all keys before the first request changes anything.
        if let refusal = requests.firstInvalidKey {
            phase = .ready
            client.write(CommandError(refusal, isUpdate: isUpdate))
            return nil
        }
        return .performAll(requests)
    }

    /// Hands over the requests of a ``SessionStep/dispatch`` until one is refused, after which the session ``isThrottled``.
    ///
    /// `begin` must not call the session.
    package mutating func offerRequests(to begin: RequestOffer) { pipeline.offerRequests(to: begin) }

    /// Whether the session begins no further commands, until its driver says otherwise.
    package var isThrottled: Bool {
        get { pipeline.isThrottled }
        set { pipeline.isThrottled = newValue }
    }

    /// Takes the answer to a request that was dispatched; returns whether to go on with ``next(at:using:)``.
    package mutating func resume(with answer: consuming CacheAnswer, for ticket: Int) -> Bool {
        client.writes.note(answer)
        return pipeline.receive(answer, for: ticket)
    }

    /// Tries a blocked command again, or ends it: when its time is over, or with an `interruption`.
    ///
    /// - Precondition: ``next(at:)`` returned ``SessionStep/block(_:until:)``.
    package mutating func resume(at now: WallTime, after interruption: Interruption? = nil) {
        guard case .blocked(let blocking) = phase else { preconditionFailure("no command is blocked") }
        (phase, client.now) = (.ready, now)
        // The time spent blocked does not count as latency.
        if call.beganAt != nil { call.beganAt = tally.clock() }
        followUp = blocking.resume(after: interruption, &client)
    }

    /// The part of each value that the command in progress needs to read.
    package var awaitedPart: ValuePart { phase.awaitedPart }

    /// Writes the reply of the command in progress, or goes on with it; a failure is an error, never a missing value.
    ///
    /// - Precondition: ``next(at:)`` returned ``SessionStep/performAll(_:)``, and there is one answer for each request.
    package mutating func resume(with answers: [CacheAnswer]) {
        let awaited = exchange(&phase, with: .ready)
        client.writes.note(answers)
        switch awaited {
        case .awaitingAnswer(let reply):
            client.write(reply, answers[0])
        case .awaitingAnswers(let reply, let count):
            precondition(answers.count == count, "\(count) requests have \(answers.count) answers")
            client.write(reply, answers)
        case .awaitingFollowUp(let continuation, let isUpdate, _):
            followUp = client.goOn(continuation, after: answers, isUpdate: isUpdate)
        case .ready, .awaitingQuery, .awaitingAdministration, .blocked, .closing, .aborted:
            preconditionFailure("no command waits for answers")
        }
    }

    /// Writes the reply of the command in progress.
    ///
    /// - Precondition: ``next(at:)`` returned ``SessionStep/clusterQuery(_:)``.
    package mutating func resume(with result: Result<ClusterQueryResults, OperationFailure>) {
        guard case .awaitingQuery(let continuation) = phase else {
            preconditionFailure("no command waits for what is found among the keys")
        }
        phase = .ready
        followUp = client.goOn(continuation, after: result)
    }

    /// Writes the reply of the command in progress.
    ///
    /// - Precondition: ``next(at:)`` returned ``SessionStep/administer(_:)``.
    package mutating func resume(with answer: AdministrativeAnswer) {
        guard case .awaitingAdministration = phase else {
            preconditionFailure("no command waits for the server")
        }
        phase = .ready
        if answer == .sharesEntries {
            followUp = CommandTable.flushCluster(speaksRedis ? nil : client.keySpace)
        } else {
            client.write(answer)
        }
    }
}

extension RESPRequest {
    @inline(never)
    fileprivate func onlyReads(in table: CommandTable, for client: borrowing ClientState) -> Bool {
        !client.transaction.isQueueing && table.specification(of: self)?.flags.contains(.readsOnly) == true
    }
}

extension Blocking {
    /// Tries the command again, or ends it if it is interrupted or its time is over.
    fileprivate func resume(after interruption: Interruption?, _ client: inout ClientState) -> CommandOutcome?
    {
        guard interruption != nil || end.map({ $0 <= client.now }) == true else { return attempt(&client) }
        if interruption == .departure { client.isDeserted = true }
        if interruption == .error {
            client.write(CommandError("UNBLOCKED client unblocked via CLIENT UNBLOCK"))
        } else {
            client.reply.writeNullArray()
        }
        return nil
    }
}

extension RESPParser {
    /// Selects the limits for the next request, which depend on whether the client has authenticated.
    fileprivate mutating func adoptLimits(of client: borrowing ClientState) {
        let wanted = client.user == nil ? .beforeAuthentication : client.configuration.limits
        if limits != wanted { limits = wanted }
    }
}
