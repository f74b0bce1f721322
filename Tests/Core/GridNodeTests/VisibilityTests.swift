import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: a read after a notice")
struct VisibilityTests {
    /// Four members with a batch window of a minute, in which the second write of a key waits.
    private func lazyCluster(nearCacheCapacity: Int = 0, limits: Outbox.Limits = Outbox.Limits())
        -> (PlaneCluster, key: [UInt8])
    {
        let cluster = PlaneCluster(4, limits: limits, nearCacheCapacity: nearCacheCapacity) {
            $0.batchWindow = .seconds(60)
        }
        let key = cluster.key(ownedBy: [0, 1])
        _ = cluster.write("old", key, at: 0)
        return (cluster, key)
    }

    @Test(
        "A message follows a write that any member has made, without waiting for the batch window",
        arguments: 0..<4)
    func message(publisher: Int) {
        let (cluster, key) = lazyCluster()
        let subscribers = Subscribers(in: cluster)
        _ = cluster.write("new", key, at: 0)
        #expect(cluster.read(key, at: 1) == "old")

        cluster.publish("a", at: publisher)

        #expect(cluster.wait { !subscribers.messages.isEmpty } <= 3)
        #expect((0..<4).map { cluster.read(key, at: $0) } == ["new", "new", "new", "new"])
        #expect((0..<4).map(subscribers.contents) == [["a"], ["a"], ["a"], ["a"]])
        #expect(cluster.leftovers == [0, 0, 0, 0])
    }

    @Test(
        "A message follows the invalidation of a near copy, also of a write that its entry node carries",
        arguments: [0, 3])
    func nearCopy(writer: Int) {
        let (cluster, key) = lazyCluster(nearCacheCapacity: 100)
        let subscribers = Subscribers(in: cluster)
        _ = cluster.write("other", cluster.key(ownedBy: [0, 2]), at: 0)
        cluster.wire.advance(by: .seconds(61))
        for _ in 0..<3 { _ = cluster.read(key, at: 2) }
        _ = cluster.write("again", cluster.key(ownedBy: [0, 2]), at: 0)
        _ = cluster.write("new", key, .local, at: writer)
        #expect(cluster.read(key, at: 2) == "old")

        cluster.publish("a", at: 1)
        cluster.wait { !subscribers.messages.isEmpty }

        #expect(cluster.read(key, at: 2) == "new")
    }

    @Test("A message follows the changes that have overflowed an outbox")
    func overflow() {
        var limits = Outbox.Limits()
        limits.keyCount = 2
        let (cluster, _) = lazyCluster(limits: limits)
        let subscribers = Subscribers(in: cluster)
        let keys = (0..<6).map { cluster.key(ownedBy: [0, 1], "many-\($0)") }
        for key in keys { _ = cluster.write("new", key, at: 0) }

        cluster.publish("a", at: 2)
        cluster.wait { !subscribers.messages.isEmpty }

        #expect(keys.map { cluster.held($0, at: 1) } == Array(repeating: "new", count: 6))
    }

    @Test("A read after an invalidation is not hedged to an owner that lacks the change")
    func invalidation() throws {
        let (cluster, key) = lazyCluster()
        _ = cluster.write("new", key, at: 0)
        let metadata = cluster.replicas[0].store.metadata(forKey: key.span, in: KeySlot(of: key.span))
        let held = try #require(metadata)
        #expect(cluster.read(key, at: 2) == "new")
        cluster.wire.stations[0].isDeaf = true

        AnnouncedChanges(at: cluster.replicas[2]).note(held.version, ofKey: key.span)
        let read = cluster.begin(.read(key: key, level: .one), at: 2)
        cluster.wire.advance(by: .milliseconds(200))
        cluster.wire.undeafen(0)

        #expect(cluster.text(cluster.answer(to: read, at: 2)) == "new")
    }

    @Test("A watcher starts only when the writes before it are visible")
    func watcher() throws {
        let (cluster, key) = lazyCluster()
        _ = cluster.write("new", key, at: 0)
        var hub = ChangeHub()
        _ = hub.add(ChangeFilter(key, isPrefix: false, wantsValues: false), after: nil)
        let next = hub.nextQuestion(at: cluster.wire.moment(of: 1).wall)
        let question = try #require(next)

        let clusterQuery = cluster.wire.run(1) { $0.begin(.changes(question), at: $1, into: &$2) }
        cluster.wait { cluster.completedQueries[1]?[clusterQuery] != nil }

        #expect(cluster.read(key, at: 1) == "new")
    }

    @Test("A silent owner delays only the first message, by the time in which silence shows")
    func silentOwner() {
        let (cluster, key) = lazyCluster()
        let subscribers = Subscribers(in: cluster)
        cluster.publish("a", at: 2)
        cluster.wire.advance(by: .seconds(1))
        cluster.wire.stations[1].isDeaf = true
        _ = cluster.write("new", key, at: 0)

        cluster.publish("b", at: 2)
        let first = cluster.wait { subscribers.contents(at: 3).count == 2 }
        _ = cluster.write("newer", key, at: 0)
        cluster.publish("c", at: 2)
        let second = cluster.wait { subscribers.contents(at: 3).count == 3 }

        #expect((350...360).contains(first))
        #expect(second <= 3)
    }

    @Test("Messages that wait keep their order, and ask their sender to wait beyond a mebibyte")
    func forwarded() {
        let (cluster, _) = lazyCluster()
        let subscribers = Subscribers(in: cluster)
        cluster.wire.stations[1].isDeaf = true
        let padding = String(repeating: " ", count: 400_000)

        let isCongested = (0..<8).map { cluster.publish("number \($0)" + padding, at: 0) }
        #expect(subscribers.messages.isEmpty)
        cluster.wire.undeafen(1)
        cluster.wire.advance(by: .milliseconds(20))

        #expect(isCongested == [false, false, true, true, true, true, true, true])
        for member in 0..<4 { #expect(subscribers.contents(at: member) == (0..<8).map { "number \($0)" }) }
    }

    @Test(
        "A message waits while members place the slots differently, but no longer than a write would",
        arguments: [true, false])
    func disagreement(isResolved: Bool) {
        let (cluster, _) = lazyCluster()
        let subscribers = Subscribers(in: cluster)
        cluster.place(1, on: 3)

        cluster.publish("a", at: 0)
        cluster.wire.advance(by: .milliseconds(100))
        #expect(subscribers.messages.isEmpty)
        #expect(cluster.dissenters[0]?.first == identity(1).address)
        if isResolved { cluster.place(1, on: 4) }
        let rest = cluster.wait { !subscribers.messages.isEmpty }

        #expect((isResolved ? 0...15 : 900...915).contains(rest))
    }

    @Test("No message is stranded that came during a round which did not count")
    func uncountedRound() {
        let cluster = PlaneCluster(3, replicaCount: 3)
        let subscribers = Subscribers(in: cluster)
        cluster.place(1, on: 2, replicaCount: 3)
        cluster.wire.stations[2].isDeaf = true
        cluster.publish("a", at: 0)
        cluster.publish("b", at: 0)
        cluster.wire.undeafen(2)

        cluster.publish("c", at: 0)
        cluster.place(1, on: 3, replicaCount: 3)
        cluster.wire.advance(by: .seconds(1))

        #expect(subscribers.contents(at: 2) == ["a", "b", "c"])
    }

    @Test(
        "A message at a node that is joining waits for its placement",
        arguments: [false, true], [Duration.milliseconds(50), .milliseconds(2_900)])
    func joining(wasAlone: Bool, for duration: Duration) {
        let (cluster, key) = lazyCluster()
        let subscribers = Subscribers(in: cluster)
        _ = cluster.write("new", key, at: 0)
        cluster.replicas[3].publish(wasAlone ? makeOwnership(local: 0, count: 1) : .none)
        cluster.replicas[3].isPlacementDue = wasAlone

        cluster.publish("a", at: 3)
        cluster.wire.advance(by: duration)
        #expect(subscribers.messages.isEmpty)
        cluster.place(3, on: 4)
        cluster.replicas[3].isPlacementDue = false
        cluster.wait { !subscribers.messages.isEmpty }

        #expect(cluster.read(key, at: 1) == "new")
        #expect((0..<4).map(subscribers.contents) == [["a"], ["a"], ["a"], ["a"]])
    }

    @Test(
        "A node that finds no cluster delivers a message to its own subscribers after the bootstrap timeout")
    func neverPlaced() {
        let cluster = PlaneCluster(1)
        let subscribers = Subscribers(in: cluster)
        cluster.replicas[0].publish(.none)

        cluster.publish("a", at: 0)
        cluster.wire.advance(by: .milliseconds(3_900))
        #expect(subscribers.messages.isEmpty)
        cluster.wire.advance(by: .milliseconds(200))

        #expect(subscribers.contents(at: 0) == ["a"])
    }
}
