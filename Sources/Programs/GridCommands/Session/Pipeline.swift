import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
package import GridReplication
import GridStore

/// The commands of one client that are under way together, and their requests to the cache.
///
/// Replies keep the order of the commands. A request waits for the earlier ones of its key, unless all of them are reads; so each key
/// sees its commands in order, whatever is retried or sent to a stand-in. An update takes the requests that wait for it along as its
/// followers; see ``GridReplication/KeyRequest/ChainPlace``.
///
/// A *signal* waits for the earlier requests of all keys; see ``Precedence``. Only the primary knows whether a plain update changes a
/// lock, so one that could overtake another key's request is told to spare a lock, and becomes a signal if it has. If the primary
/// declines a script, the session runs it.
///
/// Memory is bounded: the number of reads in flight depends on the size of recent values, or on the size that a postponed read has
/// reported. A value that arrives while too much is buffered for earlier commands is dropped, and read again later.
struct Pipeline: Sendable {
    /// How a command's reply is made from its answers.
    enum Reply: Sendable {
        case keyed(KeyedCommand.Reply)
        case script
        case memcached(MemcachedRun.Reply)
    }

    /// A command whose reply is not written yet.
    private struct Command: Sendable {
        /// The length of the request, and its size in the transcript including keys and operands that were copied separately.
        let byteCount: Int
        let keptByteCount: Int
        let reply: Reply
        let place: CommandPlace
        let beganAt: WallTime
        /// When it began, if its duration is measured.
        let start: Instant?
        let stepCount: Int
        /// Whether the client had sent nothing after this command, and so may be waiting for its reply.
        var endsBurst = false
    }

    private enum State: Comparable, Sendable {
        case blocked, ready, sent
        /// The primary has declined the script and the session has yet to run it, or the session has taken the script over.
        case declined, takenOver
        case answered
    }

    private struct Step: Sendable {
        var request: KeyRequest
        let isUpdate: Bool
        var state: State
        var isSignal = false
        var isRemoval = false
        /// How far behind this step the next one of its key lies, if that had to wait; otherwise 0.
        var successorDistance: UInt16 = 0
        var byteCount = 0
        /// The ranges of key and operand, counted from the first byte that the transcript ever held.
        var key = 0..<0
        var operand = 0..<0

        var hash: UInt64 { request.fingerprint.hash }

        /// Whether later removals of other keys wait for it.
        var holdsUpRemovals: Bool { isUpdate && !isRemoval && state != .answered }
    }

    static var maximumStepCount: Int { 256 }
    private static var maximumScriptCount: Int { 16 }
    /// The limit on the bytes held, together with the expected size of the values in flight.
    private static var maximumByteCount: Int { 4 << 20 }
    private static var frugalLimits: (byteCount: Int, stepCount: Int) { (8 << 10, 48) }
    /// About what a step takes in the arrays, with its command and its answer.
    private static var stepByteCount: Int { 320 }
    /// The assumed size of a value until some have arrived.
    private static var assumedByteCount: Int { 128 << 10 }

    private var commands: [Command] = []
    private var firstCommand = 0
    /// The requests of the commands as they were received: the steps borrow their bytes from it, and so does the slow log.
    private var transcript = ByteBuffer()
    private var firstByte = 0
    /// How many bytes have been removed from the front of the transcript.
    private var removedTranscriptCount = 0
    /// Where the command that is being added begins in the transcript, and its first step.
    private var adding = (byte: 0, step: 0)
    // Parallel arrays, so that scanning the steps touches no reference counts. Spare answers without a step are `.missing`.
    private var steps: [Step] = []
    private var answers: [CacheAnswer] = []
    private var firstStep = 0
    /// The ticket of the step at index 0.
    private var firstTicket = 0
    /// No step before this one is ready.
    private var cursor = 0
    /// All steps before this one have had their answers; ``findFirstOpen()`` advances it.
    private var firstOpen = 0
    /// Whether all members can spare locks, and when that was checked.
    private var sparing = (isSupported: false, checkedAt: WallTime(milliseconds: 0))
    private var blockedCount = 0
    /// Whether a removal may be waiting for a change of another key.
    private var hasHeldRemoval = false
    private var openUpdateCount = 0
    private var sentReadCount = 0
    private var scriptCount = 0
    /// Whether nothing may be added until the pipeline is empty.
    private var isClosed = false
    /// The hash of the only key for which commands may be added until the pipeline is empty.
    private var soleHash: UInt64?
    /// How many followers an update takes: twice as many as were executed last time, so that few are offered in vain.
    private var followerLimit = KeyRequest.maximumFollowerCount
    /// Whether the driver has refused a request for now; no request is begun or added meanwhile.
    var isThrottled = false
    /// Whether the pipeline uses much lower limits, because the node is short of buffers.
    var isFrugal: Bool {
        get { byteLimit < Self.maximumByteCount }
        set {
            (byteLimit, stepLimit) =
                newValue ? Self.frugalLimits : (Self.maximumByteCount, Self.maximumStepCount)
        }
    }
    private var byteLimit = Self.maximumByteCount
    /// The most bytes of values that one command may be answered with.
    var maximumReplyByteCount = Int.max
    private var stepLimit = Self.maximumStepCount
    /// The bytes of the requests, both here and in flight, and of the answers that have arrived.
    private var heldByteCount = 0
    /// The bytes of commands that have their replies but have not been compacted away yet.
    private var removedByteCount = 0
    private var valueByteCount = Self.assumedByteCount

    /// Whether the output contains the reply to the last command of a burst, for which the client may be waiting.
    private var hasAnsweredBurst = false

    var isEmpty: Bool { commands.isEmpty }

    /// About how much memory it needs for what is under way.
    var byteCount: Int { heldByteCount + stepCount * Self.stepByteCount }

    /// The part of ``byteCount`` that is the values which have arrived.
    var answerByteCount: Int { steps[firstStep...].reduce(0) { $0 + $1.byteCount } }

    var stepCount: Int { steps.count - firstStep }

    /// Whether `byteCount` bytes of replies should wait, to be sent together with the other replies of the same burst.
    func gathers(byteCount: Int) -> Bool { !isEmpty && !hasAnsweredBurst && byteCount < 16 << 10 }

    mutating func noteOutputSent() { hasAnsweredBurst = false }

    @inline(__always)
    func hasRoom(forStepCount count: Int) -> Bool {
        !isClosed && !isThrottled && stepCount + count <= stepLimit
            && heldByteCount < byteLimit
    }

    /// Whether a command for `keyCount` keys, of which this is the first, may be added as far as ``confine(to:)`` is concerned.
    @inline(__always)
    func admits(_ key: KeyFingerprint, keyCount: Int = 1) -> Bool {
        soleHash.map { $0 == key.hash && keyCount == 1 } ?? true
    }

    var hasRoomForScript: Bool { scriptCount < Self.maximumScriptCount && hasRoom(forStepCount: 1) }

    /// Whether a request for the key with this hash has to wait for an earlier one.
    private func blocks(_ hash: UInt64, isUpdate: Bool) -> Bool {
        guard isUpdate || openUpdateCount > 0 else { return false }
        let open = steps.span.extracting(droppingFirst: firstStep)
        for index in open.indices where open[index].hash == hash {
            if open[index].state != .answered, isUpdate || open[index].isUpdate { return true }
        }
        return false
    }

    /// Whether a removal of the key with this hash, at `index`, has to wait for a change of another key.
    private func holdsUpRemoval(of hash: UInt64, at index: Int) -> Bool {
        let earlier = steps.span.extracting(firstStep..<index)
        for index in earlier.indices where earlier[index].holdsUpRemovals && earlier[index].hash != hash {
            return true
        }
        return false
    }

    /// Whether a request could overtake an unanswered one for another key, and either of them is an update.
    func couldReorder(_ key: KeyFingerprint, isUpdate: Bool) -> Bool {
        guard isUpdate || openUpdateCount > 0 else { return false }
        return steps[firstStep...].contains {
            $0.hash != key.hash && $0.state != .answered && (isUpdate || $0.isUpdate)
        }
    }

    /// The first step without an answer, or the end of the steps.
    @inline(__always)
    private mutating func findFirstOpen() -> Int {
        while firstOpen < steps.count, steps[firstOpen].state == .answered { firstOpen += 1 }
        return firstOpen
    }

    /// The first step that could overtake an unanswered one for another key, or the end of the steps.
    private mutating func findFirstOvertaking() -> Int {
        let first = findFirstOpen()
        var index = first
        while index < steps.count, steps[index].hash == steps[first].hash || steps[index].state == .answered {
            index += 1
        }
        return index
    }

    // MARK: Adding

    /// Begins a command that was received as `spelling`; its steps and ``endCommand(replying:of:since:spelling:at:)`` follow.
    mutating func beginCommand(spelling: Span<UInt8>) {
        adding = (transcript.count, steps.count)
        transcript.append(copying: spelling)
    }

    /// Adds a step, which gets its answer at once if this node has one and nothing earlier is in the way.
    @inline(__always)
    mutating func add(
        _ request: KeyRequest, isSignal: Bool = false, isRemoval: Bool = false, key: Span<UInt8>,
        operand: Span<UInt8>,
        spelling: Span<UInt8>, by executor: Executor, at now: WallTime, waking woken: inout [Outbox]
    ) {
        var (request, isSignal) = (request, isSignal)
        let isUpdate = request.isUpdate
        let isBlocked = blocks(request.fingerprint.hash, isUpdate: isUpdate)
        let isBehind = isUpdate && findFirstOpen() < steps.count
        if isBehind, sparing.checkedAt.milliseconds != now.milliseconds {
            sparing = (executor.replica.ownership.isSupported(.sparedLocks), now)
        }
        let isHeld = isRemoval && isBehind && holdsUpRemoval(of: request.fingerprint.hash, at: steps.count)
        if isHeld { hasHeldRemoval = true }
        if !isBlocked, !isHeld, !(isSignal && isBehind), executor.replica.owns(request.fingerprint.slot) {
            if isBehind { request.setSparesLock(sparing.isSupported) }
            if let answer = executor.answer(request, key: key, operand: operand, at: now, waking: &woken) {
                guard isBehind, answer.hasSparedLock else { return add(request, answered: answer) }
                isSignal = true
            }
        }
        if answers.count == steps.count { answers.append(.missing) }
        if isUpdate { openUpdateCount += 1 }
        let waits = isBlocked || isHeld || isSignal && isBehind
        if waits { blockedCount += 1 }
        if isBlocked { queue(behindLatestOf: request.fingerprint.hash) }
        request.size = .unknown
        let step = Step(
            request: request, isUpdate: isUpdate, state: waits ? .blocked : .ready, isSignal: isSignal,
            isRemoval: isRemoval,
            key: keep(key, spelling: spelling), operand: keep(operand, spelling: spelling))
        steps.append(step)
    }

    /// Makes the next step the successor of the latest step of its key.
    private mutating func queue(behindLatestOf hash: UInt64) {
        var index = steps.count - 1
        while steps[index].hash != hash { index -= 1 }
        steps[index].successorDistance = UInt16(steps.count - index)
    }

    /// Adds a step that has been carried out.
    mutating func add(_ request: KeyRequest, answered answer: consuming CacheAnswer) {
        if answers.count == steps.count { answers.append(.missing) }
        steps.append(Step(request: request, isUpdate: request.isUpdate, state: .sent))
        if request.isUpdate { openUpdateCount += 1 }
        let byteCount = answer.valueByteCount
        settle(steps.count - 1, answer, byteCount: byteCount)
    }

    /// Finds `bytes` in the transcript, and copies them there unless they are a part of the command's `spelling`.
    private mutating func keep(_ bytes: Span<UInt8>, spelling: Span<UInt8>) -> Range<Int> {
        var start = transcript.count
        if let range = spelling.indices(of: bytes), !bytes.isEmpty {
            start = adding.byte + range.lowerBound
        } else if !bytes.isEmpty {
            transcript.append(copying: bytes)
        }
        return removedTranscriptCount + start..<removedTranscriptCount + start + bytes.count
    }

    /// Finishes adding a command; `start` is when it began, if its duration is measured.
    mutating func endCommand(
        replying reply: Reply, of place: CommandPlace, since start: Instant?,
        spelling: Span<UInt8>,
        at now: WallTime
    ) {
        let keptByteCount = transcript.count - adding.byte
        // The bytes count twice, because a second copy travels to the primary.
        heldByteCount += 2 * keptByteCount
        if case .script = reply { scriptCount += 1 }
        commands.append(
            Command(
                byteCount: spelling.count, keptByteCount: keptByteCount, reply: reply, place: place,
                beganAt: now,
                start: start, stepCount: steps.count - adding.step))
    }

    /// Takes commands for no other key until all have their replies.
    mutating func confine(to key: KeyFingerprint) { soleHash = key.hash }

    /// Marks the latest command as the end of a burst: the client has sent nothing after it so far.
    mutating func endBurst() { if !isEmpty { commands[commands.count - 1].endsBurst = true } }

    // MARK: Asking

    /// Whether a request may be begun; it is then at the cursor.
    @inline(__always)
    mutating func findRequest() -> Bool {
        while cursor < steps.count, steps[cursor].state != .ready { cursor += 1 }
        guard cursor < steps.count, !isThrottled else { return false }
        return steps[cursor].isUpdate || hasRoomForRead(at: cursor)
    }

    /// Like ``findRequest()``, but only for a request that has all the followers that a chain takes.
    @inline(__always)
    mutating func findFullChain() -> Bool {
        let count = KeyRequest.maximumFollowerCount
        // The followers are counted only if they are likely to be consecutive.
        return blockedCount >= count && findRequest() && cursor + count < steps.count
            && steps[cursor + count].hash == steps[cursor].hash
            && followerCount(of: cursor, overtakingFrom: findFirstOvertaking()) == count
    }

    /// What the session does when it can add no more commands for now.
    mutating func nextWait() -> SessionStep { findRequest() ? .dispatch : .needsInput }

    @inline(__always)
    private func hasRoomForRead(at index: Int) -> Bool {
        let isFirst = isOfFirstCommand(index)
        return sentReadCount * valueByteCount + (isFirst ? 0 : heldByteCount) < byteLimit
            || sentReadCount == 0 && isFirst
    }

    /// Hands over all requests that may be begun, until one is refused; a refused follower just goes on waiting.
    mutating func offerRequests(to begin: RequestOffer) {
        let overtaking = openUpdateCount > 0 ? findFirstOvertaking() : steps.count
        while findRequest() {
            var index = cursor
            let followerCount =
                steps[index].successorDistance == 0 ? 0 : followerCount(of: index, overtakingFrom: overtaking)
            let place: KeyRequest.ChainPlace =
                followerCount == 0 ? .none : .first(followerCount: UInt8(followerCount))
            guard offer(index, as: place, mayOvertake: index >= overtaking, to: begin) else {
                return isThrottled = true
            }
            cursor &+= 1
            for _ in 0..<followerCount {
                index += Int(steps[index].successorDistance)
                guard steps[index].isUpdate || hasRoomForRead(at: index) else { break }
                guard offer(index, as: .follower, mayOvertake: index >= overtaking, to: begin) else { return }
                blockedCount -= 1
            }
        }
    }

    private func followerCount(of first: Int, overtakingFrom overtaking: Int) -> Int {
        guard steps[first].isUpdate else { return 0 }
        var (index, count) = (first, 0)
        while count < followerLimit, steps[index].successorDistance > 0 {
            index += Int(steps[index].successorDistance)
            guard steps[index].state == .blocked, !steps[index].isSignal || index < overtaking,
                !isHeldRemoval(index)
            else { break }
            count += 1
        }
        return count
    }

    @inline(__always)
    private mutating func offer(
        _ index: Int, as place: KeyRequest.ChainPlace, mayOvertake: Bool, to begin: RequestOffer
    ) -> Bool {
        if steps[index].isUpdate { steps[index].request.setSparesLock(mayOvertake && sparing.isSupported) }
        steps[index].request.chainPlace = place
        let (step, offset, ticket) = (steps[index], removedTranscriptCount, firstTicket &+ index)
        guard Self.offer(step, in: transcript, from: offset, ticket: ticket, to: begin) else { return false }
        steps[index].state = .sent
        if !step.isUpdate { sentReadCount += 1 }
        return true
    }

    /// It is static, because the compiler would copy the whole pipeline to borrow from it.
    @inline(__always)
    private static func offer(
        _ step: Step, in transcript: borrowing ByteBuffer, from offset: Int, ticket: Int,
        to begin: RequestOffer
    ) -> Bool {
        let bytes = transcript.span
        return begin(
            step.request, bytes.extracting(step.key.lowerBound - offset..<step.key.upperBound - offset),
            bytes.extracting(step.operand.lowerBound - offset..<step.operand.upperBound - offset), ticket)
    }

    /// Ends the reads that could begin without making them, because nobody can get their replies.
    @inline(never)
    mutating func dropReads() {
        for index in firstStep..<steps.count where steps[index].state == .ready && !steps[index].isUpdate {
            if case .read = steps[index].request.action {
            } else {
                answers[index] = .failed(.interrupted(writes: false))
            }
            finish(index)
        }
    }

    /// Takes the answer to a request; returns whether there is now a request to begin or a reply to write.
    mutating func receive(_ answer: consuming CacheAnswer, for ticket: Int) -> Bool {
        let (index, byteCount) = (ticket - firstTicket, answer.valueByteCount)
        if !steps[index].isUpdate {
            sentReadCount -= 1
        } else if answer.hasSparedLock, !steps[index].isSignal {
            steps[index].isSignal = true
            return takeBack(index)
        }
        if steps[index].request.isFollower {
            guard !answer.isDeferred else {
                followerLimit = max(followerLimit - 1, 1)
                return takeBack(index)
            }
            followerLimit = min(followerLimit + 1, KeyRequest.maximumFollowerCount)
        }
        if isToBeRepeated(index, answer, byteCount) {
            steps[index].state = .ready
            cursor = min(cursor, index)
            return true
        }
        settle(index, answer, byteCount: byteCount)
        return cursor < steps.count || isOfFirstCommand(index)
    }

    /// Lets a request that had no effect wait again; returns whether there is now a request to begin.
    private mutating func takeBack(_ index: Int) -> Bool {
        steps[index].state = .blocked
        blockedCount += 1
        unblock(after: index)
        return cursor < steps.count
    }

    @inline(__always)
    private mutating func settle(_ index: Int, _ answer: consuming CacheAnswer, byteCount: Int) {
        if _slowPath(heldByteCount > maximumReplyByteCount), refusesValue(at: index) { return }
        heldByteCount += byteCount
        steps[index].byteCount = byteCount
        answers[index] = consume answer
        guard case .script = steps[index].request.action, case .decided(nil) = answers[index] else {
            return finish(index)
        }
        (steps[index].state, answers[index], isClosed) = (.declined, .missing, true)
    }

    /// Fails a read, instead of keeping its value, if its command's reply is too long already; returns whether it has.
    @inline(never)
    private mutating func refusesValue(at index: Int) -> Bool {
        let byteCount = answerByteCount
        // The values of other commands take up to twice the pipeline's limit.
        guard !steps[index].isUpdate, byteCount - 2 * Self.maximumByteCount > maximumReplyByteCount else {
            return false
        }
        answers[index] = .failed(.valueTooLarge(byteCount: byteCount, maximum: maximumReplyByteCount))
        finish(index)
        return true
    }

    /// Lets the requests begin that have waited for a step.
    @inline(__always)
    private mutating func finish(_ index: Int) {
        steps[index].state = .answered
        if steps[index].isUpdate { openUpdateCount -= 1 }
        guard blockedCount > 0 else { return hasHeldRemoval = false }
        if _slowPath(hasHeldRemoval) { unblockRemovals() }
        // Whatever waits behind an update that is under way goes on waiting.
        let next = index + Int(steps[index].successorDistance)
        if steps[next].state != .sent || !steps[next].isUpdate { unblock(after: index) }
        let first = findFirstOpen()
        if first < steps.count, steps[first].state == .blocked { unblock(after: first) }
    }

    @inline(__always)
    private mutating func isToBeRepeated(_ index: Int, _ answer: CacheAnswer, _ byteCount: Int) -> Bool {
        if case .failed(.postponed(let size)) = answer {
            steps[index].request.size = size
            valueByteCount = max(size.byteCount, valueByteCount)
            return true
        }
        guard !steps[index].isUpdate else { return false }
        valueByteCount = max(byteCount, valueByteCount - valueByteCount / 8)
        return heldByteCount + byteCount > 2 * Self.maximumByteCount && byteCount > 0
            && !isOfFirstCommand(index) && !steps[index].request.isFollower
    }

    private mutating func unblock(after answered: Int) {
        let (hash, first) = (steps[answered].hash, findFirstOpen())
        var isAnyOpen = false
        for index in firstStep..<steps.count
        where steps[index].hash == hash && steps[index].state != .answered {
            if steps[index].state == .blocked, !steps[index].isUpdate || !isAnyOpen,
                !steps[index].isSignal || index == first, !isHeldRemoval(index)
            {
                steps[index].state = .ready
                blockedCount -= 1
                cursor = min(cursor, index)
            }
            if steps[index].isUpdate { return }
            isAnyOpen = true
        }
    }

    @inline(__always)
    private func isHeldRemoval(_ index: Int) -> Bool {
        hasHeldRemoval && steps[index].isRemoval && holdsUpRemoval(of: steps[index].hash, at: index)
    }

    @inline(never)
    private mutating func unblockRemovals() {
        for index in findFirstOpen()..<steps.count {
            guard !steps[index].holdsUpRemovals else { return }
            if steps[index].isRemoval, steps[index].state == .blocked { unblock(after: index) }
        }
    }

    private func isOfFirstCommand(_ index: Int) -> Bool {
        index < firstStep + commands[firstCommand].stepCount
    }

    // MARK: Replying

    /// Whether the first command has all its answers.
    var hasReply: Bool {
        guard !isEmpty else { return false }
        for index in (firstStep..<firstStep + commands[firstCommand].stepCount).reversed()
        where steps[index].state < .declined {
            return false
        }
        return true
    }

    /// Whether every request in the pipeline was refused because the node is shutting down.
    var isRefused: Bool {
        (firstStep..<steps.count).allSatisfy { steps[$0].state == .answered && answers[$0].isOfShutdown }
    }

    /// Writes the first command's reply and removes the command, or returns the work that a script needs before the caller tries again.
    ///
    /// - Precondition: it ``hasReply``.
    mutating func writeReply(to client: inout ClientState, countingIn tally: CommandTally, at now: WallTime)
        -> CommandOutcome?
    {
        let command = commands[firstCommand]
        let (range, latest) = (firstStep..<firstStep + command.stepCount, (client.latestCommand, client.now))
        if case .script = command.reply, let rest = concludeScript(&client) { return rest }
        (client.latestCommand, client.now) = (command.place, command.beganAt)
        switch command.reply {
        case .keyed(.single(let reply)): client.write(reply, exchange(&answers[firstStep], with: .missing))
        case .keyed(.combined(let reply)):
            client.write(reply, range.map { exchange(&answers[$0], with: .missing) })
        case .memcached(let reply):
            reply.write(range.map { exchange(&answers[$0], with: .missing) }, to: &client)
        case .script: scriptCount -= 1
        }
        if _slowPath(now > command.beganAt || command.start != nil) {
            countTimedCall(command, of: &client, in: tally, at: now)
        } else {
            tally.countPlainCalls(1, of: command.place, since: nil)
        }
        if client.reply.hasErrors { tally.countErrors(of: &client, isRejected: false) }
        (client.latestCommand, client.now) = latest
        if command.endsBurst { hasAnsweredBurst = true }
        firstByte += command.keptByteCount
        var byteCount = 2 * command.keptByteCount
        for index in range { byteCount += steps[index].byteCount }
        heldByteCount -= byteCount
        removedByteCount += byteCount
        (firstCommand, firstStep) = (firstCommand + 1, range.upperBound)
        if firstCommand == commands.count || firstStep >= stepLimit
            || removedByteCount > max(heldByteCount, Self.maximumByteCount / 16)
        {
            compact()
        }
        return nil
    }

    /// Counts the first command, which was measured or has waited.
    @inline(never)
    private func countTimedCall(
        _ command: Command, of client: inout ClientState, in tally: CommandTally, at now: WallTime
    ) {
        let waited = now.elapsed(since: command.beganAt)
        if command.start == nil { tally.noteUnmeasuredCall(of: command.place, lasting: waited) }
        let measured = tally.countPlainCalls(1, of: command.place, since: command.start) ?? .zero
        client.noteDuration(
            max(measured, waited),
            ofReceived: transcript.span.extracting(firstByte..<firstByte + command.byteCount))
    }

    /// Finishes the script at the head of the pipeline; returns the work left for the session, such as running it or publishing.
    @inline(never)
    private mutating func concludeScript(_ client: inout ClientState) -> CommandOutcome? {
        let (state, command) = (steps[firstStep].state, commands[firstCommand])
        guard state != .takenOver else {
            finish(firstStep)
            return nil
        }
        (client.latestCommand, client.scriptNanoseconds) = (command.place, 0)
        let rest: CommandOutcome
        do throws(CommandError) {
            if state == .declined {
                var parser = RESPParser(limits: client.configuration.limits)
                parser.receive(transcript.span.extracting(firstByte..<firstByte + command.byteCount))
                // Parsing cannot fail, because these bytes were parsed before.
                _ = try? parser.nextRequest()
                rest = .runOptimistically(
                    try ScriptRequest(parser.request, of: client).optimisticTransaction.declined)
            } else {
                let isReadOnly =
                    if case .script(true, _) = steps[firstStep].request.action { true } else { false }
                let result = try ScriptResult(
                    exchange(&answers[firstStep], with: .missing), isReadOnly: isReadOnly)
                let messages = try result?.write(to: &client.reply) ?? []
                guard !messages.isEmpty else { return nil }
                rest = OptimisticTransaction.publish(messages)
                openUpdateCount += 1
            }
        } catch {
            client.write(error)
            if state == .declined { finish(firstStep) }
            return nil
        }
        steps[firstStep].state = .takenOver
        return rest
    }

    /// Frees the capacity left over from long requests and long pipelines.
    mutating func releaseMemory(above byteCount: Int) {
        // Reallocating the arrays for each burst is worthwhile only when very many clients share the memory.
        if steps.capacity
            > max(byteCount / Self.stepByteCount, 4 * (byteCount < 4 << 10 ? stepCount + 1 : stepLimit))
        {
            compact()
            (commands, steps, answers) = (commands.map(\.self), steps.map(\.self), answers.map(\.self))
        }
        guard transcript.capacity > max(byteCount, 3 * (transcript.count - firstByte)) else { return }
        compact()
        transcript.releaseMemory(above: byteCount)
    }

    /// Removes the commands that have their replies, so that an idle client keeps little memory.
    private mutating func compact() {
        commands.removeFirst(firstCommand)
        steps.removeFirst(firstStep)
        if !isEmpty { answers.removeFirst(firstStep) }
        (firstTicket, cursor) = (firstTicket + firstStep, max(0, cursor - firstStep))
        firstOpen = max(0, firstOpen - firstStep)
        transcript.removeFirst(firstByte)
        removedTranscriptCount += firstByte
        (firstCommand, firstStep, firstByte, removedByteCount) = (0, 0, 0, 0)
        if isEmpty { (isClosed, soleHash) = (false, nil) }
        if isEmpty, steps.capacity > 100 { (commands, steps, answers) = ([], [], []) }
    }
}

extension CacheAnswer {
    /// Whether the request was refused because the node began to shut down.
    package var isOfShutdown: Bool { if case .failed(.shuttingDown) = self { true } else { false } }
}
