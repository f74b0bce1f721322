import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication

/// Pipelined scripts of one key each, all different, that share their round trips: one for the reads and one for the changes.
///
/// They run in the order in which they came. One that turns to keys which it has not declared goes on alone, after those before it
/// have ended and before those behind it run.
struct ScriptGroup: Sendable {
    private struct Member: Sendable {
        let key: [UInt8]
        /// For the slow log.
        let request: RESPRequest
        let place: CommandPlace
        let start: Instant?
        /// What it needs next.
        var next: (request: CacheRequest, continuation: CommandContinuation)?
        var reply: RESPWriter
        var scriptNanoseconds = 0
        /// Whether it has acted on what it read of its key.
        var hasRun = false

        /// What it needs instead, if that is more than one plain request: the session then takes it over.
        var alone: CommandOutcome?

        var hasEnded: Bool { next == nil && alone == nil }
    }

    private static var maximumCount: Int { 16 }

    private var members: [Member] = []
    /// The members whose requests are under way.
    private var asking: [Int] = []

    var isEmpty: Bool { members.isEmpty }

    /// Takes the request that the parser holds and the scripts behind it; returns how many, none unless its key is decided elsewhere.
    mutating func gather(
        from parser: inout RESPParser, of client: inout ClientState, by replica: Replica,
        countingIn tally: CommandTally
    ) -> Int {
        guard !parser.isDrained, !replica.slots.isAlone, add(parser, &client, replica, tally) else {
            return 0
        }
        // An error comes up again.
        while members.count < Self.maximumCount, (try? parser.nextRequest()) == true {
            guard add(parser, &client, replica, tally) else {
                parser.holdRequest()
                break
            }
        }
        return members.count
    }

    private mutating func add(
        _ parser: borrowing RESPParser, _ client: inout ClientState, _ replica: Replica, _ tally: CommandTally
    ) -> Bool {
        let (request, table) = (parser.request, tally.table)
        guard client.mayRunAhead(parser, at: replica), request.count > 3,
            let (specification, place) = table.script(of: request), request.integer(at: 2) == 1,
            client.mayBeServedHere(parser, as: specification, in: table)
        else { return false }
        let key = client.keySpace.name(of: request.bytes(at: 3))
        // An error of the handler comes up again, and is written then.
        guard Replica.isValid(keyByteCount: key.count), !members.contains(where: { $0.key == key }),
            !isEmpty || !replica.ownership.isPrimary(of: KeySlot(of: key.span)),
            case .rehearse(let rehearsal) = try? specification.handler?(request, &client),
            case .proceed(let reads, let continuation) = try? rehearsal.readCopies(&client)
        else { return false }
        members.append(
            Member(
                key: key, request: request.copy, place: place,
                start: tally.startOfPlainCall(of: place, at: client.now),
                next: (reads[0], continuation), reply: RESPWriter(version: client.reply.version)))
        return true
    }

    /// Writes the replies that are due, and returns what the other members need next; nothing when all have ended.
    ///
    /// A member that goes on alone becomes the `followUp` once it is the first.
    mutating func advance(
        _ client: inout ClientState, countingIn tally: CommandTally, at now: WallTime,
        leaving followUp: inout CommandOutcome?
    ) -> [CacheRequest] {
        let endedCount = members.firstIndex { !$0.hasEnded } ?? members.count
        for index in 0..<endedCount {
            client.reply.append(members[index].reply)
            client.latestCommand = members[index].place
            tally.countPlainCalls(1, of: members[index].place, since: members[index].start)
            if client.reply.hasErrors { tally.countErrors(of: &client, isRejected: false) }
            if now > client.now { client.noteDuration(of: members[index].request, at: now) }
        }
        if endedCount == members.count { members = [] } else { members.removeFirst(endedCount) }
        if let outcome = members.first?.alone {
            let member = members.removeFirst()
            // It has its reply if only its messages are left.
            client.reply.append(member.reply)
            (followUp, client.latestCommand, client.scriptNanoseconds) = (
                outcome, member.place, member.scriptNanoseconds
            )
            tally.countPlainCalls(1, of: member.place, since: member.start)
            return []
        }
        let end = members.firstIndex { $0.alone != nil } ?? members.count
        asking = (0..<end).filter { members[$0].next != nil }
        return asking.compactMap { members[$0].next?.request }
    }

    /// Goes on with the answers to what ``advance(_:countingIn:at:leaving:)`` has returned.
    mutating func receive(_ answers: [CacheAnswer], _ client: inout ClientState) {
        precondition(answers.count == asking.count, "\(asking.count) requests have \(answers.count) answers")
        var mayRun = true
        for (index, answer) in zip(asking, answers) {
            // What was read for a script behind one that needs other keys is read again.
            guard let (request, continuation) = members[index].next, mayRun || request.isUpdate else {
                continue
            }
            swap(&client.reply, &members[index].reply)
            client.scriptNanoseconds = members[index].scriptNanoseconds
            members[index].next = nil
            do throws(CommandError) {
                if let error = CommandError(failuresOf: [answer], isUpdate: request.isUpdate) { throw error }
                try follow(continuation([answer], &client), at: index)
            } catch {
                client.write(error)
            }
            members[index].scriptNanoseconds = client.scriptNanoseconds
            swap(&client.reply, &members[index].reply)
            if members[index].alone != nil { mayRun = false } else { members[index].hasRun = true }
        }
    }

    private mutating func follow(_ outcome: CommandOutcome, at index: Int) throws(CommandError) {
        var keys: [[UInt8]] = []
        switch outcome {
        case .replied: return
        case .proceed(let requests, let continuation):
            keys = requests.flatMap(\.keys)
            if requests.count == 1, keys.allSatisfy({ [key = members[index].key] in $0 == key }) {
                return members[index].next = (requests[0], continuation)
            }
        case .attempt(let requests, _): keys = requests.flatMap(\.keys)
        case .perform, .performAll, .rehearse, .block, .survey, .administer, .monitor, .resubscribe, .close:
            break
        }
        // Only after a conflict can a script take another course when those behind it have run.
        if keys.contains(where: { $0 != members[index].key }),
            members[(index + 1)...].contains(where: \.hasRun)
        {
            throw CommandError("BUSY others changed the key meanwhile; nothing was done, try again later")
        }
        members[index].alone = outcome
    }
}
