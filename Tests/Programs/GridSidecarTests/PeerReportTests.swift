import GridCommands
import GridIdentity
import GridReplication
import Testing

@testable import GridSidecar

@Suite("Reports between members")
struct PeerReportTests {
    private let local = NodeID(name: "a", epoch: 1)
    private let peer = NodeID(name: "b", epoch: 1)
    private let hub = ChannelHub()
    private let received = PeerReports()
    private let news = Topic(.channel, Array("news".utf8))
    private var queue = ReportQueue()

    init() { queue.setPeers([peer]) }

    private mutating func subscribe(_ topics: [Topic], of number: Int64, isListening: Bool = true) {
        hub.apply(topics.map { SubscriptionChange(topic: $0, isListening: isListening) }, of: number) {
            _, _ in
        }
        queue.noteChange(of: topics)
    }

    private mutating func take() -> ClientReport? {
        queue.takeDue(from: local, ClientReport.Status(), hub).first?.report
    }

    private mutating func deliver() {
        for _ in 0..<10 {
            guard let report = take() else { return }
            _ = received.receive(report)
            queue.end(with: peer, .taken)
        }
    }

    @Test("A change is confirmed only when the member has all reports about it")
    mutating func confirmation() {
        subscribe([news] + (0..<5_000).map { Topic(.channel, Array("\($0)".utf8)) }, of: 1)
        subscribe([news, Topic(.pattern, Array("n*".utf8))], of: 2)

        _ = take().map(received.receive)
        queue.end(with: peer, .taken)
        let confirmedEarly = queue.confirmedVersion == queue.version
        #expect(received.completeMembers.isEmpty)
        deliver()

        #expect(!confirmedEarly && queue.confirmedVersion == queue.version)
        #expect(received.countReceivers(of: news).count == 3)
        #expect(received.names(.channel).count == 5_001)
        #expect(received.completeMembers == [local])
    }

    @Test("A silent member holds nobody up, and a report that comes late does not undo the next one")
    mutating func silence() throws {
        deliver()
        subscribe([news], of: 1)
        let taken = take()
        let late = try #require(taken)
        queue.end(with: peer, .silent)
        subscribe([news], of: 1, isListening: false)
        #expect(queue.confirmedVersion == queue.version)

        queue.retry()
        deliver()
        _ = received.receive(late)

        #expect(received.countReceivers(of: news).count == 0)
    }

    @Test("A member that has forgotten this node gets everything again when it asks")
    mutating func forgetting() {
        subscribe([news], of: 1)
        deliver()
        received.keep([])
        #expect(received.countReceivers(of: news).count == 0)

        queue.startOver(with: peer)
        deliver()

        #expect(received.countReceivers(of: news).count == 1)
    }
}

@Suite("The master that the Sentinel port names")
struct MasterChoiceTests {
    private let candidates = ["10.0.1.4", "10.0.1.5", "10.0.2.4", "10.0.2.5"].compactMap { host in
        NodeAddress(host: host, port: 6379).map {
            MasterChoice.Candidate(
                node: NodeID(name: host, epoch: 1), address: $0, peerHost: host, zone: String(host.prefix(6)))
        }
    }

    private func masters(for hosts: [String], among candidates: [MasterChoice.Candidate]) -> [String?] {
        hosts.map { MasterChoice(candidates: candidates).master(for: $0)?.peerHost }
    }

    @Test("It is on the client's host, or else in its subnet's zone, and clients are spread")
    func nearness() {
        #expect(
            masters(for: ["10.0.2.4", "[::ffff:10.0.1.5]"], among: candidates) == ["10.0.2.4", "10.0.1.5"])
        #expect(
            Set(masters(for: (10..<50).map { "10.0.2.\($0)" }, among: candidates)) == [
                "10.0.2.4", "10.0.2.5",
            ])
        #expect(Set(masters(for: (10..<90).map { "192.0.2.\($0)" }, among: candidates)).count == 4)
    }

    @Test("Only the clients of a node that goes get another one")
    func stability() {
        let hosts = (10..<90).map { "192.0.2.\($0)" }

        let (before, after) = (
            masters(for: hosts, among: candidates),
            masters(for: hosts, among: candidates.dropFirst().reversed())
        )

        #expect(zip(before, after).allSatisfy { ($0 == $1) == ($0 != "10.0.1.4") })
    }
}
