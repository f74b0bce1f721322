import GridCommandLine
import GridCommands
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication

/// Drives a session as the connection of a client does, at a node that is alone or at one of a ``PlanePair``.
final class SessionClient {
    /// More steps than any batch takes.
    private static let maximumStepCount = 1_024

    private let pair: PlanePair?
    private let replica: Replica
    // Nothing that the session calls comes back here, as in a connection.
    @safe @exclusivity(unchecked) private var session: CommandSession
    @safe @exclusivity(unchecked) private var now = LoneNode.now

    init(isForwarded: Bool) throws(CommandProblem) {
        pair = isForwarded ? try PlanePair() : nil
        if let pair { replica = pair.replica } else { replica = try LoneNode().replica }
        let facilities = ClientFacilities(replica: replica)
        var configuration: SessionConfiguration = SessionConfiguration()
        // Valgrind translates the interpreter during the first script, which can take longer than a script may.
        configuration.scriptTimeLimitInMilliseconds = .max
        facilities.hostScripts(configuration)
        session = CommandSession(
            connection: ClientConnection(
                id: 1, remoteAddress: "127.0.0.1:1", localAddress: "127.0.0.1:2", openedAt: LoneNode.now),
            configuration: configuration, facilities: facilities)
    }

    func owns(_ key: String) -> Bool {
        let bytes = Array(key.utf8)
        return replica.owns(KeySlot(of: bytes.span))
    }

    /// Lets so much time pass that reads are no longer bound to the primary by this client's writes.
    func forgetWrites() {
        now = now + .seconds(60)
        pair?.now = Moment(instant: .zero, wall: now)
    }

    /// Sends some requests, and waits for their replies.
    @inline(__always)
    func send(_ batch: [UInt8]) throws(CommandProblem) {
        if !session.receive(batch.span, at: now, using: replica) { try finish() }
        guard Self.isReply(session.output) else {
            throw CommandProblem(message: "a request got no reply, or an error")
        }
        session.forgetOutput()
    }

    private static func isReply(_ bytes: Span<UInt8>) -> Bool {
        !bytes.isEmpty && bytes[0] != UInt8(ascii: "-")
    }

    private func finish() throws(CommandProblem) {
        var pendingCount = 0
        for _ in 0..<Self.maximumStepCount {
            switch session.next(at: now, using: replica) {
            case .dispatch:
                guard let pair else { throw CommandProblem(message: "a request was not answered at once") }
                session.offerRequests { request, key, operand, ticket in
                    pair.begin(
                        request, key: key, operand: operand, named: OperationID(rawValue: UInt64(ticket)))
                    pendingCount += 1
                    return true
                }
            case .needsInput:
                guard pendingCount > 0 else { return }
                pair?.exchange { operation, answer in
                    pendingCount -= 1
                    _ = session.resume(with: answer, for: Int(operation.rawValue))
                }
            case .performAll, .clusterQuery, .resubscribe, .track, .monitor, .administer, .postpone,
                .block, .deliverOutput, .close, .abort:
                throw CommandProblem(message: "a request took the slow path")
            }
        }
        throw CommandProblem(message: "a request was not answered")
    }
}
