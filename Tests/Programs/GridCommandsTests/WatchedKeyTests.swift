import GridDeterminism
import GridIdentity
import GridReplication
import GridVersioning
import Testing

@testable import GridCommands

@Suite("Watched keys")
struct WatchedKeyTests {
    private func watched(_ key: UInt8, at milliseconds: UInt64) -> SlotTransaction.Requirement {
        let stamp = HybridTimestamp(wall: WallTime(milliseconds: milliseconds), counter: 0)
        return SlotTransaction.Requirement(
            key: [key], version: Version(timestamp: stamp, origin: OriginTag(rawValue: 1)))
    }

    @Test("A key that is watched again and again is kept once")
    func unchanged() {
        var transaction = Transaction()

        for _ in 0..<100 { transaction.watch([watched(1, at: 5), watched(2, at: 5)]) }

        #expect(transaction.watchedKeys == [watched(1, at: 5), watched(2, at: 5)])
    }

    @Test("Of a key that changes in between two versions are kept, so that EXEC fails")
    func changing() {
        var transaction = Transaction()

        for milliseconds in UInt64(1)...100 { transaction.watch([watched(1, at: milliseconds)]) }

        #expect(transaction.watchedKeys == [watched(1, at: 1), watched(1, at: 2)])
    }
}
