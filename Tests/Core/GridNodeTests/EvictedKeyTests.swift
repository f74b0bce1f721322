import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import Testing

@testable import GridNode

@Suite("Data planes: keys that one owner has evicted")
struct EvictedKeyTests {
    private let cluster = PlaneCluster { $0.batchWindow = .milliseconds(10) }
    private let key: [UInt8]

    /// Both owners had "41", and the primary has lost it.
    init() {
        key = cluster.key(ownedBy: [0, 1])
        _ = cluster.write("41", key, .all, at: 0)
        cluster.evict(key, at: 0)
    }

    @Test("The key exists for an increment")
    func increment() {
        #expect(cluster.held(key, at: 0) == nil)

        _ = cluster.ask(incrementing(key), at: 2)

        #expect(cluster.held(key, at: 0) == "42")
    }

    @Test("The key exists for a write that wants it absent, for a transaction and for an ordered read")
    func conditions() {
        #expect(cluster.ask(setting(key, to: "taken twice", .ifAbsent), at: 2) == skipped)
        cluster.evict(key, at: 0)
        let transaction = SlotTransaction(
            requiring: [.init(key: key, version: nil)], steps: [.read(key: key)])
        #expect(cluster.ask(.transaction(transaction, concern: .one), at: 2) == .decided(nil))
        cluster.evict(key, at: 0)
        #expect(cluster.text(cluster.ask(.orderedRead(key: key), at: 2)) == "41")
    }

    @Test("An entry that the primary regains reaches an owner that never had it", arguments: [10, 200_000])
    func regained(byteCount: Int) {
        let cluster = PlaneCluster(4, replicaCount: 3)
        let (key, value) = (cluster.key(ownedBy: [0, 1, 2]), String(repeating: "x", count: byteCount))
        for owner in [0, 1] { cluster.plant(value, key, at: owner) }
        cluster.evict(key, at: 0)

        #expect(cluster.wait(for: setting(key, to: "taken twice", .ifAbsent), at: 3)?.answer == skipped)
        cluster.wire.advance(by: .milliseconds(100))

        #expect(cluster.held(key, at: 2) == value)
    }

    @Test("A delete counts the key and removes it everywhere")
    func deletion() {
        #expect(cluster.ask(deleting(key), at: 2) == applied)

        #expect(cluster.held(key, at: 1) == nil)
    }

    @Test("The key is listed until it is deleted, although the other owner hears of that later")
    func listing() {
        #expect(cluster.wait(for: .list(limit: 100), at: 2)?.keys == [key])
        _ = cluster.write("v", cluster.key(ownedBy: [0, 1], "other"), at: 0)

        _ = cluster.ask(deleting(key), at: 2)
        #expect(cluster.held(key, at: 1) == "41")

        #expect(cluster.wait(for: .list(limit: 100), at: 2)?.keys.contains(key) == false)
    }

    @Test("A write that is evicted before it is replicated takes the older value with it")
    func evictedBeforeReplication() {
        for value in ["old", "new"] { _ = cluster.write(value, key, at: 0) }
        cluster.evict(key, at: 0)
        #expect(cluster.held(key, at: 1) == "old")

        #expect(cluster.wait(for: setting(key, to: "changed", .ifPresent), at: 2)?.answer == skipped)

        #expect(cluster.held(key, at: 1) == nil)
    }

    @Test("The key exists behind a tombstone that stands for an evicted change", arguments: [false, true])
    func lossTombstone(isTransaction: Bool) throws {
        let other = cluster.key(ownedBy: [1, 0])
        cluster.plant("41", other, at: 0)
        let version = try #require(
            cluster.replicas[0].store.metadata(forKey: other.span, in: KeySlot(of: other.span))?.version)
        _ = cluster.replicas[1].merge(
            key: other.span, metadata: .tombstone(version: version.predecessor), stored: Span(),
            at: cluster.wire.moment(of: 1).wall)
        let transaction = SlotTransaction(
            requiring: [.init(key: other, version: nil)], steps: [.read(key: other)])

        let answer = cluster.ask(
            isTransaction ? .transaction(transaction, concern: .one) : setting(other, to: "twice", .ifAbsent),
            at: 2)

        #expect(answer == (isTransaction ? .decided(nil) : skipped))
    }

    @Test("An older value that comes late does not take the place of an evicted one")
    func lateEntry() {
        cluster.plant("older", key, at: 0, age: .seconds(1))

        #expect(cluster.held(key, at: 0) == nil)
    }
}
