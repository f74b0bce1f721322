import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import GridVersioning
import Synchronization
import Testing

@testable import GridNode

@Suite("Changes that somebody watches")
struct ChangeWatchTests {
    private let replica = makeReplica(0)
    private let start = WallTime(milliseconds: 1_000_000_000_000)
    private let key = bytes("key")

    init() { replica.publish(makeOwnership(local: 0, count: 1)) }

    /// What is told while `body` runs.
    private func changes(during body: () throws -> Void) rethrows -> [ChangeWatch.Change] {
        let told = Locked<[ChangeWatch.Change]>([])
        let subscription = replica.changeWatch.subscribe { change in told.withLock { $0.append(change) } }
        try body()
        replica.changeWatch.cancel(subscription)
        return told.withLock { $0 }
    }

    @Test("The thousandth change reaches the observer at the same stack depth as the first")
    func constantDepth() {
        let addresses = Locked<[Int]>([])
        _ = replica.changeWatch.subscribe { _ in
            var marker = 0
            let address = withUnsafeMutablePointer(to: &marker) { Int(bitPattern: $0) }
            addresses.withLock { $0.append(address) }
        }

        for _ in 0..<1_000 { replica.changeWatch.note(.everything) }

        let seen = addresses.withLock { $0 }
        #expect(seen.count == 1_000)
        #expect(seen.first == seen.last)
    }

    private func merge(_ milliseconds: UInt64) {
        let stamp = HybridTimestamp(wall: WallTime(milliseconds: milliseconds), counter: 0)
        let version = Version(timestamp: stamp, origin: OriginTag(rawValue: 1))
        _ = replica.merge(
            key: key.span, metadata: EntryMetadata(version: version), stored: key.span, at: start)
    }

    @Test(
        "A change is told whether it was accepted, decided or merged here, but not what is older than the entry"
    )
    func keys() throws {
        var change: ChangeWatch.Change {
            .key(key, replica.store.metadata(forKey: key.span, in: KeySlot(of: key.span))?.version)
        }
        let update = EntryUpdate(key: key, value: .store(key))

        #expect(try changes { _ = try replica.accept(update, at: start) } == [change])
        #expect(try changes { _ = try replica.decide(update, at: start) } == [change])
        #expect(changes { merge(1_000_000_000_001) } == [change])
        #expect(changes { merge(1) } == [])
    }

    @Test("Another ownership and the end of all entries are told as a change of everything")
    func everything() {
        #expect(changes { replica.publish(makeOwnership(local: 0, count: 2)) } == [.everything])
        #expect(changes { replica.removeAll(at: start) } == [.everything])
    }

    @Test(
        "A write of an unwatched key causes no invalidation, also when it is too large for a request batch",
        arguments: [10, 500_000])
    func unwatchedWrite(byteCount: Int) throws {
        let cluster = PlaneCluster()
        let (key, entry) = (cluster.key(ownedBy: [0, 1]), cluster.replicas[2])
        let update = EntryUpdate(
            key: key, condition: .ifAbsent, value: .store([UInt8](repeating: 1, count: byteCount)))
        let (action, operand) = try #require(
            CacheRequest.update(update, concern: .one).action(reading: .whole))
        let (request, id) = (
            KeyRequest(action, entry.fingerprint(of: key.span)), OperationID(rawValue: 1 << 40)
        )
        let invalidationCount = Locked(0)
        _ = entry.changeWatch.subscribe { change in
            if case .copiedKey = change { invalidationCount.withLock { $0 += 1 } }
        }

        cluster.wire.run(2) {
            $0.begin(request, key: key.span, operand: operand.span, named: id, at: $1, into: &$2)
        }
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.answer(to: .pending(id), at: 2) == applied)
        #expect(invalidationCount.withLock { $0 } == 0)
    }

    @Test("After the end of a watch nothing is told")
    func end() throws {
        let told = Atomic(false)
        let subscription = replica.changeWatch.subscribe { _ in told.store(true, ordering: .relaxed) }
        replica.changeWatch.cancel(subscription)
        _ = try replica.accept(EntryUpdate(key: key, value: .delete), at: start)

        let wasTold = told.load(ordering: .relaxed)
        #expect(!wasTold)
    }

    @Test("Every subscriber is told, also after another one has ended")
    func subscribers() {
        let told = Locked<[Int]>([])
        let subscriptions = (0..<3).map { number in
            replica.changeWatch.subscribe { _ in told.withLock { $0.append(number) } }
        }

        replica.changeWatch.note(.everything)
        replica.changeWatch.cancel(subscriptions[1])
        replica.changeWatch.note(.everything)

        #expect(told.withLock { $0 } == [0, 1, 2, 0, 2])
    }

    @Test("Every observer of entries hears of an expiry, which is one change")
    func entryObservers() throws {
        let told = Locked<[EntryEvent]>([])
        for _ in 0..<2 { replica.observeEntries { event, _, _ in told.withLock { $0.append(event) } } }
        _ = try replica.accept(
            EntryUpdate(key: key, value: .store(key), expiry: .at(start + .seconds(1))), at: start)

        let changes = changes { _ = replica.store.sweep(budget: 1_000, at: start + .seconds(2)) }

        #expect(told.withLock { $0 } == [.added, .added, .expired, .expired])
        #expect(changes == [.key(key, nil)])
    }
}
