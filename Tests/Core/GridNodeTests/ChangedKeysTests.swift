import GridIdentity
import GridReplication
import GridVersioning
import GridWire
import Testing

@testable import GridNode

@Suite("Changed keys")
final class ChangedKeysTests {
    private let keys = ChangedKeys()

    init() { keys.record(since: HybridTimestamp(packed: 10)) }

    private func isRefilled(_ name: String) -> Bool {
        let key = Array(name.utf8)
        var isStored = false
        keys.ifUnchanged(key.span) { isStored = true }
        return isStored
    }

    @Test("The stored filter has every changed key and few others")
    func filter() throws {
        let names = (0..<40_000).map { Array("key \($0)".utf8) }
        for name in names.prefix(20_000) { keys.note(name.span) }
        var writer = WireWriter()
        keys.filter.write(to: &writer)
        let bytes = writer.takeBytes()
        var reader = WireReader(bytes.span)

        let filter = try KeyFilter(from: &reader)

        let found = names.map { name in filter.mayContain(name.span) }
        #expect(!found.prefix(20_000).contains(false) && found.suffix(20_000).count { $0 } < 40)
    }

    @Test("A change waits while its key is refilled, and no refill follows it")
    func exclusion() {
        let key = Array("key".utf8)
        var attempts: [Bool] = []

        keys.ifUnchanged(key.span) { attempts.append(keys.note(key.span)) }
        attempts.append(keys.note(key.span))

        #expect(attempts == [false, true] && !isRefilled("key") && isRefilled("other"))
    }

    @Test("An entry of a peer is a change only if it is new", arguments: [10, 11] as [UInt64])
    func peers(stamp: UInt64) {
        let key = Array("key".utf8)

        keys.note(key.span, stamped: HybridTimestamp(packed: stamp))

        #expect(isRefilled("key") == (stamp == 10))
    }

    @Test("Without a recording nothing is refilled, and former members are forgotten")
    func reset() {
        let (first, second) = (NodeID(name: "a", epoch: 1), NodeID(name: "b", epoch: 1))
        keys.note(hosts: [first, second])
        keys.note(hosts: [second])
        #expect(keys.hosts == [first, second])

        keys.reset()

        #expect(!isRefilled("key") && keys.hosts == [second])
    }
}
