import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("Counting the owners that hold a client's writes")
struct ReplicaCountTests {
    /// Four members with three copies; member 3 is no owner of `key`.
    private struct Scene {
        let cluster: PlaneCluster
        let key: [UInt8]
        /// Member 0, from before the writes of a test.
        var source: ReplicaQuestion.Source

        init(limits: Outbox.Limits = Outbox.Limits()) {
            cluster = PlaneCluster(4, replicaCount: 3, limits: limits)
            cluster.warmUp()
            key = cluster.key(ownedBy: [0, 1, 2])
            source = ReplicaQuestion.Source(
                origin: cluster.replicas[0].origin, since: cluster.replicas[0].clock.latest)
        }

        var slot: KeySlot { KeySlot(of: key.span) }

        func count(_ wanted: Int, at entry: Int = 3, isDirect: Bool = false) -> ReplicaCount? {
            let question = ReplicaQuestion(
                sources: [source], wantedCount: wanted, includesDirectWrites: isDirect,
                timeout: .milliseconds(100))
            return cluster.wait(for: .delivery(question), at: entry)?.replicas
        }

        func fill(_ member: Int) {
            cluster.replicas[member].store.setEvictionPolicy(.noEviction)
            cluster.replicas[member].store.setMemoryLimit(
                1, of: .zero, at: cluster.wire.moment(of: member).wall)
        }

        func raiseEvictionStamp(at member: Int) {
            let (store, wall) = (cluster.replicas[member].store, cluster.wire.moment(of: member).wall)
            _ = store.prepareDigests(at: wall)
            store.adoptEvictions(upTo: HybridTimestamp(wall: wall + .seconds(1), counter: 0), in: slot)
        }
    }

    private func pending(_ count: Int) -> ReplicaCount { ReplicaCount(count: count, isFinal: false) }

    private func synced(_ count: Int) -> ReplicaCount { ReplicaCount(count: count, isFinal: true) }

    @Test(
        "An owner counts once it has the write, and a silent one does not hide the other", arguments: [0, 3])
    func silentOwner(entry: Int) {
        let scene = Scene()
        scene.cluster.wire.stations[1].isDeaf = true
        #expect(scene.cluster.write("value", scene.key, at: 0) == applied)

        let start = scene.cluster.wire.now
        #expect(scene.count(1, at: entry) == pending(1))
        #expect(scene.cluster.wire.now.elapsed(since: start) < .milliseconds(10))
        #expect(scene.count(2, at: entry) == pending(1))
        scene.cluster.wire.undeafen(1)
        scene.cluster.wire.advance(by: .seconds(10))

        #expect(scene.count(2, at: entry) == synced(2))
        #expect(scene.cluster.held(scene.key, at: 1) == "value")
    }

    @Test(
        "An owner that is full, or may have evicted a newer value, does not count", arguments: [true, false],
        [WriteConcern.one, .quorum])
    func refusal(isFull: Bool, concern: WriteConcern) {
        var scene = Scene()
        if isFull { scene.fill(1) } else { scene.raiseEvictionStamp(at: 1) }

        #expect(scene.cluster.write("value", scene.key, concern, at: 0) == applied)

        #expect(scene.count(2, isDirect: concern == .quorum) == synced(1))
        #expect(scene.cluster.held(scene.key, at: 1) == nil)
        scene.source = ReplicaQuestion.Source(
            origin: scene.source.origin, since: scene.cluster.replicas[0].clock.latest)
        #expect(scene.count(2) == synced(2))
    }

    @Test("An owner that evicts does not fail a write of concern all, and WAIT leaves it out")
    func concernAllWithEviction() {
        let scene = Scene()
        scene.raiseEvictionStamp(at: 1)

        #expect(scene.cluster.write("value", scene.key, .all, at: 0) == applied)

        #expect(scene.count(2) == synced(1))
    }

    @Test("A full owner does not count for the concern all")
    func concernAll() {
        let scene = Scene()
        scene.fill(1)

        let answer = scene.cluster.write("value", scene.key, .all, at: 0)

        #expect(
            answer == .failed(.ownersUnreachable(answered: 1, required: 3, unreachable: [identity(1).node])))
    }

    @Test("An owner that refuses the sender's clock does not count")
    func clockAhead() {
        let scene = Scene()
        scene.cluster.wire.stations[1].clockLag = .seconds(30)

        #expect(scene.cluster.write("value", scene.key, at: 0) == applied)

        #expect(scene.count(2) == pending(1))
    }

    @Test("An owner does not count while a write that was sent to it directly is unconfirmed")
    func directWrite() {
        let scene = Scene()
        scene.cluster.wire.stations[1].isDeaf = true

        #expect(scene.cluster.write("value", scene.key, .quorum, at: 0) == applied)

        #expect(scene.count(2, isDirect: true) == .unknown)
    }

    @Test(
        "An owner whose outbox has overflowed counts only after the repair, and until then it is not safe to stop"
    )
    func overflow() {
        var limits = Outbox.Limits()
        limits.keyCount = 0
        let scene = Scene(limits: limits)
        func hasOverflow() -> Bool {
            let report = MemberReport(replica: scene.cluster.replicas[0])
            guard
                case .owns(let syncStatus) = report.answer(
                    .syncStatus, at: scene.cluster.wire.moment(of: 0).wall)
            else { return false }
            return syncStatus.hasOverflow
        }
        scene.cluster.wire.stations[1].isDeaf = true
        #expect(scene.cluster.write("value", scene.key, at: 0) == applied)

        #expect(scene.count(2) == pending(1) && hasOverflow())
        scene.cluster.wire.undeafen(1)
        scene.cluster.wire.advance(by: .seconds(10))

        #expect(scene.count(2) == synced(2) && !hasOverflow())
        #expect(scene.cluster.held(scene.key, at: 1) == "value")
    }

    @Test("A new owner does not count for earlier writes before their handoff")
    func handoff() throws {
        let scene = Scene()
        scene.cluster.plant("value", scene.key, at: 0)
        scene.cluster.wire.stations[1].isDeaf = true
        let outbox = try #require(scene.cluster.replicas[0].ownership.outboxes[1])
        _ = outbox.enqueue(SlotSet([scene.slot]), for: .handoff)
        scene.cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
        let source = ReplicaQuestion.Source(origin: scene.source.origin, since: .zero)
        let question = ReplicaQuestion(sources: [source], wantedCount: 2, timeout: .milliseconds(100))

        #expect(scene.cluster.wait(for: .delivery(question), at: 3)?.replicas == pending(1))
        scene.cluster.wire.undeafen(1)
        scene.cluster.wire.advance(by: .seconds(10))

        #expect(scene.cluster.wait(for: .delivery(question), at: 3)?.replicas == synced(2))
    }

    @Test(
        "Writes of a member that is gone count only if it has left gracefully or a replica is left",
        arguments: [
            (false, .unconfirmed, 0), (true, .unconfirmed, 2), (false, .replicated, 2), (true, .doubtful, 0),
        ]
            as [(Bool, ReplicaQuestion.Survival, Int)])
    func departedSource(hasLeft: Bool, survival: ReplicaQuestion.Survival, expected: Int) {
        var scene = Scene()
        scene.source = ReplicaQuestion.Source(origin: OriginTag(of: identity(9).node), since: .zero)
        scene.source.survival = survival
        if hasLeft { scene.cluster.replicas[3].completeness.noteLeavers([identity(9).node]) }

        #expect(scene.count(2) == synced(expected))
    }

    @Test("What a member has confirmed still counts while it is silent", arguments: [0, 1])
    func silentSource(confirmedCount: Int) {
        var scene = Scene()
        scene.source.confirmedCount = confirmedCount
        scene.cluster.wire.stations[0].isDeaf = true

        #expect(scene.count(2) == pending(confirmedCount))
    }

    @Test("A leaving member reports what an owner has refused, whatever its own eviction policy")
    func leave() throws {
        let scene = Scene()
        scene.fill(1)
        scene.cluster.replicas[0].slots.advance(by: .beginLeaving)

        #expect(scene.cluster.write("value", scene.key, at: 0) == applied)
        scene.cluster.wire.advance(by: .seconds(1))

        #expect(
            UnfinishedHandoff(try #require(scene.cluster.replicas[0].ownership.outboxes[1]))?
                .refusedSlotCount == 1)
    }

    @Test("Terms and answers come out as they went in, and absent fields keep their meaning")
    func wire() throws {
        let options = ReplicaTally.Terms(
            wantedCount: 2, since: HybridTimestamp(packed: 7), includesDirectWrites: true, placement: 9)
        var writer = WireWriter()
        writer.write(tallyTerms: options)
        writer.write(barrierAnswer: pending(1))
        let written = writer.bytes
        var reader = WireReader(written.span)
        let (readTerms, answer) = (try reader.readTallyTerms(), try reader.readBarrierAnswer())
        #expect(readTerms == options && answer == pending(1))

        for (bytes, expected) in [([], .unknown), ([0], .unknown), ([1], .everything)]
            as [([UInt8], ReplicaCount)]
        {
            var older = WireReader(bytes.span)
            let read = try older.readBarrierAnswer()
            #expect(read == expected)
        }
    }
}
