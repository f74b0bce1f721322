import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import Testing

@testable import GridNode

@Suite("Data planes: messages to channels")
struct PublishingTests {
    private let cluster = PlaneCluster(4)
    private let subscribers: Subscribers
    private let padding = String(repeating: " ", count: 400_000)

    init() { subscribers = Subscribers(in: cluster) }

    private var received: [[String]] { (0..<4).map(subscribers.contents) }

    private func only(_ member: Int) -> Recipients {
        .listed([Recipients.Peer(identity(member).node, reportNumber: 7)], localReportNumber: nil)
    }

    private func sendReport(from sender: Int, to member: Int) -> ClusterQueryResults? {
        let report = ClientReport(sender: identity(sender).node, number: 1, status: ClientReport.Status())
        let query = cluster.wire.run(sender) {
            $0.begin(.member(identity(member).node, .clientReport(report)), at: $1, into: &$2)
        }
        cluster.wait { cluster.completedQueries[sender]?[query] != nil }
        return try? cluster.completedQueries[sender]?[query]?.get()
    }

    @Test("Every member gets a message once")
    func everybody() {
        cluster.publish("a", at: 1)
        cluster.wire.advance(by: .seconds(1))

        #expect(received == [["a"], ["a"], ["a"], ["a"]])
        #expect(cluster.leftovers == [0, 0, 0, 0])
        #expect(cluster.replicas[1].publications.hasSent(through: 1))
    }

    @Test("A message for one member goes to no other, and names the report that it was counted by")
    func oneMember() {
        cluster.publish("a", at: 1, for: only(3))
        cluster.wire.advance(by: .seconds(1))

        #expect(received == [[], [], [], ["a"]])
        #expect(subscribers.messages[3]?.first?.reportNumber == 7)
    }

    @Test(
        "The others do not wait for a member that is down; it gets the message if it returns soon, or else the drop is counted",
        arguments: [(2, ["a", "b"], 0), (10, ["b"], 1)])
    func absentMember(seconds: Int, expected: [String], droppedCount: Int) {
        cluster.wire.stations[2].isDown = true
        cluster.publish("a", at: 0)
        cluster.wire.advance(by: .milliseconds(10))
        #expect(received == [["a"], ["a"], [], ["a"]])

        cluster.wire.advance(by: .seconds(seconds))
        cluster.wire.stations[2].isDown = false
        cluster.publish("b", at: 0)
        cluster.wire.advance(by: .seconds(4))

        #expect(received[2] == expected)
        #expect(cluster.replicas[0].publications.droppedCount == UInt64(droppedCount))
    }

    @Test(
        "Messages keep their order and arrive once while a link loses one direction, and when it is repaired",
        arguments: [(0, 2), (2, 0)])
    func brokenLink(sender: Int, receiver: Int) {
        for number in 0..<100 {
            cluster.wire.stations[receiver].unheard = (10..<70).contains(number) ? [sender] : []
            cluster.publish("\(number)", at: 0)
            cluster.wire.advance(by: .milliseconds(100))
            if number == 69 { #expect(received[2].count > 60) }
        }
        cluster.wire.advance(by: .seconds(1))

        #expect(received[2] == (0..<100).map { "\($0)" })
        #expect(cluster.replicas[0].publications.droppedCount == 0)
    }

    @Test("A message follows the write that takes the same detour")
    func afterDetour() {
        let key = cluster.key(ownedBy: [0, 1])
        (cluster.wire.stations[0].unreachable, cluster.wire.stations[1].unreachable) = ([1], [0])
        _ = cluster.write("old", key, at: 0)
        cluster.wait { cluster.held(key, at: 1) == "old" }
        cluster.wire.stations[1].isDeaf = true
        _ = cluster.write("new", key, at: 0)

        cluster.publish("a", at: 0)
        cluster.wire.advance(by: .milliseconds(20))
        #expect(received == [[], [], [], []])
        cluster.wire.undeafen(1)
        cluster.wait { !received[1].isEmpty }

        #expect(cluster.held(key, at: 1) == "new")
        #expect(received[1] == ["a"])
    }

    @Test("A report takes the detour too, and its answer names the last message that was counted")
    func report() {
        cluster.replicas[1].clients.observeReports { _ in 41 }
        cluster.wire.stations[1].unheard = [0]

        let results = sendReport(from: 0, to: 1)

        #expect(results?.answer == .adopted)
        #expect(
            results?.counted == MessagePosition(stream: cluster.replicas[1].publications.stream, number: 41))
        #expect(sendReport(from: 0, to: 2)?.answer == .serves(nil))
    }

    @Test("A report to a member that nobody reaches ends without an answer within a second")
    func silentReport() {
        cluster.wire.stations[1].isDeaf = true
        let start = cluster.wire.now

        #expect(sendReport(from: 0, to: 1) == ClusterQueryResults())
        #expect(cluster.wire.now < start + .seconds(1))
    }

    @Test("A slow member holds back only the sources that publish for it")
    func slowMember() {
        let queue = cluster.replicas[0].publications
        let isResumed = Locked(false)
        let backlog = MessageSender.Backlog(congested: [identity(2).node], firstNumber: 1)
        queue.note(released: [], backlog)

        queue.resume(whenUncongestedFor: only(2)) { isResumed.withLock { $0 = true } }
        #expect([only(1), only(2), .everybody].map(queue.isCongested) == [false, true, true])
        #expect(!isResumed.withLock { $0 })
        queue.note(released: [], MessageSender.Backlog())
        #expect(isResumed.withLock { $0 })
    }

    @Test("A source that cannot wait loses the messages beyond the limit, and each is counted")
    func unpacedSource() {
        cluster.wire.stations[1].isDeaf = true

        for number in 0..<50 { cluster.publish("\(number)" + padding, at: 0, for: only(3), isPaced: false) }
        cluster.wire.undeafen(1)
        cluster.wire.advance(by: .seconds(1))

        #expect(received[3].count == 42)
        #expect(cluster.replicas[0].publications.droppedCount == 8)
    }

    @Test("Messages for members without a subscriber share ten rounds a second, until one subscribes")
    func noSubscriber() {
        subscribers.setAbsent([0, 1, 2, 3])
        cluster.publish("first", at: 0)
        cluster.wire.advance(by: .seconds(1))
        let before = cluster.wire.stations[0].machine.statistics.sentMessageCount

        for _ in 0..<200 {
            cluster.publish("a", at: 0)
            cluster.wire.advance(by: .milliseconds(5))
        }
        let sentCount = cluster.wire.stations[0].machine.statistics.sentMessageCount - before
        subscribers.setAbsent([0, 1, 2])
        cluster.publish("b", at: 0)
        let first = cluster.wait { received[3].last == "b" }
        cluster.publish("c", at: 0)
        let second = cluster.wait { received[3].last == "c" }

        #expect(sentCount <= 11 * 6)
        #expect(first <= 100 && second <= 1)
    }

    @Test("A message needs one round, and a second one after a write that its receiver may have to pass on")
    func roundCount() {
        func requestCount() -> UInt64 {
            let before = cluster.wire.stations[3].machine.statistics.receivedMessageCount
            cluster.publish("a", at: 0, for: only(1))
            cluster.wire.advance(by: .seconds(1))
            return cluster.wire.stations[3].machine.statistics.receivedMessageCount - before
        }
        let key = cluster.key(ownedBy: [0, 1])
        #expect(requestCount() == 2)

        _ = cluster.write("v", key, at: 2)
        #expect(requestCount() == 1)
        _ = cluster.write("w", key, .local, at: 2)
        #expect(requestCount() == 2)
        #expect(requestCount() == 1)
    }
}
