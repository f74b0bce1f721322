import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridStore

/// Adds the memcached commands that need only one round of requests to a ``Pipeline``: plain reads, stores and deletes.
///
/// The others read an item and then write it, and so run alone; see ``ItemEdit``.
struct MemcachedRun {
    /// What a command needs to write its reply after later commands have begun.
    final class Reply: Sendable {
        private let continuation: CommandContinuation
        private let isUpdate: Bool
        private let isSilent: Bool
        private let frame: BinaryFrame?

        fileprivate init(
            _ continuation: @escaping CommandContinuation, isUpdate: Bool, of client: borrowing ClientState
        ) {
            (self.continuation, self.isUpdate) = (continuation, isUpdate)
            (isSilent, frame) = (client.isSilent, client.binaryFrame)
        }

        func write(_ answers: [CacheAnswer], to client: inout ClientState) {
            (client.isSilent, client.binaryFrame) = (isSilent, frame)
            guard case .replied = client.goOn(continuation, after: answers, isUpdate: isUpdate) ?? .replied
            else {
                preconditionFailure("a pipelined command needs more than one round of requests")
            }
            (client.isSilent, client.binaryFrame) = (false, nil)
        }
    }

    let replica: Replica
    let tally: CommandTally
    let now: WallTime

    /// Takes the request that the parser holds; returns `false`, having done nothing, if it must run alone.
    @inline(never)
    func takeRequest(
        of parser: borrowing RESPParser, for client: inout ClientState, into pipeline: inout Pipeline,
        waking woken: inout [Outbox]
    ) -> Bool {
        let request = parser.request
        guard !pipeline.isEmpty || !parser.isDrained && !replica.slots.isAlone,
            pipeline.hasRoom(forStepCount: 1),
            client.facilities.supervision.isIdle, replica.servesUsers, request.refusal == nil,
            parser.binary.frame?.defect == nil, !client.isRestricted || client.user != nil,
            Self.mayTake(request)
        else { return false }
        (client.now, client.isSilent, client.binaryFrame) = (now, false, parser.binary.frame)
        defer { (client.isSilent, client.binaryFrame) = (false, nil) }
        // The handlers change nothing. The general path meets the same error again, and writes it.
        guard let handler = try? memcachedHandler(of: request, for: &client),
            case .proceed(let requests, _, let continuation)? = try? handler(request, &client),
            pipeline.hasRoom(forStepCount: requests.count), requests.allSatisfy(Self.isFinal)
        else { return false }
        let (buffer, range) = parser.spelling
        let (spelling, place) = (buffer.span.extracting(range), client.latestCommand)
        let start = tally.startOfPlainCall(of: place, at: now)
        pipeline.beginCommand(spelling: spelling)
        for request in requests {
            guard let (action, operand) = request.action(reading: .whole) else { continue }
            let key = request.key
            pipeline.add(
                KeyRequest(action, replica.fingerprint(of: key.span)), key: key.span, operand: operand.span,
                spelling: spelling, by: Executor(replica), at: now, waking: &woken)
        }
        let reply = Reply(continuation, isUpdate: requests[0].isUpdate, of: client)
        pipeline.endCommand(replying: .memcached(reply), of: place, since: start, spelling: spelling, at: now)
        return true
    }

    /// Whether the command ends with its first answer, unless it begins with the read of an ``ItemEdit``.
    private static func mayTake(_ request: borrowing RESPRequest) -> Bool {
        request.count > 1 && !request.isHTTP(isMemcached: true)
            && (request.isKeyword("SET", at: 0) || request.isKeyword("GET", at: 0)
                || request.isKeyword("GETS", at: 0)
                || request.isKeyword("DELETE", at: 0) || request.isKeyword("ADD", at: 0)
                || request.isKeyword("REPLACE", at: 0) || request.isKeyword("MS", at: 0))
    }

    private static func isFinal(_ request: CacheRequest) -> Bool {
        guard Replica.isValid(keyByteCount: request.key.count) else { return false }
        return switch request {
        case .read: true
        case .update(let update, _): update.labelling == .none
        case .orderedRead, .boundedRead, .transaction: false
        }
    }
}
