import GridDeterminism
import GridIdentity
import GridReplication
import GridVersioning
import Testing

@testable import GridNode

@Suite("Copies of hot keys")
struct HotCacheTests {
    private let start = WallTime(milliseconds: 1_000_000_000_000)

    private func entry(_ value: String, _ milliseconds: UInt64, expiry: WallTime? = nil) -> FoundEntry {
        let stamp = HybridTimestamp(wall: WallTime(milliseconds: milliseconds), counter: 0)
        return FoundEntry(
            value: bytes(value), version: Version(timestamp: stamp, origin: OriginTag(rawValue: 1)),
            expiry: expiry)
    }

    @Test("A copy serves for its lifetime, not past the expiry of its entry, and under its own key only")
    func lifetime() {
        let cache = HotCache(capacity: 16, lifetime: .seconds(2))
        let key = bytes("key")
        cache.keep(entry("a", 1), forKey: key, at: start)

        #expect(cache.entry(forKey: key.span, at: start)?.value == bytes("a"))
        #expect(cache.entry(forKey: key.span, at: start + .milliseconds(1_999)) != nil)
        #expect(cache.entry(forKey: key.span, at: start + .seconds(2)) == nil)
        for number in 0..<500 {
            #expect(cache.entry(forKey: bytes("other-\(number)").span, at: start) == nil)
        }

        cache.keep(entry("b", 2, expiry: start + .seconds(1)), forKey: key, at: start)
        #expect(cache.entry(forKey: key.span, at: start + .seconds(1)) == nil)
    }

    @Test("A key is worth a copy when it is read again before another one takes its place")
    func admission() {
        let cache = HotCache(capacity: 1_024)
        let key = bytes("key")

        let answers = (0..<3).map { _ in cache.noteRead(of: key.span) }

        #expect(answers == [false, true, true])
        let isCopiedWithoutRoom = HotCache().noteRead(of: key.span)
        #expect(!isCopiedWithoutRoom)
    }

    @Test("News removes an older copy, and keeps away an answer that it has overtaken")
    func news() {
        let cache = HotCache(capacity: 16)
        let key = bytes("key")
        let hash = HotCache.hash(of: key.span)
        cache.keep(entry("old", 1), forKey: key, at: start)

        cache.hearNews(of: hash, entry("", 5).version)
        #expect(cache.entry(forKey: key.span, at: start) == nil)
        cache.keep(entry("late", 4), forKey: key, at: start)
        #expect(cache.entry(forKey: key.span, at: start) == nil)
        cache.keep(entry("new", 5), forKey: key, at: start)

        #expect(cache.entry(forKey: key.span, at: start)?.value == bytes("new"))
    }

    // MARK: In a cluster

    @Test(
        "A key that is read again and again is served without its owners, until one of them says that it changed"
    )
    func cluster() {
        let cluster = PlaneCluster(hotCacheCapacity: 64)
        let key = cluster.key(ownedBy: [0, 1])
        #expect(cluster.write("old", key, .all, at: 0) == applied)
        for _ in 0..<2 { #expect(cluster.read(key, at: 2) == "old") }

        let before = cluster.wire.stations[2].machine.statistics.sentMessageCount
        #expect(cluster.read(key, at: 2) == "old")
        #expect(cluster.wire.stations[2].machine.statistics.sentMessageCount == before)

        #expect(cluster.write("new", key, .all, at: 1) == applied)
        cluster.wire.advance(by: .milliseconds(10))
        #expect(cluster.read(key, at: 2) == "new")
    }

    @Test("Who writes through a member reads the write there at once, although the member keeps copies")
    func ownWrites() {
        let cluster = PlaneCluster(hotCacheCapacity: 64)
        let key = cluster.key(ownedBy: [0, 1])
        #expect(cluster.write("old", key, .all, at: 0) == applied)
        for _ in 0..<3 { #expect(cluster.read(key, at: 2) == "old") }

        #expect(cluster.write("new", key, .all, at: 2) == applied)
        #expect(cluster.read(key, at: 2) == "new")
        let delete = EntryUpdate(key: key, condition: .ifPresent, value: .delete)
        #expect(cluster.ask(.update(delete, concern: .all), at: 2) == applied)

        #expect(cluster.read(key, at: 2) == "missing")
    }

    @Test("When the news is lost, a copy is out of date for its lifetime and no longer")
    func lostNews() {
        let cluster = PlaneCluster(hotCacheCapacity: 64)
        let key = cluster.key(ownedBy: [0, 1])
        #expect(cluster.write("old", key, .all, at: 0) == applied)
        for _ in 0..<2 { #expect(cluster.read(key, at: 2) == "old") }
        cluster.wire.advance(by: .milliseconds(5))
        cluster.plant("new", key, at: 0)
        cluster.plant("new", key, at: 1)

        #expect(cluster.read(key, at: 2) == "old")
        cluster.wire.advance(by: .seconds(1))

        #expect(cluster.read(key, at: 2) == "new")
    }

    @Test("Late news does not make an answer worth keeping that later news has outdated")
    func lateNews() {
        let (cache, key, wall) = (HotCache(capacity: 16), bytes("key"), WallTime(milliseconds: 1))
        let versions = [2, 3].map {
            Version(timestamp: HybridTimestamp(packed: $0), origin: OriginTag(rawValue: 1))
        }

        for version in versions.reversed() { cache.hearNews(ofKey: key.span, version) }
        cache.keep(FoundEntry(value: [], version: versions[0], expiry: nil), forKey: key, at: wall)

        let copy = cache.entry(forKey: key.span, at: wall)
        #expect(copy == nil)
    }

    @Test("Copies take no more memory than they may, and give it back when they serve no more")
    func memory() {
        let (cache, wall) = (HotCache(capacity: 1_024), WallTime(milliseconds: 1_000))
        let emptyByteCount = cache.byteCount
        let entry = FoundEntry(
            value: [UInt8](repeating: 1, count: 10_000),
            version: Version(timestamp: .zero, origin: OriginTag(rawValue: 1)), expiry: nil)

        for number in 0..<100 { cache.keep(entry, forKey: bytes("\(number)"), at: wall, within: 100_000) }
        #expect((80_000...100_000).contains(cache.byteCount - emptyByteCount))

        cache.removeOldCopies(at: wall + .seconds(1))
        #expect(cache.byteCount == emptyByteCount)
    }
}
