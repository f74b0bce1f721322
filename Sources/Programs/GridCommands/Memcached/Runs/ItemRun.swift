import GridDeterminism
import GridNode
import GridReplication
import GridStore
import GridVersioning

/// Consecutive memcached commands for one key, which share one read and one conditional write.
///
/// An ``ItemEdit`` takes two round trips, and a chain cannot hold it. So the run reads the item, has the commands' own handlers work on
/// an ``ItemCopy``, writes the result if the item is unchanged, and only then replies.
///
///     look ──► rehearse ──► write ──► reply, and rehearse the rest
///       ▲                     │ conflict
///       └── half as many ─────┘
///
/// Whatever the copy cannot answer runs alone, as does a command that has met a conflict by itself.
struct ItemRun: Sendable {
    /// A command with its own copy of its request.
    struct Member: Sendable {
        fileprivate let command: ItemCommand
        fileprivate let request: RESPRequest

        /// Calls the handler, and writes its error.
        func begin(_ client: inout ClientState) -> CommandOutcome {
            command.select(for: &client)
            do throws(CommandError) {
                return try command.handler(request, &client)
            } catch {
                client.write(error)
                return .replied
            }
        }
    }

    private indirect enum State: Sendable {
        case unread
        case looking(CacheRequest)
        case holding(ItemCopy)
        case writing(ItemRehearsal, ItemRehearsal.Write)
        /// The session is carrying out the first command.
        case alone
    }

    private static var maximumCommandCount: Int { 256 }
    private static var maximumRequestByteCount: Int { 1 << 20 }

    private let replica: Replica
    private var members: ArraySlice<Member>
    private let requestByteCount: Int
    private var state = State.unread
    /// The answer to the look or the write, until the run goes on.
    private var answers: [CacheAnswer] = []
    /// How many commands the next write may cover; a conflict halves it, so that a long run does not starve.
    private var shareCount = Self.maximumCommandCount
    /// Whether all remaining commands run alone, because a look would be in vain.
    private var isDissolved = false
    /// When the commands began that are in progress.
    private var start: Instant

    /// About how much memory it holds.
    var byteCount: Int {
        switch state {
        case .unread, .looking, .alone: requestByteCount
        case .holding(let copy): requestByteCount + copy.byteCount
        case .writing(let rehearsal, _):
            requestByteCount + rehearsal.copy.byteCount + rehearsal.replyByteCount
        }
    }

    /// Makes the client's run of the parser's request and the next ones for its key; returns `false`, having done nothing, if there is none.
    @inline(__always)
    static func take(
        from parser: inout RESPParser, for client: inout ClientState, at replica: Replica,
        _ tally: CommandTally
    ) -> Bool {
        guard client.configuration.dialect == .memcached, !parser.isDrained, !replica.slots.isAlone else {
            return false
        }
        let run = ItemRun(from: &parser, for: &client, at: replica, tally)
        client.itemRun = run
        return run != nil
    }

    private init?(
        from parser: inout RESPParser, for client: inout ClientState, at replica: Replica,
        _ tally: CommandTally
    ) {
        var (members, key, byteCount) = ([Member](), [UInt8]?.none, 0)
        repeat {
            guard byteCount + parser.request.byteCount <= Self.maximumRequestByteCount,
                let command = ItemCommand(in: parser, of: &client, at: replica),
                key == nil || key == parser.request.bytes(at: command.keyIndex)
            else {
                guard key != nil else { return nil }
                parser.holdRequest()
                break
            }
            key = key ?? parser.request.bytes(at: command.keyIndex)
            byteCount += parser.request.byteCount
            members.append(Member(command: command, request: parser.request.copy))
            // The parser throws the same error again after the run.
        } while members.count < Self.maximumCommandCount && (try? parser.nextRequest()) == true
        (self.replica, self.members) = (replica, members[...])
        (requestByteCount, start) = (byteCount, tally.clock())
    }

    /// Takes the next step of the client's run, once the previous one is carried out; adds the commands that end to `commandCount`.
    static func advance(
        _ client: inout ClientState, countingIn tally: CommandTally, _ commandCount: inout UInt64,
        at now: WallTime
    ) -> CommandOutcome? {
        guard var run = client.itemRun.take() else { return nil }
        let count = run.members.count
        let outcome = run.advance(&client, tally, at: now)
        commandCount += UInt64(count - run.members.count)
        if !run.members.isEmpty { client.itemRun = run }
        return outcome
    }

    private mutating func advance(_ client: inout ClientState, _ tally: CommandTally, at now: WallTime)
        -> CommandOutcome?
    {
        let answer = answers.popLast() ?? .failed(.notReady)
        switch exchange(&state, with: .unread) {
        case .unread:
            return begin(&client, tally, at: now)
        case .looking(let look):
            let count = members.count
            let outcome = ItemCopy(from: answer, to: look, at: replica).flatMap {
                rehearse(on: $0, &client, tally, at: now)
            }
            if outcome == nil, members.count == count { isDissolved = true }
            return outcome
        case .holding(let copy):
            return rehearse(on: copy, &client, tally, at: now)
        case .writing(let rehearsal, let write):
            guard case .updated(let result) = answer, let version = result.version else {
                abandon(rehearsal, after: answer, &client, tally, at: now)
                return nil
            }
            reply(from: rehearsal, &client, tally, at: now)
            return resume(write, as: version, of: rehearsal, &client, tally, at: now)
        case .alone:
            endCommand(&client, tally, at: now)
            shareCount = max(shareCount, 2)
            return nil
        }
    }

    /// Returns the look for the first command and those behind it, or else the command's own first step.
    private mutating func begin(_ client: inout ClientState, _ tally: CommandTally, at now: WallTime)
        -> CommandOutcome
    {
        (client.now, start) = (now, tally.clock())
        let outcome = members[members.startIndex].begin(&client)
        guard !isDissolved, min(members.count, shareCount) > 1,
            case .proceed(let requests, _, _) = outcome.proceeding, requests.count == 1,
            Replica.isValid(keyByteCount: requests[0].key.count)
        else {
            state = .alone
            return outcome
        }
        // A plain read stays one, so that it does not come to depend on the primary.
        let look =
            if case .read = requests[0] { requests[0] } else {
                ItemEdit.look(at: requests[0].key, seesLeases: true, client)
            }
        state = .looking(look)
        return Self.asking(look)
    }

    private mutating func rehearse(
        on copy: ItemCopy, _ client: inout ClientState, _ tally: CommandTally, at now: WallTime
    ) -> CommandOutcome? {
        client.now = now
        let rehearsal = ItemRehearsal(of: members.prefix(shareCount), on: copy, for: &client)
        if let write = rehearsal.lastWrite {
            state = .writing(rehearsal, write)
            return Self.asking(client.change(rehearsal.copy.update))
        }
        reply(from: rehearsal, &client, tally, at: now)
        if !rehearsal.replies.isEmpty { state = .holding(copy) }
        return nil
    }

    private static func asking(_ request: CacheRequest) -> CommandOutcome {
        .attempt([request]) { answers, client in
            client.itemRun?.answers = answers
            return .replied
        }
    }

    private mutating func reply(
        from rehearsal: ItemRehearsal, _ client: inout ClientState, _ tally: CommandTally, at now: WallTime
    ) {
        for reply in rehearsal.replies {
            client.reply.append(reply)
            endCommand(&client, tally, at: now)
        }
    }

    /// Goes on with the command that has written last, now that the primary has made the write.
    private mutating func resume(
        _ write: ItemRehearsal.Write, as version: Version, of rehearsal: ItemRehearsal,
        _ client: inout ClientState,
        _ tally: CommandTally, at now: WallTime
    ) -> CommandOutcome? {
        var (copy, result) = (rehearsal.copy, write.result)
        copy.noteUpdate(as: version)
        if result.isApplied { result.version = version }
        shareCount = min(2 * shareCount, Self.maximumCommandCount)
        members[members.startIndex].command.select(for: &client)
        client.isSilent = write.isSilent
        client.reply.append(write.reply)
        let rest = client.goOn(write.continuation, after: [.updated(result)], isUpdate: true) ?? .replied
        guard case .replied = rest else {
            state = .alone
            return rest
        }
        endCommand(&client, tally, at: now)
        // These keep the time of the rehearsal; at a later one, each `touch` would have a new expiry to write.
        let trailing = ItemRehearsal(of: members.prefix(rehearsal.trailingCount), on: copy, for: &client)
        if trailing.lastWrite == nil { reply(from: trailing, &client, tally, at: now) }
        state = .holding(copy)
        return nil
    }

    /// Prepares another attempt if the write has had no effect; if it may have had one, all its commands fail.
    private mutating func abandon(
        _ rehearsal: ItemRehearsal, after answer: CacheAnswer, _ client: inout ClientState,
        _ tally: CommandTally, at now: WallTime
    ) {
        let count = rehearsal.replies.count + 1
        guard case .failed(let failure) = answer else { return shareCount = max(count / 2, 1) }
        guard failure.leavesWriteInDoubt else { return isDissolved = true }
        for member in members.prefix(count) {
            // The handler tells whether the client wants a reply, and repeats an error in the request.
            if case .proceed = member.begin(&client).proceeding {
                client.write(CommandError(failure, isUpdate: member.command.isWrite))
            }
            endCommand(&client, tally, at: now)
        }
    }

    /// Counts and removes the first command, which has its reply.
    private mutating func endCommand(_ client: inout ClientState, _ tally: CommandTally, at now: WallTime) {
        let member = members.removeFirst()
        member.command.select(for: &client)
        var call = CallTimer()
        (call.beganAt, call.hasWaited) = (start, true)
        call.end(member.request, of: client, countingIn: tally, at: now)
        tally.countErrors(of: &client, isRejected: false)
    }
}
