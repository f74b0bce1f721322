import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridPlacement
import GridReplication
import GridVersioning
import Testing

@testable import GridNode

extension NodeCluster {
    /// Starts two nodes; the joiner misses a third member, so that only time ends its wait for the handoff.
    fileprivate func startMissingMember() {
        startAll()
        replicas[1].completeness.absentees = [identity(2).node]
        drainOutboxes()
    }
}

@Suite("Node")
struct NodeTests {
    @Test("The founder is ready at once, owns everything and is settled in it")
    func founder() {
        let cluster = NodeCluster(1)
        cluster.start(0)

        #expect(cluster.isReady(0))
        #expect(cluster.replicas[0].slots.syncedCount == 16_384)
        #expect(cluster.replicas[0].ownership.localIndex == 0)
    }

    @Test("A node that has seeds is not ready before it has found one of them")
    func joinerWaits() {
        let cluster = NodeCluster(2)
        cluster.wire.stations[0].isDown = true
        cluster.start(1)
        cluster.wire.advance(by: .seconds(2))

        #expect(!cluster.isReady(1))
        #expect(!cluster.replicas[1].owns(KeySlot(index: 0)))
    }

    @Test(
        "A joiner owns its slots at once, but is settled only when they were handed over or time has passed")
    func joiner() {
        let cluster = NodeCluster(2)
        cluster.startMissingMember()

        #expect(cluster.isReady(1))
        #expect(cluster.replicas[1].owns(KeySlot(index: 0)))
        #expect(cluster.replicas[1].slots.syncedCount == 0)
        #expect(cluster.replicas[0].slots.syncedCount == 16_384)
        cluster.replicas[1].slots.receivedWhole(SlotSet([KeySlot(index: 7)]), at: cluster.wire.now)
        #expect(cluster.replicas[1].slots.syncedCount == 1)
        cluster.wire.advance(by: .seconds(11))

        #expect(cluster.replicas[1].slots.syncedCount == 16_384)
    }

    @Test("A joiner is not settled while a former owner that it hears has not delivered the slots")
    func undelivered() {
        let cluster = NodeCluster(2)
        cluster.startAll()

        cluster.wire.advance(by: .seconds(200))
        #expect(cluster.replicas[1].slots.syncedCount == 0)

        cluster.drainOutboxes()
        cluster.wire.advance(by: .seconds(121))
        #expect(cluster.replicas[1].slots.syncedCount == 16_384)
    }

    @Test(
        "Reports settle a joiner at once, but while a member is missed only after ten quiet seconds",
        arguments: [false, true])
    func reportsAndTimer(missesMember: Bool) {
        let cluster = NodeCluster(2)
        cluster.startAll()
        let joiner = cluster.replicas[1]
        if missesMember { joiner.completeness.absentees = [identity(2).node] }

        cluster.drainOutboxes()
        joiner.slots.receivedWhole(SlotSet([KeySlot(index: 7)]), at: cluster.wire.now)
        cluster.wire.advance(by: .seconds(1))
        #expect(joiner.slots.syncedCount == (missesMember ? 1 : 16_384))
        cluster.wire.advance(by: .seconds(8))
        #expect(joiner.slots.syncedCount == (missesMember ? 1 : 16_384))
        cluster.wire.advance(by: .seconds(2))
        #expect(joiner.slots.syncedCount == 16_384)
    }

    @Test("While slots keep being handed over, a joiner does not count as settled in the others")
    func longHandoff() {
        let cluster = NodeCluster(2)
        cluster.startMissingMember()
        for slot in 0..<6 {
            cluster.wire.advance(by: .seconds(5))
            let received = SlotSet([KeySlot(index: UInt16(slot))])
            cluster.replicas[1].slots.receivedWhole(received, at: cluster.wire.now)
        }
        #expect(cluster.replicas[1].slots.syncedCount == 6)
        cluster.wire.advance(by: .seconds(11))
        #expect(cluster.replicas[1].slots.syncedCount == 16_384)
    }

    @Test(
        "After a long hand-over, an owner that was not heard meanwhile is asked before it is taken for silent"
    )
    func unheardOwner() {
        let cluster = NodeCluster(2) {
            $0.membership.probeInterval = .seconds(100)
        }
        cluster.startMissingMember()
        for slot in 0..<14 {
            cluster.wire.advance(by: .seconds(5))
            let received = SlotSet([KeySlot(index: UInt16(slot))])
            cluster.replicas[1].slots.receivedWhole(received, at: cluster.wire.now)
        }
        cluster.wire.advance(by: .seconds(120))

        #expect(cluster.replicas[1].slots.syncedCount == 16_384)
    }

    @Test("All nodes come to the same placement, and former owners send what the joiner needs")
    func agreement() {
        let cluster = NodeCluster(3)
        cluster.startAll()

        let fingerprints = cluster.replicas.map { $0.ownership.table.fingerprint }
        #expect(Set(fingerprints).count == 1)
        #expect(cluster.memberNames(2) == ["node-0", "node-1", "node-2"])
        let views = (0..<3).map { cluster.viewHash($0) }
        #expect(Set(views).count == 1)
        let outbox = cluster.replicas[0].ownership.outboxes[2]
        #expect(outbox?.statistics.waitingSlotCount == 16_384)
        // Not inside the expectation: a failure would reflect the outbox, which has a lock in it.
        let isWoken = cluster.woken[0].contains { $0 === outbox }
        #expect(isWoken)
    }

    @Test("A node of another cluster never gets in")
    func otherCluster() throws {
        let cluster = try #require(ClusterName("other"))
        let stranger = LinkIdentity(
            cluster: cluster, node: identity(1).node, address: identity(1).address,
            settings: identity(1).settings)
        let nodes = NodeCluster(2, identities: [identity(0), stranger])
        nodes.start(0)
        nodes.start(1)
        nodes.wire.advance(by: .seconds(60))

        #expect(nodes.memberNames(0) == ["node-0"])
        #expect(nodes.members(0).count == 1)
    }

    @Test("A node that would place keys otherwise never gets in")
    func otherSettings() {
        let settings = SharedSettings(replicaCount: 3, virtualNodeCount: 64, maximumValueByteCount: 16 << 20)
        let stranger = LinkIdentity(
            cluster: identity(1).cluster, node: identity(1).node, address: identity(1).address,
            settings: settings)
        let nodes = NodeCluster(2, identities: [identity(0), stranger])
        nodes.start(0)
        nodes.start(1)
        nodes.wire.advance(by: .seconds(60))

        #expect(nodes.memberNames(0) == ["node-0"])
        #expect(!nodes.isReady(1))
        #expect(nodes.members(0).count == 1)
    }

    @Test("A node that has left refuses its users, and the others place without it")
    func leaving() {
        let cluster = NodeCluster(3)
        cluster.startAll()

        cluster.wire.run(1) { $0.leave(handingOffFor: .seconds(1), at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(5))

        #expect(cluster.hasLeft(1))
        #expect(throws: OperationFailure.shuttingDown) { try cluster.replicas[1].checkIsServing() }
        #expect(cluster.memberNames(0) == ["node-0", "node-2"])
        #expect(cluster.memberNames(2) == ["node-0", "node-2"])
    }

    @Test(
        "A node that leaves hands over to the next owners first, serving its users, and says good-bye when its timeout expires"
    )
    func handingOff() {
        let cluster = NodeCluster(4)
        cluster.startAll()
        let owned = (0..<UInt16(KeySlot.count)).map(KeySlot.init(index:)).filter(cluster.replicas[1].owns)

        cluster.wire.run(1) { $0.leave(handingOffFor: .seconds(2), at: $1, into: &$2) }
        cluster.wire.advance(by: .seconds(1))

        // With three copies among four members, the one member that lacked a slot gets it.
        let ownership = cluster.replicas[1].ownership
        let waiting = ownership.outboxes.compactMap { $0?.statistics.waitingSlotCount }
        #expect(waiting.reduce(0, +) >= owned.count)
        #expect(ownership.table.slots(ownedBy: 1).count == 0)
        #expect(!cluster.hasLeft(1))
        #expect(cluster.memberNames(0).count == 4)
        #expect(cluster.replicas[1].acceptsRequests)
        cluster.wire.advance(by: .milliseconds(600))
        #expect(!cluster.replicas[1].acceptsRequests)
        #expect(!cluster.hasLeft(1))
        #expect(cluster.unfinishedHandoffs.isEmpty)
        cluster.wire.advance(by: .milliseconds(4_400))

        #expect(cluster.hasLeft(1))
        // No data plane was there to send anything.
        #expect(cluster.unfinishedHandoffs.map(\.slotCount).reduce(0, +) >= owned.count)
        #expect(cluster.memberNames(0) == ["node-0", "node-2", "node-3"])
    }

    @Test("While a member is suspected, what is not held may still come, so nobody becomes settled")
    func suspectedHolder() {
        let cluster = NodeCluster(3) {
            $0.membership.suspicionTimeout = .seconds(60)
            $0.membership.refusalTimeout = .seconds(60)
        }
        cluster.start(0)
        cluster.wire.advance(by: .seconds(1))
        cluster.start(1)
        cluster.wire.advance(by: .seconds(15))
        cluster.start(2)
        cluster.wire.advance(by: .seconds(2))
        cluster.wire.stations[0].isDown = true
        cluster.wire.cut(0)

        cluster.wire.advance(by: .seconds(30))
        #expect(cluster.members(2).contains { $0.state == .suspect })
        #expect(cluster.replicas[2].slots.syncedCount == 0)
        // The member that stays reports its delivery although it misses the dead one.
        for _ in 0..<90 {
            cluster.drainOutboxes()
            cluster.wire.advance(by: .seconds(1))
        }
        #expect(cluster.replicas[2].slots.syncedCount == 16_384)
    }

    @Test("Owners that do not reach each other for minutes are settled once they do")
    func blockedWay() {
        let cluster = NodeCluster(3)
        cluster.wire.stations[1].unreachable = [2]
        cluster.wire.stations[2].unreachable = [1]
        cluster.startAll()
        cluster.wire.advance(by: .seconds(180))
        #expect(cluster.members(2).allSatisfy { $0.state == .alive })
        #expect(cluster.replicas[2].slots.syncedCount == 0)

        cluster.wire.stations[1].unreachable = []
        cluster.wire.stations[2].unreachable = []
        cluster.drainOutboxes()
        cluster.wire.advance(by: .seconds(180))
        #expect(cluster.replicas[2].slots.syncedCount == 16_384)
    }

    @Test("A single node has left as soon as it wants to")
    func leavingAlone() {
        let cluster = NodeCluster(1)
        cluster.start(0)
        cluster.wire.run(0) { $0.leave(handingOffFor: .seconds(1), at: $1, into: &$2) }
        #expect(cluster.hasLeft(0))
    }

    @Test(
        "A member counts as refusing only when its machine refuses or resets connections, not when no way leads there",
        arguments: [true, false])
    func refusal(isRefusing: Bool) {
        let cluster = NodeCluster(3)
        cluster.startAll()
        var reasons: Set<MemberChange.Reason> = []
        for number in 0..<2 {
            cluster.wire.stations[number].onEffects = { effects in
                for case .suspected(_, let reason) in effects.changes { reasons.insert(reason) }
            }
            if !isRefusing { cluster.wire.stations[number].unreachable = [2] }
        }

        cluster.wire.stations[2].isDown = true
        cluster.wire.cut(2)
        cluster.wire.advance(by: .seconds(10))

        #expect(!reasons.isEmpty)
        #expect(reasons.contains(.refused) == isRefusing)
    }

    @Test("Members that die are placed no more, and come back after a partition as they were")
    func partition() {
        let cluster = NodeCluster(3)
        cluster.startAll()
        let before = cluster.replicas[0].ownership.table.fingerprint
        cluster.wire.stations[2].isDown = true
        cluster.wire.cut(2)
        cluster.wire.advance(by: .seconds(60))
        #expect(cluster.memberNames(0) == ["node-0", "node-1"])
        #expect(cluster.memberNames(1) == ["node-0", "node-1"])

        cluster.wire.stations[2].isDown = false
        cluster.wire.advance(by: .seconds(120))

        #expect(cluster.replicas.map { $0.ownership.table.fingerprint } == [before, before, before])
    }

    @Test(
        "What was written since an owner died is handed over when it comes back, also from before the slots moved"
    )
    func absence() throws {
        let cluster = NodeCluster(3)
        cluster.startAll()
        cluster.wire.stations[2].isDown = true
        cluster.wire.cut(2)
        var diedAt: HybridTimestamp?
        while cluster.memberNames(0).count == 3 {
            cluster.wire.advance(by: .milliseconds(10))
            guard diedAt == nil, cluster.members(0)[2].state == .dead else { continue }
            diedAt = HybridTimestamp(wall: cluster.wire.moment(of: 0).wall, counter: .max)
        }
        cluster.wire.stations[2].isDown = false
        cluster.wire.advance(by: .seconds(120))

        let outbox = try #require(cluster.replicas[0].ownership.outboxes[2])
        let (lostAt, end) = (outbox.lostAt, try #require(diedAt))
        #expect(lostAt > .zero && lostAt <= end)
    }

    @Test("A new life of a member takes the place of the former one, and gets all of its slots anew")
    func replacement() {
        let nodes = NodeCluster(3, identities: [identity(0), identity(1), identity(1, epoch: 2)])
        nodes.wire.stations[2].isDown = true
        nodes.start(0)
        nodes.start(1)
        nodes.wire.advance(by: .seconds(5))
        nodes.drainOutboxes()
        nodes.wire.advance(by: .seconds(10))
        #expect(nodes.replicas[1].slots.syncedCount == 16_384)
        let former = nodes.replicas[0].ownership.outboxes[1]

        nodes.wire.stations[1].isDown = true
        nodes.wire.cut(1)
        nodes.wire.stations[2].isDown = false
        nodes.wire.run(2) { $0.start(seeds: [identity(0).address], at: $1, into: &$2) }
        nodes.wire.advance(by: .seconds(2))

        #expect(
            nodes.replicas[0].ownership.table.members.map(\.id) == [
                identity(0).node, identity(1, epoch: 2).node,
            ])
        let present = nodes.replicas[0].ownership.outboxes[1]
        let isAnother = present !== former
        #expect(isAnother)
        #expect(present?.statistics.waitingSlotCount == 16_384)
        #expect(nodes.replicas[2].slots.syncedCount == 0)
    }

    @Test("A life that hears of a later one under its name serves nobody any more")
    func replaced() {
        let nodes = NodeCluster(3, identities: [identity(0), identity(1), identity(1, epoch: 2, at: 2)])
        nodes.wire.stations[2].isDown = true
        nodes.start(0)
        nodes.start(1)
        nodes.wire.advance(by: .seconds(15))

        nodes.wire.stations[2].isDown = false
        nodes.wire.run(2) { $0.start(seeds: [identity(0).address], at: $1, into: &$2) }
        nodes.wire.advance(by: .seconds(10))

        #expect(throws: OperationFailure.shuttingDown) { try nodes.replicas[1].checkIsServing() }
        #expect(nodes.replicas[2].acceptsRequests)
    }

    @Test("A life that was taken for replaced serves again once the other process proves to be a former one")
    func servesAgain() {
        let former = identity(1, epoch: 9, at: 2)
        let nodes = NodeCluster(4, identities: [identity(0), identity(1), former, identity(3)])
        nodes.wire.stations[1].isDown = true
        for number in [0, 2, 3] { nodes.start(number) }
        nodes.wire.advance(by: .seconds(15))

        nodes.wire.stations[2].isDown = true
        nodes.wire.cut(2)
        nodes.wire.stations[1].isDown = false
        nodes.start(1)
        let servesAtFirst = nodes.replicas[1].acceptsRequests
        nodes.wire.advance(by: .seconds(15))

        #expect(!servesAtFirst)
        #expect(nodes.replicas[1].acceptsRequests)
        #expect(nodes.replicas[1].slots.ownedCount > 0)
    }

    // MARK: Wrong clocks

    /// Three nodes, of which one is 40 minutes ahead of the others from the start on, or is not.
    private func clocks(startingAhead: Bool) -> NodeCluster {
        let cluster = NodeCluster(3)
        for station in cluster.wire.stations { station.clockLag = .seconds(2_400) }
        if startingAhead { cluster.wire.stations[1].clockLag = .zero }
        cluster.startAll()
        return cluster
    }

    @Test(
        "Stamps of a member whose clock is far ahead are accepted, then and afterwards",
        arguments: [false, true])
    func clockAhead(isAheadAtStart: Bool) {
        let cluster = clocks(startingAhead: isAheadAtStart)
        let wire = cluster.wire
        func isAccepted() -> Bool {
            let stamp = cluster.replicas[1].clock.stamp(at: wire.moment(of: 1).wall)
            return cluster.replicas[0].observe(stamp, at: wire.moment(of: 0).wall)
        }

        wire.stations[1].clockLag = .zero
        for _ in 0..<10 {
            wire.advance(by: .seconds(10))
            #expect(isAccepted())
        }
        wire.stations[1].clockLag = .seconds(2_400)
        #expect(isAccepted())
    }

    @Test("When all clocks are set ahead, stamps follow after a minute")
    func allClocksAhead() {
        let cluster = clocks(startingAhead: false)
        let wire = cluster.wire
        func lag() -> Duration {
            let wall = wire.moment(of: 1).wall
            return wall.elapsed(since: cluster.replicas[1].clock.stamp(at: wall).wall)
        }

        for station in wire.stations { station.clockLag = .zero }
        wire.advance(by: .seconds(50))
        #expect(lag() > .seconds(2_000))
        wire.advance(by: .seconds(20))
        #expect(lag() < .seconds(2))
    }

    @Test("Idle nodes stay connected: nobody is suspected and no connection is made twice")
    func idle() {
        let cluster = NodeCluster(4)
        cluster.startAll()
        let before = cluster.wire.connectionCount
        cluster.wire.advance(by: .seconds(300))

        #expect((0..<4).map { cluster.members($0).count } == [4, 4, 4, 4])
        #expect(cluster.wire.connectionCount <= before + 12)
        for number in 0..<4 {
            #expect(cluster.members(number).allSatisfy { $0.state == .alive })
        }
    }
}
