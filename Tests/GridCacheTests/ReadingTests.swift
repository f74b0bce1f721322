import Foundation
import Testing

@testable import GridCache

/// Bytes that do not lie side by side in memory: 3, 2, 1 and the like.
private struct Countdown: RandomAccessCollection, CacheBytes {
    let startIndex = 0
    let endIndex: Int

    subscript(index: Int) -> UInt8 { UInt8(endIndex - index) }
}

@Suite("Ways to read a value", .timeLimit(.minutes(1)), .serialized)
struct ReadingTests {
    @Test("A value is copied to the beginning of the caller's buffer")
    func copying() async throws {
        let cache = try await startSingle()
        try await cache.set("key", to: [1, 2, 3])
        try await cache.set("empty", to: "")
        var buffer: [UInt8] = [9, 9, 9, 9]
        var target = buffer.mutableSpan

        #expect(cache.copyLocalValue(forKey: "empty", into: &target) == .copied(byteCount: 0))
        #expect(target[0] == 9)
        #expect(cache.copyLocalValue(forKey: "key", into: &target) == .copied(byteCount: 3))
        #expect(buffer == [1, 2, 3, 9])
        await cache.shutdown()
    }

    @Test(
        "A buffer stays as it is when the value does not fit, is missing, or is not for this member to tell")
    func notCopying() async throws {
        let cache = try await startSingle()
        try await cache.set("long", to: [UInt8](repeating: 1, count: 10_000))
        var buffer: [UInt8] = [9, 9]
        var target = buffer.mutableSpan

        #expect(cache.copyLocalValue(forKey: "long", into: &target) == .tooLong(byteCount: 10_000))
        #expect(cache.copyLocalValue(forKey: "nothing", into: &target) == .missing)
        #expect(cache.copyLocalValue(forKey: "", into: &target) == .elsewhere)
        #expect(buffer == [9, 9])
        await cache.shutdown()
    }

    @Test("A compressed value is copied as it was written")
    func expanding() async throws {
        let cache = try await startSingle()
        let value = [UInt8](repeating: 7, count: 10_000)
        try await cache.set("key", to: value)
        var buffer = [UInt8](repeating: 0, count: 10_000)
        var target = buffer.mutableSpan

        #expect(cache.copyLocalValue(forKey: "key", into: &target) == .copied(byteCount: 10_000))
        #expect(buffer == value)
        #expect(cache.statistics.compressionSavedByteCount > 9_000)
        await cache.shutdown()
    }

    @Test("Any collection of bytes can be written, and read back", arguments: [ReadLevel.one, .all])
    func collections(level: ReadLevel) async throws {
        let cache = try await startSingle()
        try await cache.set(Countdown(endIndex: 2), to: Countdown(endIndex: 3))
        try await cache.set("slice", to: [0, 5, 6, 0][1..<3])

        #expect(try await cache.get([2, 1], as: Data.self, level: level) == Data([3, 2, 1]))
        #expect(try await cache.get("slice", as: ArraySlice<UInt8>.self, level: level) == [5, 6])
        #expect(try await cache.get("nothing", as: Data.self, level: level) == nil)
        await cache.shutdown()
    }

    @Test("What is thrown while a collection is borrowed comes out")
    func throwing() {
        struct Odd: Error {}

        #expect(throws: Odd.self) { try [1, 2][1...].withCacheBytes { _ in throw Odd() } }
        #expect(throws: Odd.self) { try Countdown(endIndex: 1).withCacheBytes { _ in throw Odd() } }
    }

    @Test("Each missing key of many counts as one miss, and the reasons are counted, too")
    func countingMisses() async throws {
        let cache = try await startSingle()
        try await cache.set("here", to: "value")
        try await cache.set("deleted", to: "value")
        try await cache.delete("deleted")

        #expect(
            try await cache.get(["here", "deleted", "never written"]) == [Array("value".utf8), nil, nil])

        let statistics = cache.statistics
        #expect(statistics.hitCount == 1)
        #expect(statistics.missCount == 2)
        #expect(statistics.deletedMissCount == 1)
        #expect(statistics.expiredMissCount == 0)
        await cache.shutdown()
    }

    @Test("An owned value stays as it is when the entry changes", arguments: [ReadLevel.one, .all])
    func owning(level: ReadLevel) async throws {
        let cache = try await startSingle()
        try await cache.set("key", to: [1, 2, 3])

        let value = try await cache.ownedValue(forKey: "key", level: level)
        try await cache.delete("key")

        let bytes = value?.withBytes { bytes in bytes.indices.map { bytes[$0] } }
        let isGone = try await cache.ownedValue(forKey: "key", level: level) == nil
        #expect(bytes == [1, 2, 3] && isGone)
        await cache.shutdown()
    }
}
