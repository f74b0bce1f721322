import GridCollections
import GridDeterminism
import GridNode
import GridReplication
import Testing

@testable import GridCommands

/// Drives a session against a ``KeyspaceModel`` and gathers what it says.
final class SessionHarness {
    /// When every test begins.
    static let start = WallTime(milliseconds: 1_700_000_000_000)

    var session: CommandSession
    /// Where the session reads by itself what it finds there.
    var replica: Replica?
    var keyspace = KeyspaceModel()
    /// What answers in place of the model.
    var node: LoneNode?
    var now = SessionHarness.start
    /// Every request to the cache, in order.
    private(set) var requests: [CacheRequest] = []
    /// How often the session has waited for a group of requests, and how many bytes of keys and values went back and forth.
    var (roundCount, movedByteCount) = (0, 0)
    private(set) var clusterQueries: [ClusterQuery] = []
    private(set) var subscriptionChanges: [SubscriptionChange] = []
    private(set) var trackedKeys: [TrackedKey] = []
    private(set) var administrativeRequests: [AdministrativeRequest] = []
    private(set) var isMonitoring = false
    private(set) var isClosed = false
    private(set) var isAborted = false
    /// Answers these keys with a failure.
    var failures: [(key: String, failure: OperationFailure)] = []
    /// What others do just before a request is answered.
    var interference: ((CacheRequest) -> Void)?
    /// What happens just before an administrative request is answered.
    var administration: (() -> Void)?
    /// Answers every question about all keys.
    var clusterQueryFailure: OperationFailure?
    var administrativeAnswer: AdministrativeAnswer?
    /// Whether what is dispatched waits for ``answerDispatched(at:)``.
    var holdsAnswers = false
    /// Whether dispatched requests are taken with their followers, and wait in ``chains``.
    var takesChains = false
    private(set) var chains: [[(request: CacheRequest, ticket: Int)]] = []
    private(set) var dispatched: [(request: CacheRequest, ticket: Int)] = []
    /// What the command that is blocked waits for.
    private(set) var blocking: (keys: [[UInt8]], end: WallTime?)?

    init(
        configuration: SessionConfiguration = .untimed,
        facilities: ClientFacilities = ClientFacilities(), tally: CommandTally? = nil
    ) {
        session = CommandSession(
            connection: ClientConnection(
                id: 7, remoteAddress: "192.0.2.1:50000", localAddress: "192.0.2.2:6379",
                openedAt: SessionHarness.start),
            configuration: configuration, facilities: facilities, tally: tally)
    }

    /// Delivers `bytes` and returns everything that the session answers.
    @discardableResult
    func send(_ bytes: [UInt8]) -> [UInt8] {
        guard let replica else {
            session.receive(bytes.span)
            return run()
        }
        return session.receive(bytes.span, at: now, using: replica) ? session.takeOutput() : run()
    }

    /// Delivers an inline request or raw bytes and returns the answer as text.
    @discardableResult
    func sendRaw(_ text: String) -> String {
        String(decoding: send(Array(text.utf8)), as: UTF8.self)
    }

    /// Sends one command whose arguments stand between spaces; see ``request(_:)``.
    @discardableResult
    func command(_ line: String) -> String {
        String(decoding: send(SessionHarness.request(line)), as: UTF8.self)
    }

    /// The bytes of a command: `·` is a space within an argument, `¶` a line break.
    static func request(_ line: String) -> [UInt8] {
        let arguments = line.split(separator: " ", omittingEmptySubsequences: false).map { argument in
            argument.flatMap { $0 == "·" ? " " : $0 == "¶" ? "\r\n" : String($0) }
        }
        var bytes = Array("*\(arguments.count)\r\n".utf8)
        for argument in arguments {
            let content = Array(String(argument).utf8)
            bytes += Array("$\(content.count)\r\n".utf8) + content + Array("\r\n".utf8)
        }
        return bytes
    }

    /// Carries out one of the requests that are under way.
    func answerDispatched(at index: Int) {
        let (request, ticket) = dispatched.remove(at: index)
        _ = session.resume(with: answer(request), for: ticket)
    }

    /// Goes on after a time in which nothing has arrived; returns everything that the session answers.
    func wait(_ duration: Duration) -> String {
        now = now + duration
        return String(decoding: run(), as: UTF8.self)
    }

    /// Lets the command that is blocked look again; returns everything that the session answers.
    func wake(after duration: Duration = .zero, by interruption: Interruption? = nil) -> String {
        (now, blocking) = (now + duration, nil)
        session.resume(at: now, after: interruption)
        return String(decoding: run(), as: UTF8.self)
    }

    /// Executes the first `count` requests of a chain, and defers the others; returns everything that the session answers.
    func answerChain(at index: Int, count: Int = .max) -> String {
        var count = count
        for (request, ticket) in chains.remove(at: index) {
            let answer = count > 0 ? answer(request) : .deferred
            count = answer == .decided(nil) || answer.hasSparedLock ? 0 : count - 1
            _ = session.resume(with: answer, for: ticket)
        }
        return wait(.zero)
    }

    private func run() -> [UInt8] {
        var output: [UInt8] = []
        while true {
            switch session.next(at: now, using: replica) {
            case .performAll(let batch):
                requests += batch
                let answers: [CacheAnswer] = batch.map { answer($0) }
                roundCount += 1
                movedByteCount += zip(batch, answers).reduce(0) { $0 + $1.0.byteCount + $1.1.valueByteCount }
                session.client.facilities.keyEvents.note(batch, answers, as: session.events)
                session.resume(with: answers)
            case .dispatch where takesChains:
                session.offerRequests { request, key, operand, ticket in
                    let copy = CacheRequest(
                        request.action, key: [UInt8](copying: key), operand: [UInt8](copying: operand))
                    if !request.isFollower { chains.append([]) }
                    chains[chains.count - 1].append((copy, ticket))
                    return true
                }
            case .dispatch:
                for (request, _, ticket) in CacheRequest.copies({ session.offerRequests(to: $0) }) {
                    requests.append(request)
                    dispatched.append((request, ticket))
                    if !holdsAnswers { answerDispatched(at: 0) }
                }
            case .clusterQuery(let clusterQuery):
                clusterQueries.append(clusterQuery)
                session.resume(
                    with: clusterQueryFailure.map { .failure($0) } ?? node?.findings(clusterQuery, at: now)
                        ?? .success(keyspace.findings(clusterQuery, at: now)))
            case .resubscribe(let changes):
                subscriptionChanges += changes
                session.endUnsubscribing()
            case .track(let keys):
                trackedKeys += keys
            case .monitor:
                isMonitoring = true
            case .administer(let request):
                administrativeRequests.append(request)
                session.resume(with: answer(request))
            case .deliverOutput:
                output += session.takeOutput()
            case .block(let awaited, let end):
                blocking = (awaited.keys, end)
                return output + session.takeOutput()
            case .postpone, .needsInput:
                return output + session.takeOutput()
            case .abort:
                isAborted = true
                return []
            case .close:
                isClosed = true
                return output + session.takeOutput()
            }
        }
    }

    private func answer(_ request: CacheRequest) -> CacheAnswer {
        interference?(request)
        if let failure = failures.first(where: { Array($0.key.utf8) == request.key })?.failure {
            return .failed(failure)
        }
        return node?.answer(request, at: now) ?? keyspace.answer(request, at: now)
    }

    private func answer(_ request: AdministrativeRequest) -> AdministrativeAnswer {
        administration?()
        if let administrativeAnswer { return administrativeAnswer }
        switch request {
        case .saveSnapshot: return .begunSaving
        case .publishCommitted, .awaitMessages: return .silent
        case .publish, .countPatterns, .tellLatestSave, .tellFrequency: return .count(0)
        case .listChannels: return .names([])
        case .countListeners(let topics): return .counts(topics.map { .init(name: $0.name, count: 0) })
        case .describeCluster, .findMaster, .spreadClients: return .failed(.notReady)
        case .removeAllEntries:
            keyspace.removeAll()
            return .done
        case .flushItems(_, let delay): return delay == .zero ? .sharesEntries : .done
        case .changeSettings, .resetStatistics, .resumeClients, .changeTracking:
            return .done
        case .listStatistics: return .settings([.init(name: "curr_items", value: "3")])
        case .listClients: return .text("")
        case .endClients, .unblockClient: return .count(0)
        case .describe(let sections, _):
            return .text("# \(sections.joined(separator: "+"))\r\n")
        case .listSettings(let patterns):
            let settings = [("maxmemory", "0"), ("save", "")].filter { setting in
                patterns.contains { $0.matches(setting.0) }
            }
            return .settings(settings.map { AdministrativeAnswer.Setting(name: $0.0, value: $0.1) })
        }
    }
}

/// A command and what must be answered to it.
struct Exchange: Sendable {
    let command: String
    let reply: String
    /// The reply in version 3 of the protocol.
    let replyOfVersion3: String

    init(_ command: String, _ reply: String, _ replyOfVersion3: String? = nil) {
        self.command = command
        self.reply = reply
        self.replyOfVersion3 = replyOfVersion3 ?? reply
    }
}

/// Commands of one connection in order, and what must be answered.
struct RecordedConversation: Sendable, CustomTestStringConvertible {
    let name: String
    let exchanges: [Exchange]

    init(_ name: String, _ exchanges: [Exchange]) {
        self.name = name
        self.exchanges = exchanges
    }

    var testDescription: String { name }
}

extension SessionConfiguration {
    /// Without a time limit for scripts, so that their results do not depend on the speed of the build or the machine.
    static var untimed: SessionConfiguration {
        var configuration = SessionConfiguration()
        configuration.scriptTimeLimitInMilliseconds = .max
        return configuration
    }
}
