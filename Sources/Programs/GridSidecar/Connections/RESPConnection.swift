import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridNode
import GridReplication
import GridRuntime
import GridStore
import GridTLS

/// One client connection on the loop of its data plane: moves bytes between the stream and the ``CommandSession``,
/// and requests between the session and the plane.
///
/// Four limits keep a client from filling the memory:
/// - replies that the client does not read: see ``BacklogPolicy``;
/// - requests behind one that is being carried out, or for which the plane has no room: nothing more is received;
/// - one request or reply: the session's own limits;
/// - the buffers of all clients together: see ``ReadTurns`` and ``GridRuntime/BufferLedger``.
///
/// The end of the input ends the connection only after every complete request has been executed and its reply has been sent or refused.
/// Commands no longer block then. Input that a ``GridRuntime/Stall`` has made old is dropped instead if its client has gone.
///
/// Confined to the thread of its loop. It lives as long as its stream is open.
final class RESPConnection: RequestSource, @unchecked Sendable {
    // `@unchecked Sendable`: a reference may travel through the closures of administrative requests, but every use
    // happens on the loop's thread, as the stream checks.
    // The properties on the hot path skip exclusivity checks. That is safe because nothing that the session calls re-enters this object.

    private enum Ending: Equatable {
        /// The client has killed its own connection.
        case afterReply
        /// The client will send nothing more.
        case afterRequests
        /// The client is sent away as soon as it has no request here or, if it is urgent, none that has been read.
        case move(isUrgent: Bool)
    }

    /// Larger replies are handed to the stream whole, which sends them over several iterations.
    private static var copiedByteCount: Int { 256 << 10 }

    private let stream: TCPStream
    private let backlog: ClientBacklog
    private let account: ClientAccount
    private lazy var commandValues = CommandValues(in: account)
    private let claim = ReadTurns.Claim()
    private let budget: BufferBudget
    private let plane: PlaneDriver
    private let administration: Administration
    private let replica: Replica
    private let roster: ConnectionRoster
    private let counters: ServerCounters
    private let onEvent: @Sendable (ServerEvent) -> Void
    private let inputHighWaterByteCount: Int
    /// More waiting input than this is not one request in transit, but backlog.
    private let transitByteCount: Int
    private let maximumReplyByteCount: Int
    @safe @exclusivity(unchecked) private var session: CommandSession
    @safe @exclusivity(unchecked) private var isAdvancing = false
    /// Whether `advance()` is scheduled for the end of this loop iteration.
    @safe @exclusivity(unchecked) private var isDue = false
    @safe @exclusivity(unchecked) private var isAwaitingDrain = false {
        didSet { if isAwaitingDrain { checkAgain() } }
    }
    /// Until when requests run without ``mayProceed(at:)``, so that the fast path needs one comparison for all its reasons to wait.
    @safe @exclusivity(unchecked) private var clearedUntil = WallTime(milliseconds: 0)
    /// Set until it is decided whether old input is executed.
    @safe @exclusivity(unchecked) private var quarantine: InputQuarantine?
    /// Whether the buffer budget was exhausted when it was last checked.
    @safe @exclusivity(unchecked) private var isFrugal = false
    /// The size of the in-flight requests of a command that runs alone, outside the pipeline.
    @safe @exclusivity(unchecked) private var awaitedByteCount = 0
    /// Whether `commandValues` has yet to be released.
    @safe @exclusivity(unchecked) private var hasCommandValues = false
    @safe @exclusivity(unchecked) private var hasYielded = false
    private var isReadingPaused = false
    /// Whether input has left the kernel, and has not reached the session yet.
    private var isReceiving = false
    /// Whether the session's buffers count against the node's budget.
    @safe @exclusivity(unchecked) private var isCharged = false
    /// Whether reading is paused until the buffers of other clients shrink.
    private var isAwaitingRoom = false
    private var isClosed = false
    private var lingering: LingeringEnd?
    /// Set while the client has `CLIENT TRACKING` on.
    @safe @exclusivity(unchecked) private var tracking: ClientTracking?
    /// Set while a command is blocked.
    @safe @exclusivity(unchecked) private var blockedClient: BlockedClient?
    private let sentinelHost: String?
    /// The topics whose subscribers have changed; the client's confirmations wait until the other members have the new counts.
    @safe @exclusivity(unchecked) private var unannounced: [Topic] = []
    @safe @exclusivity(unchecked) private var isAnnouncing = false
    private var isMonitoring = false
    @safe @exclusivity(unchecked) private var ending: Ending?
    private var progress = ClientProgress()
    private lazy var locks = LockingCommand(on: plane, of: administration.node)
    @safe @exclusivity(unchecked) private var receivedByteCount = 0
    @safe @exclusivity(unchecked) private var countedCommandCount: UInt64 = 0

    /// Serves a client that `ServerCounters` has admitted, until its connection ends.
    ///
    /// One that `mayHaveGone` has been kept waiting, and has sent its commands elsewhere if it has closed.
    static func serve(
        _ client: ClientConnection, _ socket: AcceptedSocket, securedBy tls: TLSSession?,
        on plane: PlaneDriver,
        _ configuration: RESPServerConfiguration, administration: Administration, roster: ConnectionRoster,
        counters: ServerCounters, mayHaveGone: Bool, onEvent: @escaping @Sendable (ServerEvent) -> Void
    ) {
        // This fails if the client has already disconnected, which needs no report.
        guard let stream = try? TCPStream.adopt(socket, on: plane.loop, securedBy: tls) else {
            administration.sentinel.clients.remove(client.id)
            return counters.clientLeft()
        }
        let connection = RESPConnection(
            client, stream, on: plane, configuration, administration: administration, roster: roster,
            counters: counters, onEvent: onEvent)
        if mayHaveGone || roster.stalls?.findsOldInput(inAccepted: stream) == true {
            connection.beginQuarantine()
        }
        roster.insert(connection)
        connection.feeds.open()
        // From here on the stream keeps the connection alive, and lets go of it when it ends.
        stream.onRead = { bytes in connection.receive(bytes) }
        stream.onDrained = { connection.outputDrained() }
        stream.onInputEnded = { connection.inputEnded() }
        stream.onClosed = { _ in connection.closed() }
        connection.backlog.onDue = { connection.judgeBacklog() }
        connection.account.onEvicted = { connection.evict(limitInBytes: $0) }
        connection.claim.onTurn = { connection.adjustReading() }
        (stream.readByteLimit, stream.rationsOutput) = (nil, true)
    }

    private init(
        _ client: ClientConnection, _ stream: TCPStream, on plane: PlaneDriver,
        _ configuration: RESPServerConfiguration, administration: Administration, roster: ConnectionRoster,
        counters: ServerCounters, onEvent: @escaping @Sendable (ServerEvent) -> Void
    ) {
        self.roster = roster
        sentinelHost = configuration.session.dialect == .sentinel ? client.remoteHost : nil
        budget = roster.budget
        self.stream = stream
        self.plane = plane
        self.administration = administration
        replica = administration.node.replica
        self.counters = counters
        self.onEvent = onEvent
        inputHighWaterByteCount = configuration.inputHighWaterByteCount
        session = CommandSession(
            connection: client, configuration: configuration.session, facilities: administration.facilities,
            tally: roster.tally(of: configuration.session.dialect))
        session.slice = TimeSlice { [replica] in replica.wall }
        transitByteCount = configuration.session.limits.maximumKeptBulkByteCount + 1 << 20
        maximumReplyByteCount = configuration.session.maximumReplyByteCount
        account = ClientAccount(of: stream, in: budget.clients, maximumMessageByteCount: transitByteCount)
        backlog = ClientBacklog(
            of: stream, account, limitInBytes: configuration.maximumBacklogByteCount, counters: counters,
            onEvent: onEvent)
    }

    // MARK: Events

    @inline(__always)
    private func receive(_ bytes: Span<UInt8>) {
        roster.traffic.count(received: bytes.count)
        receivedByteCount += bytes.count
        let now = replica.wall
        guard now < clearedUntil || mayTakeInput(at: now) else { return buffer(bytes) }
        followBudget()
        guard session.receive(bytes, at: now, using: replica), !administration.lines.isStirring
        else { return advance() }
        deliverOutput(atOnce: true)
        if !session.wokenOutboxes.isEmpty { wakeOutboxes() }
        countCommands()
    }

    @inline(never)
    private func mayTakeInput(at now: WallTime) -> Bool {
        isReceiving = true
        defer { isReceiving = false }
        return mayProceed(at: now) && !isAwaitingDrain
    }

    @inline(never)
    private func buffer(_ bytes: Span<UInt8>) {
        quarantine?.noteInput(byteCount: bytes.count)
        session.receive(bytes)
        advance()
    }

    private func inputEnded() {
        ending = ending ?? .afterRequests
        if !unblock(by: .departure) { advance() }
    }

    /// Holds back the requests that have waited through a stall, until it is known whether their client is still there.
    func doubtInput(after stall: Stall) {
        let hasRequests =
            isReceiving || session.bufferedByteCount > 0 || session.hasRequestsUnderWay
            || stream.hasWaitingInput
        if hasRequests, stall.hasAged(inputAfter: stream.silence) { beginQuarantine() }
    }

    private func beginQuarantine() {
        checkAgain()
        quarantine?.cancel()
        quarantine = InputQuarantine(of: stream) { [self] verdict in
            quarantine = nil
            if verdict == .drop { cutOff() } else { advance() }
        }
    }

    @inline(__always)
    private func followBudget() {
        guard _slowPath(budget.isExhausted != isFrugal), !isAwaitingDrain else { return }
        isFrugal.toggle()
        (session.isFrugal, roster.wasShort) = (isFrugal, true)
        backlog.setFrugal(isFrugal)
    }

    private func outputDrained() {
        backlog.drained()
        isAwaitingDrain = false
        advance()
    }

    private func judgeBacklog() {
        switch backlog.judge(
            waitingByteCount: session.bufferedByteCount, receivedByteCount: receivedByteCount)
        {
        case .wait: break
        case .runAhead: isAwaitingDrain = false
        case .close: return cutOff()
        }
        advance()
    }

    /// Whether a request was postponed, for example by `CLIENT PAUSE`, or has to wait for buffers.
    var isPaused: Bool { session.isPostponed || isAwaitingRoom }

    func resumeAfterPause() {
        if !isClosed { advance() }
    }

    var isLight: Bool { session.hasOneRequest }

    func resumeRequests() {
        session.isThrottled = false
        if !isClosed { advance() }
    }

    func resumeAfterYield() {
        session.slice.renew()
        hasYielded = false
        if !isClosed { advance() }
    }

    private func closed() {
        stopServing()
        backlog.close()
        counters.clientLeft()
    }

    private func stopServing() {
        isClosed = true
        backlog.stop()
        quarantine.take()?.cancel()
        roster.turns.remove(claim)
        roster.remove(self)
        administration.sentinel.clients.remove(id)
        feeds.close(after: session.stopListening(), unannounced: unannounced)
        tracking.take()?.end()
        blockedClient.take()?.end()
        locks.end(isPending: true)
        publishOwedMessages()
        countCommands()
    }

    private func publishOwedMessages() {
        let messages = session.takeOwedMessages()
        if !messages.isEmpty { administration.pubSub.publish(messages, on: plane.loop) { _ in } }
    }

    // MARK: Supervision

    /// The longest time before a paused client rechecks whether it still has to wait.
    private static let maximumPause = Duration.seconds(60)

    var id: Int64 { session.connectionID }

    func isIncluded(in selection: ClientSelection) -> Bool { session.isIncluded(in: selection) }

    func description(at now: WallTime) -> String {
        session.description(at: now, unsentByteCount: stream.queuedByteCount)
    }

    /// The periodic check, which disconnects a client that has been behind without progress since the last one, or idle for too long.
    ///
    /// A client is behind if it has sent only part of a request, or has yet to authenticate. A partial request does not count
    /// while the client has replies to read first, or while the node is not reading from it.
    func look() {
        let timeout = Duration.seconds(administration.idleTimeoutInSeconds.withLock { $0 })
        let isOver = progress.hasStalled(
            received: receivedByteCount, unread: stream.queuedByteCount,
            isBehind: session.isWithinRequest && !backlog.hasUnreadReplies && !session.isThrottled
                && !isReadingPaused && ending == nil && quarantine == nil
                || session.isAnonymous,
            isIdle: timeout > .zero && !isMonitoring && session.idleTime(at: replica.wall) > timeout)
        guard !isOver else { return cutOff() }
        // The wall clock may have been set back.
        checkAgain()
        session.releaseMemory(above: roster.keptByteCount)
        // Invalidations pile up unnoticed while a command is blocked.
        if tracking != nil { isCharged = true }
        // Nothing else resumes reading from a blocked client once the buffer budget has room again.
        if isReadingPaused || isCharged { adjustReading() }
        backlog.trimIfWorkedOff(waitingByteCount: session.bufferedByteCount)
    }

    /// Which members executed the client's writes.
    var writes: WriteTrail {
        get { session.writes }
        _modify { yield &session.writes }
    }

    /// The plane and replica through which ``ReplicationAudit`` checks those writes; `nil` for memcached, which has no `WAIT`.
    var auditing: (plane: PlaneDriver, replica: Replica)? { session.speaksRedis ? (plane, replica) : nil }

    /// Closes the connection for `CLIENT KILL`; if the client is killing itself, only after the reply.
    func endByRequest(of clientID: Int64) {
        if clientID == id { ending = .afterReply } else { cutOff() }
    }

    func followUsers() { if !session.followUsers(isMonitoring: isMonitoring) { cutOff() } }

    /// Closes the connection because this node is leaving, unless the client is within a request or waits for a reply.
    ///
    /// A pool then finds it closed before it sends a request that would be lost.
    func dismiss() {
        guard sentinelHost == nil, !isClosed, !isAdvancing, !isAnnouncing, !session.hasRequestsUnderWay,
            !session.isWithinCommand, session.bufferedByteCount == 0
        else { return }
        end()
    }

    var followsSwitch: Bool { session.followsSwitch }

    /// Closes the connection once every request that was executed has its reply.
    func sendAway(isUrgent: Bool) {
        guard ending == nil || ending == .move(isUrgent: false) else { return }
        ending = .move(isUrgent: isUrgent)
        advance()
    }

    private func evict(limitInBytes: Int) {
        backlog.reportEviction(limitInBytes: limitInBytes)
        if let lingering { lingering.cutOff() } else { cutOff() }
    }

    private func cutOff() {
        guard !isClosed else { return }
        stream.close()
        // `close()` does not call `onClosed`.
        closed()
    }

    // MARK: Work

    /// Carries out requests until one has to wait, the client has to read, or more input is needed.
    private func advance() {
        // A request that is answered at once resumes the session within the loop below, which then goes on.
        guard !isAdvancing else { return }
        let now = replica.wall
        guard now < clearedUntil || mayProceed(at: now) else { return adjustReading() }
        isAdvancing = true
        defer { if !session.wokenOutboxes.isEmpty { wakeOutboxes() } }
        followBudget()
        if _slowPath(stream.isOutputLost) { session.isUnheard = true }
        var needsNothing = false
        while !needsNothing, !isAwaitingDrain || holdsLocks, !session.isAwaitingAnswer {
            if tracking != nil, !session.isWithinCommand { pushInvalidations() }
            let step = session.next(at: now, using: replica)
            if blockedClient != nil, !session.isBlocking { blockedClient.take()?.end() }
            // Close instead of replying with an error: a client reconnects to another node, but may pass an error on to its user.
            if step.asksCluster, !replica.acceptsRequests { return end() }
            switch step {
            case .performAll(let requests): performAll(requests, at: now)
            case .dispatch: dispatch(at: now)
            case .clusterQuery(let clusterQuery): perform(clusterQuery)
            case .resubscribe(let changes): unannounced += feeds.resubscribe(changes)
            case .track(let keys): track(keys, at: now)
            case .monitor:
                isMonitoring = true
                feeds.monitor()
            case .administer(let request): administer(request)
            case .block(let awaited, let end): block(for: awaited, until: end)
            case .postpone(let end):
                roster.resumeAll(after: min(end.elapsed(since: now), Self.maximumPause))
                needsNothing = true
            case .deliverOutput: if unannounced.isEmpty { deliverOutput() } else { needsNothing = true }
            case .needsInput: needsNothing = true
            case .close:
                guard session.isUnsubscribing else { return end() }
                unannounced += feeds.resubscribe(session.stopListening())
                needsNothing = true
            case .abort: return abort()
            }
        }
        guard !isClosed else { return }
        if tracking != nil, !session.isWithinCommand { pushInvalidations() }
        isAdvancing = false
        if _slowPath(hasCommandValues), !session.hasRequestsUnderWay || !session.isWithinCommand {
            hasCommandValues = holdsLocks && !session.isBlocking
            commandValues.release()
            if !hasCommandValues { locks.end() }
        }
        if _slowPath(ending != nil), endsNow() { return }
        if session.slice.isOver, !exchange(&hasYielded, with: true) { roster.yielded.append(self) }
        if !unannounced.isEmpty {
            announceSubscriptions()
        } else if !session.gathersOutput, !administration.lines.isStirring || !awaitsBlockedClients() {
            deliverOutput()
        }
        adjustReading()
        countCommands()
    }

    @inline(never)
    private func mayProceed(at now: WallTime) -> Bool {
        roster.stalls?.check()
        guard !isAnnouncing, quarantine == nil else { return false }
        if !isAwaitingDrain { clearedUntil = now + StallAlarm.checkInterval }
        return true
    }

    private var holdsLocks: Bool { @inline(never) get { session.isWithinCommand && locks.isUnderWay } }

    private func checkAgain() { clearedUntil = WallTime(milliseconds: 0) }

    /// Begins to close the connection if its ``ending`` is due; returns whether it has.
    @inline(never)
    private func endsNow() -> Bool {
        if case .move(let isUrgent) = ending, blockedClient?.isAsleep != true {
            guard !isAwaitingDrain, !session.isWithinCommand, !session.hasRequestsUnderWay,
                !session.slice.isOver,
                isUrgent || session.bufferedByteCount == 0 && !stream.hasWaitingInput
            else { return false }
        }
        guard ending == .afterRequests else {
            end()
            return true
        }
        guard !isAwaitingDrain, !session.isAwaitingAnswer, !session.hasRequestsUnderWay, !session.isPostponed,
            !session.slice.isOver, unannounced.isEmpty
        else { return false }
        deliverOutput()
        adjustReading()
        countCommands()
        stream.closeAfterFlush()
        return true
    }

    private func announceSubscriptions() {
        isAnnouncing = true
        checkAgain()
        let (topics, loop) = (exchange(&unannounced, with: []), plane.loop)
        administration.pubSub.announce(topics, of: id, awaitsMessages: session.isUnsubscribing) { [self] in
            loop.submit {
                self.isAnnouncing = false
                self.session.endUnsubscribing()
                if !self.isClosed { self.advance() }
            }
        }
    }

    private func wakeOutboxes() {
        administration.node.wake(session.wokenOutboxes)
        session.wokenOutboxes.removeAll(keepingCapacity: true)
    }

    /// Sends the last reply, and ends the connection once the client had the time to read it.
    private func end() {
        let reply = session.takeOutput()
        roster.traffic.count(sent: reply.count)
        stopServing()
        account.record(BufferHolding())
        lingering = LingeringEnd.begin(stream, after: reply) { [self] in
            lingering = nil
            backlog.close()
            counters.clientLeft()
        }
    }

    /// Disconnects a client that speaks HTTP, as Redis does, because it may be a cross-protocol attack through a browser.
    private func abort() {
        onEvent(.crossProtocolRequest(remoteAddress: stream.remoteAddress?.description ?? "?"))
        cutOff()
    }

    private func dispatch(at now: WallTime) {
        if isCharged, !account.admitsDispatch() { return throttle() }
        let trackedKeys = administration.trackedKeys
        guard trackedKeys.isInUse else {
            return plane.perform(for: self) { session.offerRequests(to: $0) }
        }
        var isTracked = false
        let tracked = CacheRequest.copies { copy in
            plane.perform(for: self) { begin in
                session.offerRequests { request, key, operand, ticket in
                    if !request.isFollower { isTracked = trackedKeys.concerns(key) }
                    return isTracked
                        ? copy(request, key, operand, ticket) : begin(request, key, operand, ticket)
                }
            }
        }
        for (request, part, ticket) in tracked {
            trackedKeys.note(request, at: now)
            plane.perform(request, part: part) { [self] answer in
                note(CollectionOfOne(request), CollectionOfOne(answer)) { [self] in
                    receive(answer, for: ticket)
                }
            }
        }
    }

    @inline(never)
    private func throttle() {
        session.isThrottled = true
        _ = plane.loop.schedule(after: ClientBuffers.retryInterval) { [self] in if $0 { resumeRequests() } }
    }

    /// Answers come in batches, so the session goes on once at the end of the iteration.
    func receive(_ answer: consuming CacheAnswer, for ticket: Int) {
        guard !isClosed, session.resume(with: answer, for: ticket), !isAdvancing, !isDue else { return }
        isDue = true
        plane.loop.runAtIterationEnd { [self] in
            isDue = false
            if !isClosed { advance() }
        }
    }

    private func performAll(_ requests: [CacheRequest], at now: WallTime) {
        hasCommandValues = true
        guard locks.clears(requests) else { return locks.postpone(requests, then: resume) }
        let events = administration.facilities.keyEvents.watchesRequests ? session.events : nil
        for request in requests { administration.trackedKeys.note(request, at: now) }
        awaitedByteCount = requests.reduce(0) { $0 + $1.byteCount }
        let command = session.commandCount
        commandValues.begin(requests, ofCommand: command)
        commandValues.add(byteCount: session.localReads.take(ofCommand: command))
        let reading = RequestGroup.Reading(
            part: session.awaitedPart, maximumByteCount: maximumReplyByteCount, values: commandValues,
            locks: locks)
        RequestGroup.perform(requests, reading, on: plane, of: administration.node, at: now) {
            [self] answers in
            // Tracking clients and keyspace subscribers are notified of a change even if its writer has disconnected.
            note(requests, answers, as: events) { [self] in
                awaitedByteCount = 0
                resume(with: answers)
            }
        }
    }

    private func resume(with answers: [CacheAnswer]) {
        guard !isClosed else {
            locks.end()
            session.resume(with: answers)
            return publishOwedMessages()
        }
        guard !answers.contains(where: \.isOfShutdown) else { return end() }
        session.resume(with: answers)
        advance()
    }

    /// `completion` is called as soon as the subscribers of keyspace events can take more.
    private func note(
        _ requests: some Collection<CacheRequest>, _ answers: some Collection<CacheAnswer>,
        as events: CommandEvents? = nil, _ completion: @escaping () -> Void
    ) {
        for (request, answer) in zip(requests, answers) {
            administration.trackedKeys.note(request, answer)
            tracking?.note(request, answer, under: session.tracking)
        }
        let keyEvents = administration.facilities.keyEvents
        guard keyEvents.watchesRequests else { return completion() }
        keyEvents.note(Array(requests), Array(answers), as: events)
        administration.pubSub.publishKeyEvents(on: plane.loop, completion)
    }

    private func block(for awaited: Awaited, until end: WallTime?) {
        guard !stream.hasPeerClosed else { return session.resume(at: replica.wall, after: .departure) }
        if session.hasJustBlocked { blockedClient.take()?.end() }
        let blockedClient =
            blockedClient
            ?? BlockedClient(of: id, for: awaited, in: administration, on: plane.loop) { [self] in
                // The kernel is asked, because the end of the input may be unread, and a client that has gone must not take an element.
                session.resume(at: replica.wall, after: stream.hasPeerClosed ? .departure : nil)
                advance()
                // A client that has replies to read first must not hold up the clients that wait for it.
                if isAwaitingDrain { administration.lines.rest(id) }
            }
        self.blockedClient = blockedClient
        if !blockedClient.sleep(until: end) { session.resume(at: replica.wall) }
    }

    /// Holds the replies back until the blocked clients that the latest command woke have retried; returns whether it does.
    private func awaitsBlockedClients() -> Bool {
        guard blockedClient == nil, !session.isWithinCommand, session.mayHaveFed else { return false }
        return administration.lines.whenAtRest { [self, loop = plane.loop] in
            loop.submit { if !self.isClosed, !self.isAdvancing, !self.isAnnouncing { self.deliverOutput() } }
        }
    }

    /// Ends a command that is blocked; returns whether there was one.
    func unblock(by interruption: Interruption) -> Bool {
        guard blockedClient?.isAsleep == true else { return false }
        blockedClient.take()?.end()
        session.resume(at: replica.wall, after: interruption)
        advance()
        return true
    }

    private func perform(_ clusterQuery: ClusterQuery) {
        let resume = { [self] (result: Result<ClusterQueryResults, OperationFailure>) in
            guard !isClosed else { return }
            session.resume(with: result)
            advance()
        }
        var wait: ReplicaWait?
        if case .delivery = clusterQuery {
            wait = ReplicaWait(of: stream) { resume(.success(ClusterQueryResults())) }
        }
        administration.directory.perform(clusterQuery, on: plane) { [wait] result in
            if wait?.end() != false { resume(result) }
        }
    }

    private var feeds: ClientFeeds {
        ClientFeeds(id: id, sentinelHost: sentinelHost, administration: administration) { [self] push in
            plane.loop.submit { self.deliver(push) }
        }
    }

    private func track(_ keys: [TrackedKey], at now: WallTime) {
        pushInvalidations()
        let refused = tracking?.track(keys, at: now) ?? []
        if !refused.isEmpty { session.push(Invalidation(of: refused)) }
    }

    private func adoptTracking() {
        pushInvalidations()
        guard session.tracking.isOn else { return }
        if tracking == nil {
            tracking = ClientTracking(session.tracking, on: plane.loop, of: administration) { [self] in
                if !isClosed, !session.isWithinCommand, pushInvalidations() { deliver() }
            }
        }
        tracking?.adopt(session.tracking)
    }

    /// Passes pending invalidations to the session, or ends tracking if the client turned it off; returns whether there were any.
    @discardableResult
    private func pushInvalidations() -> Bool {
        if !session.tracking.isOn { tracking.take()?.end() }
        let invalidations = tracking?.takeInvalidations(under: session.tracking) ?? []
        for invalidation in invalidations { session.push(invalidation) }
        return !invalidations.isEmpty
    }

    /// Sends the client a pushed message, which `push` writes to the session.
    private func deliver(_ push: (inout CommandSession) -> Void = { _ in }) {
        guard !isClosed else { return }
        push(&session)
        guard backlog.admitsMessage(heldByteCount: session.buffers.heldMessageByteCount) else {
            return cutOff()
        }
        if !isAdvancing, !isAnnouncing { deliverOutput() }
        account.notePush()
        session.releaseMemory(above: roster.keptByteCount)
        if session.buffers.unsentByteCount >= BufferBudget.smallByteCount {
            isCharged = true
            adjustReading()
        }
        // The job that evicts the client may be queued behind thousands of pushes to others.
        if !isAdvancing { account.evictIfDue() }
    }

    private func administer(_ request: AdministrativeRequest) {
        if request == .changeTracking { adoptTracking() }
        // A message may wait for a slow member, and counts meanwhile, so that other publishers wait too.
        awaitedByteCount = request.messageByteCount
        administration.answer(request, of: id, on: plane) { [self] answer in
            awaitedByteCount = 0
            guard !isClosed else { return }
            session.resume(with: answer)
            advance()
        }
    }

    /// Hands the replies to the stream, which sends them at the end of the iteration, or at once when no more will follow.
    @inline(__always)
    private func deliverOutput(atOnce: Bool = false) {
        guard let isSent = pass(session.output, atOnce: atOnce) else { return deliverLargeOutput() }
        session.forgetOutput()
        if !isSent, !isAwaitingDrain { isAwaitingDrain = backlog.holdsRequestsBack() }
    }

    @inline(never)
    private func deliverLargeOutput() {
        roster.traffic.count(sent: session.outputByteCount)
        stream.write(session.takeOutput())
        session.forgetOutput()
        if !isAwaitingDrain { isAwaitingDrain = backlog.holdsRequestsBack() }
    }

    /// Writes the replies to the stream; returns `true` if none of them remains queued, and `nil` if they are too large to copy.
    @inline(__always)
    private func pass(_ replies: Span<UInt8>, atOnce: Bool) -> Bool? {
        guard replies.count <= Self.copiedByteCount else { return nil }
        roster.traffic.count(sent: replies.count)
        if atOnce { return stream.send(replies) }
        stream.write(replies)
        return replies.isEmpty
    }

    /// Leaves further input in the kernel while enough of it waits here.
    private func adjustReading() {
        let isAdmitted = isAdmitted()
        let isBehind =
            isAwaitingDrain
            ? backlog.exceedsLimit(waitingByteCount: session.bufferedByteCount)
            : session.isThrottled || hasYielded || isAnnouncing
                ? session.bufferedByteCount > 0
                : (session.isAwaitingAnswer || session.isPostponed)
                    && session.bufferedByteCount > inputHighWaterByteCount
        let mustPause = quarantine?.isFull ?? (isBehind || ending == .move(isUrgent: true)) || !isAdmitted
        guard mustPause != isReadingPaused else { return }
        isReadingPaused = mustPause
        if mustPause { stream.pauseReading() } else { stream.resumeReading() }
    }

    /// Counts the buffers against the node's budget; returns whether that leaves room for more input.
    private func isAdmitted() -> Bool {
        session.releaseMemory(above: min(isFrugal ? BufferBudget.smallByteCount : .max, roster.keptByteCount))
        let heldByteCount = session.heldByteCount + awaitedByteCount
        return heldByteCount < BufferBudget.smallByteCount && !isCharged || isAdmitted(holding: heldByteCount)
    }

    @inline(never)
    private func isAdmitted(holding heldByteCount: Int) -> Bool {
        guard !isClosed else { return true }
        let activity: ReadTurns.Usage.Activity =
            isAwaitingDrain
            ? .waiting
            : session.hasRequestsUnderWay || hasYielded
                ? .working : session.isAwaitingAnswer || session.isPostponed ? .waiting : .needsInput
        let isPublishing = awaitedByteCount > 0 && !isAwaitingDrain
        var holding = holding(isServed: activity == .working || isPublishing)
        account.record(holding)
        let lacksRoom = activity == .needsInput && holding.hasLargeInput && !account.admitsInput()
        let hasTurn = roster.turns.admits(
            claim,
            ReadTurns.Usage(
                activity: lacksRoom ? .waiting : activity, heldByteCount: heldByteCount,
                missingByteCount: session.missingByteCount, commandCount: session.commandCount,
                receivedByteCount: receivedByteCount))
        stream.readByteLimit = claim.readByteLimit
        isCharged = !claim.isClear || holding.byteCount >= BufferBudget.smallByteCount
        // A blocking client reads only after it has written its whole pipeline.
        let wantsInput = hasTurn || isAwaitingDrain && backlog.isStalled
        isAwaitingRoom = lacksRoom || wantsInput && isAwaitingDrain && budget.clients.isCrowded
        if isAwaitingRoom { roster.resumeAll(after: ClientBuffers.retryInterval) }
        let isAdmitted = wantsInput && !isAwaitingRoom
        guard activity == .needsInput else { return isAdmitted }
        if isAdmitted {
            session.reserveRequest()
        } else {
            holding.isServed = true
            account.record(holding)
        }
        return isAdmitted
    }

    private func holding(isServed: Bool) -> BufferHolding {
        let buffers = session.buffers
        let waitingByteCount = buffers.waitingByteCount
        // Any client that pipelines has some requests behind its unread replies.
        let isBacklog = waitingByteCount > (isAwaitingDrain ? BufferHolding.largeByteCount : transitByteCount)
        let inTransit = isBacklog ? 0 : waitingByteCount
        var holding = BufferHolding(
            input: inTransit + buffers.pipelinedByteCount + awaitedByteCount,
            backlog: waitingByteCount - inTransit + buffers.unsentByteCount + (tracking?.byteCount ?? 0),
            moved: receivedByteCount, isServed: isServed)
        holding.missingByteCount = session.missingByteCount
        holding.answerByteCount = buffers.answerByteCount
        return holding
    }

    private func countCommands() {
        roster.traffic.count(commands: session.commandCount - countedCommandCount)
        countedCommandCount = session.commandCount
    }
}
