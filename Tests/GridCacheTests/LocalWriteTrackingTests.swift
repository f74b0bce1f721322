import GridCache
import GridCollections
import GridDriver
import GridNode
import GridReplication
import GridStore
import Testing

@Suite("Writes that the caller's thread makes", .timeLimit(.minutes(1)))
struct LocalWriteTrackingTests {
    @Test("A notice from within the store waits for its write", arguments: [true, false])
    func newKey(isTracked: Bool) async throws {
        let options = quickOptions()
        let driver = try NodeDriver(try options.completeConfiguration()) { _ in }
        try driver.start()
        let cache = GridCache(host: driver, options: options)
        try await cache.waitUntilReady()
        let writes = driver.replica.directWrites
        let wasHeld = Locked<[Bool]>([])
        driver.trackLocalWrites(isTracked)
        driver.replica.observeEntries { _, _, _ in
            wasHeld.withLock { $0.append(!writes.haveEnded(since: writes.moment)) }
        }

        let bytes: [UInt8] = [1]
        _ = try driver.storeLocally(bytes.span, forKey: bytes.span, expiry: nil, .one)
        _ = driver.performLocally(
            .update(EntryUpdate(key: [2], value: .edit(.add(1))), concern: .one), at: driver.replica.wall)

        #expect(wasHeld.withLock { $0 } == [isTracked, isTracked])
        #expect(writes.haveEnded(since: writes.moment))
        await cache.shutdown()
    }
}
