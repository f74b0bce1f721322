import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import Testing

@testable import GridCommands

/// Drives the session of a memcached client against the store of a node that is alone; unlike the model, that knows labels.
final class ItemHarness {
    let replica: Replica
    var now = SessionHarness.start
    /// What others do just before a request is answered.
    var interference: ((CacheRequest) -> Void)?
    private(set) var updateCount = 0
    private(set) var isClosed = false
    private var session: CommandSession

    /// Items have at most 1,024 bytes.
    init(users: String? = nil, sharing other: ItemHarness? = nil)
        throws
    {
        replica = try other?.replica ?? makeLoneReplica()
        let lone = replica.ownership
        Ownership(
            table: lone.table, localIndex: 0, addresses: lone.addresses, outboxes: [nil]
        ).impose(on: replica)
        var configuration = SessionConfiguration()
        configuration.dialect = .memcached
        configuration.limits.maximumKeptBulkByteCount = 1_024
        session = CommandSession(
            connection: ClientConnection(
                id: 7, remoteAddress: "192.0.2.1:50000", localAddress: "192.0.2.2:11211", openedAt: now),
            configuration: configuration,
            facilities: ClientFacilities(users: try users.map { try UserDirectory($0) }, replica: replica))
    }

    var bufferedByteCount: Int { session.bufferedByteCount }

    /// Sends lines of the text protocol, and returns those of the replies, joined by `|`.
    @discardableResult
    func ask(_ lines: String...) -> String {
        let output = send(Array(lines.map { $0 + "\r\n" }.joined().utf8))
        return String(decoding: output, as: UTF8.self).split(separator: "\r\n").joined(separator: "|")
    }

    /// The CAS token in the reply to `mg key c flags`.
    func token(of key: String, _ flags: String = "") throws -> UInt64 {
        let words = ask("mg \(key) c \(flags)").split(separator: " ")
        return try #require(words.dropFirst().first.flatMap { UInt64($0.dropFirst()) })
    }

    func send(_ bytes: [UInt8]) -> [UInt8] {
        session.receive(bytes.span)
        var output: [UInt8] = []
        while true {
            let step = nextStep()
            if case .performAll(let requests) = step {
                session.resume(with: requests.map(answerAfterInterference))
            } else if case .administer(let request) = step {
                let statistics = AdministrativeAnswer.settings([.init(name: "version", value: "0.1.0")])
                session.resume(with: request == .listStatistics ? statistics : .done)
            } else {
                output += session.takeOutput()
                isClosed = step == .close
                if step != .deliverOutput { return output }
            }
        }
    }

    /// Carries out a request as any client of the node would have it done.
    @discardableResult
    func answer(_ request: CacheRequest) -> CacheAnswer {
        if case .transaction(let transaction, let concern) = request {
            guard case .update(let update) = transaction.steps[0] else {
                return .decided([answer(.orderedRead(key: request.key))])
            }
            return .decided([answer(.update(update, concern: concern))])
        }
        var woken: [Outbox] = []
        return Executor(replica).answer(request, at: now, waking: &woken)
            ?? .failed(.valueTooLarge(byteCount: request.byteCount, maximum: 1_024))
    }

    /// Inlined into the loop of `send`, the optimiser leaves this access to `session` open, and the next one traps.
    @inline(never)
    private func nextStep() -> SessionStep { session.next(at: now) }

    private func answerAfterInterference(_ request: CacheRequest) -> CacheAnswer {
        interference?(request)
        if request.isUpdate { updateCount += 1 }
        return answer(request)
    }
}
