import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("Departures")
struct DepartureTests {
    @Test("Nodes that leave together hand nothing more to each other", arguments: [0, 20, 200])
    func leavingTogether(millisecondsApart: Int) {
        let cluster = NodeCluster(6)
        cluster.startAll()
        // Without data planes, the handoffs of the start are still queued.
        func queued(at number: Int) -> [Int] {
            cluster.replicas[number].ownership.outboxes.map { $0?.statistics.waitingSlotCount ?? 0 }
        }
        let (before, placedBefore) = ((0..<6).map(queued), cluster.ownershipCounts[1])

        for number in 1...3 {
            cluster.wire.run(number) { $0.leave(handingOffFor: .seconds(10), at: $1, into: &$2) }
            if millisecondsApart > 0 { cluster.wire.advance(by: .milliseconds(millisecondsApart)) }
        }
        cluster.wire.advance(by: .milliseconds(100))

        for number in 1...3 {
            let receivers = (0..<6).filter { queued(at: number)[$0] > before[number][$0] }
            #expect(receivers == [0, 4, 5])
        }
        #expect(cluster.ownershipCounts[1] - placedBefore == (millisecondsApart < 50 ? 1 : 3))
    }

    @Test("A node that leaves hands over first the slots of which no owner stays")
    func soleCopiesFirst() throws {
        let members = (0..<5).map { identity($0).node }
        let tables = [0, 2].map { leaverCount in
            PlacementTable(
                members: members.enumerated().map { RingMember(id: $1, weight: $0 < leaverCount ? 0 : 1) },
                configuration: PlacementConfiguration(virtualNodeCount: 64, replicaCount: 2))
        }
        let old = makeOwnership(local: 0, count: 5)
        let new = Ownership(
            table: tables[1], localIndex: 0, addresses: old.addresses, outboxes: old.outboxes,
            ordering: tables[0])

        _ = OwnershipChange(from: old, to: new).enqueueHandoffs(of: old.localSlots)

        let first = try #require(new.outboxes[2]?.beginComparison()).slots.sorted
        #expect(!first.isEmpty && first.allSatisfy { Array(old.table.owners(of: $0)) == [0, 1] })
        #expect(try #require(new.outboxes[2]).statistics.waitingSlotCount > first.count)
    }

    @Test("A node whose handoff is overdue says good-bye only when its last writes are delivered")
    func lastWrites() throws {
        let outbox = try #require(makeOwnership(local: 0, count: 2).outboxes[1])
        _ = outbox.enqueue(SlotSet([KeySlot(index: 0)]), for: .handoff)
        var departure = Departure(at: .zero, timeout: .seconds(8))
        var now = Instant.zero
        func steps(until end: Duration) -> [Departure.Step] {
            var steps: [Departure.Step] = []
            while now < .zero + end {
                if let step = departure.nextStep(sendingThrough: [outbox], after: DirectWrites(), at: now),
                    step != .giveNotice
                {
                    steps.append(step)
                }
                now = now + .milliseconds(5)
            }
            return steps
        }
        #expect(steps(until: .milliseconds(6_900)) == [.beginHandoff, .refuseRequests])

        _ = outbox.enqueue(bytes("key").span, in: KeySlot(index: 1))
        #expect(steps(until: .milliseconds(7_500)) == [.resign])
        var batch = WireWriter()
        _ = outbox.writeBatch(1, from: makeReplica(0).store, byteLimit: 1_000, into: &batch) { $0 }
        outbox.confirm(1, at: WallTime(milliseconds: 0))

        let unfinished = try #require(UnfinishedHandoff(outbox))
        #expect(unfinished.keyCount == 0)
        #expect(steps(until: .milliseconds(7_510)) == [.announce(unfinished: [unfinished])])
    }

    @Test("A node does not announce its departure while a write has yet to reach the outboxes")
    func writeInProgress() {
        let cluster = NodeCluster(2)
        cluster.startAll()
        let write = cluster.replicas[1].directWrites.begin()
        cluster.wire.run(1) { $0.leave(handingOffFor: .seconds(10), at: $1, into: &$2) }
        for _ in 0..<10 {
            cluster.wire.advance(by: .milliseconds(100))
            cluster.drainOutboxes()
        }
        #expect(cluster.replicas[1].primaryState.hasResigned)
        #expect(cluster.memberNames(0) == ["node-0", "node-1"])

        cluster.replicas[1].directWrites.end(write)
        cluster.wire.advance(by: .milliseconds(100))

        #expect(cluster.memberNames(0) == ["node-0"])
    }

    @Test("A leaving node knows of the writes in progress on its callers' threads", arguments: [false, true])
    func writeOfCaller(isConditional: Bool) throws {
        let cluster = PlaneCluster()
        let (replica, key) = (cluster.replicas[0], cluster.key(ownedBy: [0, 1]))
        let (writes, wall) = (replica.directWrites, cluster.wire.moment(of: 0).wall)
        let wasKnown = Locked(false)
        replica.observeEntries { _, _, _ in wasKnown.withLock { $0 = !writes.haveEnded(since: writes.moment) }
        }
        replica.slots.advance(by: .beginLeaving)

        if isConditional {
            var woken: [Outbox] = []
            _ = Executor(replica).answer(incrementing(key), at: wall, waking: &woken)
        } else {
            _ = try replica.write(bytes("1"), forKey: key, .one, at: wall)
        }

        #expect(wasKnown.withLock { $0 })
        #expect(writes.haveEnded(since: writes.moment))
    }

    @Test(
        "A handoff that gets on has time up to the limit, and one that stalls only its timeout",
        arguments: [(30, 100, 37), (90, 60, 59), (30, 0, 7)])
    func progress(progressSeconds: Int, limit: Int, resignsAfter: Int) throws {
        let outbox = try #require(makeOwnership(local: 0, count: 2).outboxes[1])
        _ = outbox.enqueue(.all, for: .handoff)
        var departure = Departure(at: .zero, timeout: .seconds(8), limit: .seconds(limit))

        let second = (0...200).first { second in
            if second <= progressSeconds {
                outbox.finishComparison(
                    of: KeySlot(index: UInt16(second)), isHandoff: true, lacking: .nothing)
            }
            while let step = departure.nextStep(
                sendingThrough: [outbox], after: DirectWrites(), at: .zero + .seconds(second))
            {
                if step == .resign { return true }
            }
            return false
        }

        #expect(second == resignsAfter)
    }
}
