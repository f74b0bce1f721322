import GridDeterminism
package import GridReplication
import GridStore

/// The commands of one client that are under way together, and their requests to the cache.
///
/// Replies keep the order of the commands. A request waits for the earlier ones of its key, unless all of them are reads; so each key
/// sees its commands in order, whatever is retried or sent to a stand-in.
///
/// Memory is bounded: reads are begun by what the latest values weighed, and a value that comes too early is read again.
struct Pipeline: Sendable {
    /// A command whose reply is not written yet.
    struct Command: Sendable {
        /// How long its request is.
        let byteCount: Int
        let reply: KeyedCommand.Reply
        let place: CommandPlace
        let beganAt: WallTime
        /// When it began, if its duration is measured.
        let start: Instant?
        let stepCount: Int
        /// Whether the client had sent nothing behind it, and so may be waiting for it.
        fileprivate(set) var endsBurst = false
    }

    private enum State: UInt8, Sendable {
        case blocked, ready, sent, answered
    }

    private struct Step: Sendable {
        let hash: UInt64
        let isUpdate: Bool
        var state: State
        var mayRepeat = true
        var byteCount = 0
        var part = ValuePart.whole
    }

    static var maximumStepCount: Int { 256 }
    /// How many bytes may be held, and how many of values may be on their way.
    private static var maximumByteCount: Int { 4 << 20 }
    /// What a value is taken to weigh until some have come.
    private static var assumedByteCount: Int { 128 << 10 }

    private var commands: [Command] = []
    private var firstCommand = 0
    /// The requests of the commands as they were received, for the slow log.
    private var transcript = ReplyBuffer()
    private var firstByte = 0
    // Side by side; the requests and answers apart, so that a search through the steps touches no references.
    private var steps: [Step] = []
    private var requests: [CacheRequest?] = []
    private var answers: [CacheAnswer] = []
    private var firstStep = 0
    /// The ticket of the step at index 0.
    private var firstTicket = 0
    /// No step before this one is ready.
    private var cursor = 0
    private var blockedCount = 0
    private var openUpdateCount = 0
    private var sentReadCount = 0
    private var heldByteCount = 0
    /// What is still in the arrays of commands that have been replied to.
    private var removedByteCount = 0
    private var valueByteCount = Self.assumedByteCount

    /// Whether the output has the last reply to what the client had sent at some moment.
    private var hasAnsweredBurst = false

    var isEmpty: Bool { commands.isEmpty }

    /// Whether so many bytes of replies had better wait for those that the client has asked for at the same time.
    func gathers(byteCount: Int) -> Bool { !isEmpty && !hasAnsweredBurst && byteCount < 16 << 10 }

    mutating func noteOutputSent() { hasAnsweredBurst = false }

    func hasRoom(forStepCount count: Int) -> Bool {
        steps.count - firstStep + count <= Self.maximumStepCount && heldByteCount < Self.maximumByteCount
    }

    /// Whether a request for the key with this hash has to wait for an earlier one.
    func blocks(_ hash: UInt64, isUpdate: Bool) -> Bool {
        guard isUpdate || openUpdateCount > 0 else { return false }
        let open = steps.span.extracting(droppingFirst: firstStep)
        for index in open.indices where open[index].hash == hash {
            if open[index].state != .answered, isUpdate || open[index].isUpdate { return true }
        }
        return false
    }

    // MARK: Adding

    /// Adds a step of the next command that has its answer already.
    mutating func add(_ answer: CacheAnswer) {
        add(Step(hash: 0, isUpdate: false, state: .answered, byteCount: answer.valueByteCount), nil, answer)
    }

    /// Adds a step of the next command that has to be asked.
    mutating func add(
        _ request: consuming CacheRequest, hash: UInt64, isUpdate: Bool, part: ValuePart, isBlocked: Bool
    ) {
        if isBlocked { blockedCount += 1 }
        if isUpdate { openUpdateCount += 1 }
        add(
            Step(hash: hash, isUpdate: isUpdate, state: isBlocked ? .blocked : .ready, part: part),
            consume request,
            .missing)
    }

    private mutating func add(
        _ step: Step, _ request: consuming CacheRequest?, _ answer: consuming CacheAnswer
    ) {
        heldByteCount += step.byteCount
        steps.append(step)
        requests.append(consume request)
        answers.append(consume answer)
    }

    /// Adds the command whose steps were added last.
    mutating func add(_ command: Command, as bytes: Span<UInt8>) {
        heldByteCount += 2 * command.byteCount
        transcript.append(copying: bytes)
        commands.append(command)
    }

    /// Nothing follows the latest command for now.
    mutating func endBurst() { if !isEmpty { commands[commands.count - 1].endsBurst = true } }

    // MARK: Asking

    /// The next request that may be begun.
    mutating func takeRequest() -> (request: CacheRequest, part: ValuePart, ticket: Int)? {
        while cursor < steps.count, steps[cursor].state != .ready { cursor += 1 }
        guard cursor < steps.count else { return nil }
        if !steps[cursor].isUpdate {
            let expected = sentReadCount * valueByteCount + (isOfFirstCommand(cursor) ? 0 : heldByteCount)
            guard expected < Self.maximumByteCount || sentReadCount == 0 && isOfFirstCommand(cursor) else {
                return nil
            }
            sentReadCount += 1
        }
        steps[cursor].state = .sent
        // Only a read is ever repeated.
        let request = steps[cursor].isUpdate ? requests[cursor].take() : requests[cursor]
        guard let request else { preconditionFailure("a step is ready without a request") }
        return (request, steps[cursor].part, firstTicket + cursor)
    }

    /// Takes the answer to a request; returns whether there is now a request to begin or a reply to write.
    mutating func receive(_ answer: consuming CacheAnswer, for ticket: Int) -> Bool {
        let (index, byteCount) = (ticket - firstTicket, answer.valueByteCount)
        if steps[index].isUpdate {
            openUpdateCount -= 1
        } else {
            sentReadCount -= 1
            if isToBeRepeated(index, answer, byteCount) {
                steps[index].state = .ready
                cursor = min(cursor, index)
                return true
            }
        }
        heldByteCount += byteCount
        (steps[index].state, steps[index].byteCount) = (.answered, byteCount)
        answers[index] = consume answer
        if blockedCount > 0 { unblock(after: index) }
        return cursor < steps.count || isOfFirstCommand(index)
    }

    private mutating func isToBeRepeated(_ index: Int, _ answer: CacheAnswer, _ byteCount: Int) -> Bool {
        if case .failed(.timedOut) = answer {
            // It may have waited behind long values.
            return valueByteCount > Self.assumedByteCount && exchange(&steps[index].mayRepeat, with: false)
        }
        valueByteCount = max(byteCount, valueByteCount - valueByteCount / 8)
        return heldByteCount + byteCount > 2 * Self.maximumByteCount && byteCount > 0
            && !isOfFirstCommand(index)
    }

    private mutating func unblock(after answered: Int) {
        let hash = steps[answered].hash
        var isAnyOpen = false
        for index in firstStep..<steps.count
        where steps[index].hash == hash && steps[index].state != .answered {
            if steps[index].state == .blocked, !steps[index].isUpdate || !isAnyOpen {
                steps[index].state = .ready
                blockedCount -= 1
                cursor = min(cursor, index)
            }
            if steps[index].isUpdate { return }
            isAnyOpen = true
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
        where steps[index].state != .answered {
            return false
        }
        return true
    }

    /// Whether nothing was done of all commands, because the node has ceased to serve.
    var isRefused: Bool {
        (firstStep..<steps.count).allSatisfy { steps[$0].state == .answered && answers[$0].isOfShutdown }
    }

    /// Writes the reply of the first command, and removes that.
    ///
    /// - Precondition: it ``hasReply``.
    mutating func writeReply(to client: inout ClientState, countingIn tally: CommandTally, at now: WallTime) {
        let command = commands[firstCommand]
        let (range, latest) = (firstStep..<firstStep + command.stepCount, (client.latestCommand, client.now))
        (client.latestCommand, client.now) = (command.place, command.beganAt)
        switch command.reply {
        case .single(let reply): client.write(reply, answers.span[firstStep])
        case .combined(let reply): client.write(reply, Array(answers[range]))
        }
        tally.countPlainCalls(1, of: command.place, since: command.start)
        if client.reply.hasErrors { tally.countErrors(of: &client, isRejected: false) }
        if now > command.beganAt {
            client.noteDuration(
                ofReceived: transcript.span.extracting(firstByte..<firstByte + command.byteCount), at: now)
        }
        (client.latestCommand, client.now) = latest
        if command.endsBurst { hasAnsweredBurst = true }
        firstByte += command.byteCount
        var byteCount = 2 * command.byteCount
        for index in range { byteCount += steps[index].byteCount }
        heldByteCount -= byteCount
        removedByteCount += byteCount
        (firstCommand, firstStep) = (firstCommand + 1, range.upperBound)
        if firstCommand == commands.count || firstStep >= Self.maximumStepCount
            || removedByteCount > Self.maximumByteCount
        {
            compact()
        }
    }

    /// Frees what has been replied to; an idle client keeps little memory.
    private mutating func compact() {
        commands.removeFirst(firstCommand)
        steps.removeFirst(firstStep)
        requests.removeFirst(firstStep)
        answers.removeFirst(firstStep)
        (firstTicket, cursor) = (firstTicket + firstStep, max(0, cursor - firstStep))
        transcript.removeFirst(firstByte)
        (firstCommand, firstStep, firstByte, removedByteCount) = (0, 0, 0, 0)
        if isEmpty, steps.capacity > 100 { (commands, steps, requests, answers) = ([], [], [], []) }
    }
}

extension CacheAnswer {
    /// Whether the node has ceased to serve since the request was taken.
    package var isOfShutdown: Bool { if case .failed(.shuttingDown) = self { true } else { false } }
}
