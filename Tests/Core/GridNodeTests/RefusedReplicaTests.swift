import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: an owner that is full and may not evict")
struct RefusedReplicaTests {
    private let cluster = PlaneCluster()
    private let long = String(repeating: "x", count: 200)

    /// Member 1 has room for about a hundred bytes.
    init() {
        for replica in cluster.replicas { replica.store.setEvictionPolicy(.noEviction) }
        limit(to: 120)
    }

    private func limit(to byteCount: Int?) {
        cluster.replicas[1].store.setMemoryLimit(byteCount, of: .zero, at: cluster.wire.moment(of: 1).wall)
    }

    private func pass(_ duration: Duration) {
        cluster.wire.advance(by: duration)
        while !cluster.replicas[1].sweep(budget: 1_000, at: cluster.wire.moment(of: 1)).didCompleteRound {}
    }

    @Test("As a primary it refuses a write that comes through another member")
    func primary() {
        #expect(cluster.write(long, cluster.key(ownedBy: [1, 0]), at: 2) == .failed(.outOfMemory))
    }

    @Test("A write that its silent primary applies times out, although the next owner has no room for it")
    func refusalAfterSilence() {
        let key = cluster.key(ownedBy: [0, 1])
        let store = EntryUpdate(key: key, value: bytes(long), behind: EntryLabel(tags: []), expiry: .never)
        cluster.warmUp()
        for number in [1, 2] { cluster.wire.stations[number].unheard = [0] }

        let answer = cluster.wait(for: .update(store, concern: .one), at: 2)?.answer

        #expect(cluster.held(key, at: 0) == long)
        guard case .failed(.timedOut) = answer else {
            Issue.record("the write was answered with \(String(describing: answer))")
            return
        }
    }

    @Test("It drops the older value, asks others for the key, and is not sent it again")
    func replica() {
        let key = cluster.key(ownedBy: [0, 1])
        _ = cluster.write("old", key, .all, at: 0)

        _ = cluster.write(long, key, at: 0)
        cluster.wire.advance(by: .seconds(1))
        for _ in 0..<3 { cluster.check(from: 0, to: 1) }

        #expect(cluster.replicas[1].statistics.refusedEntryCount == 1)
        #expect(cluster.held(key, at: 1) == nil && cluster.read(key, at: 1) == long)
        #expect(cluster.replicas[1].slots.incompleteCount == 1)
    }

    @Test(
        "As a primary it does not take a key for absent that only another owner has room for",
        arguments: [1, 2])
    func absentAtPrimary(entry: Int) throws {
        let key = cluster.key(ownedBy: [1, 0])
        func ask(_ update: EntryUpdate) -> CacheAnswer? {
            cluster.wait(for: .update(update, concern: .one), at: entry)?.answer
        }
        limit(to: nil)
        _ = ask(EntryUpdate(key: key, CollectionOperation(.put, of: .set).appending(bytes(long))))
        for name in 0..<10 { cluster.plant(long, bytes("\(name)"), at: 1) }
        cluster.wire.advance(by: .seconds(1))
        let (primary, slot) = (cluster.replicas[1], KeySlot(of: key.span))
        limit(to: 2_000)
        func version() -> Version? { primary.store.metadata(forKey: key.span, in: slot)?.version }
        let written = try #require(version())
        primary.store.evict(key.span, upTo: written)
        primary.refusedReplicas.noteRefusal(in: slot, of: primary)

        guard case .updated(let count) = ask(EntryUpdate(key: key, CollectionOperation(.count, of: .set))),
            case .collection(let result) = count.edit
        else {
            Issue.record("the read has failed")
            return
        }

        #expect(result.number == 1 && version() == nil)
        #expect(ask(EntryUpdate(key: key, condition: .ifPresent, value: .keep)) == .failed(.outOfMemory))
        #expect(ask(EntryUpdate(key: key, condition: .ifPresent, value: .delete)) == applied)
    }

    @Test("It gets what it has refused once there is room")
    func refill() {
        let key = cluster.key(ownedBy: [0, 1])
        _ = cluster.write(long, key, at: 0)
        cluster.wire.advance(by: .seconds(1))

        limit(to: nil)
        pass(.seconds(1))
        cluster.check(from: 1, to: 0)
        pass(.seconds(31))

        #expect(cluster.held(key, at: 1) == long)
        #expect(cluster.replicas[1].slots.incompleteCount == 0)
        #expect(cluster.replicas[1].isSynced(KeySlot(of: key.span)))
    }

    @Test("A transaction with several primaries changes nothing at any of them")
    func transaction() {
        let (source, target) = (cluster.key(ownedBy: [0, 2]), cluster.key(ownedBy: [1, 2]))
        _ = cluster.write("value", source, .all, at: 0)
        limit(to: 1)
        var move = CrossSlotTransaction(
            requiring: [],
            steps: [
                .update(EntryUpdate(key: source, value: .delete)),
                .update(EntryUpdate(key: target, value: .store(bytes("value")))),
            ], holder: 7, concern: .one)

        var progress = move.begin()
        for _ in 0..<5 {
            guard case .ask(let requests) = progress else { break }
            progress = move.receive(requests.compactMap { cluster.ask($0, at: 2) })
        }

        #expect(progress == .ended(.refused(.outOfMemory)))
        #expect(cluster.held(source, at: 0) == "value")
    }

    @Test("A member that hands a slot over remembers the refusal until the owner has everything")
    func handoff() throws {
        let key = cluster.key(ownedBy: [1, 2])
        let (slot, outbox) = (KeySlot(of: key.span), try #require(cluster.replicas[0].ownership.outboxes[1]))
        func offer(_ reason: RepairReason) {
            _ = outbox.enqueue(SlotSet([slot]), for: reason)
            cluster.wire.run(0) { $0.outboxWoke(outbox, at: $1, into: &$2) }
            cluster.wire.advance(by: .seconds(1))
        }
        cluster.plant(long, key, at: 0)

        offer(.handoff)
        offer(.doubt)
        #expect(UnfinishedHandoff(outbox)?.refusedSlotCount == 1)
        var departure = Departure(at: .zero, timeout: .zero)
        let steps = (0..<4).map { _ in
            departure.nextStep(sendingThrough: [outbox], after: DirectWrites(), at: .zero)
        }
        #expect(steps[3] == .announce(unfinished: [try #require(UnfinishedHandoff(outbox))]))

        limit(to: nil)
        pass(.seconds(1))
        offer(.doubt)
        offer(.doubt)
        #expect(cluster.held(key, at: 1) == long && !outbox.hasRefused(slot))
    }
}
