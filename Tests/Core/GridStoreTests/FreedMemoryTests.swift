import GridDeterminism
import GridStore
import GridVersioning
import Testing

@Suite("Entries that are freed while a collection is stored")
struct FreedMemoryTests {
    private let key = bytes("key")

    @Test(
        "A hash of any layout survives the expiry of its fields",
        arguments: [(3, 10), (30, 100), (100, 2_000), (1_000, 8_000)])
    func fieldsExpire(count: Int, byteCount: Int) throws {
        let (store, end) = (makeStore(memoryLimitInBytes: 32 << 20, shardCount: 1), start + .seconds(1))
        let value = [UInt8](repeating: 1, count: byteCount)
        var addition = CollectionOperation(.putExpiring, of: .hash, first: Int64(end.milliseconds))
        for name in members(1...count) { addition = addition.appending(name, value) }
        try store.operate(.adding(members([0]), to: .hash), key, version(1))
        try store.operate(addition, key, version(2))

        store.sweepRound(at: end)

        #expect(try Array(store.elements(key, of: .hash).keys) == members([0]))
        store.checkInvariants()
    }

    @Test("A full store makes room for a hash that has shrunk in its place")
    func shrinksInFullStore() throws {
        let store = makeStore(memoryLimitInBytes: 256 << 10, shardCount: 1, maximumValueByteCount: 64 << 10)
        var random = SeededRandom(seed: 1)

        for step in 1...3_000 as ClosedRange<UInt64> {
            let name = bytes("hash \(random.next(below: 400))")
            let field = members([random.next(below: 4)])[0]
            let value = noise(byteCount: random.next(below: 400), seed: step)
            try store.operate(
                CollectionOperation(.put, of: .hash).appending(field, value), name, version(step))
            try #require(try store.elements(name, of: .hash)[field] == value)
        }

        #expect(store.statistics.evictionCount > 0)
        store.checkInvariants()
    }

    #if DEBUG
        @Test("A value is not there to be read once it has been replaced")
        func poisoned() async {
            await #expect(processExitsWith: .failure) {
                let (store, key) = (makeStore(), bytes("key"))
                var last: UnsafePointer<UInt8>?
                try store.put([UInt8](repeating: 7, count: 100), key, version(1))
                _ = store.visitValue(
                    forKey: key.span, store.fingerprint(of: key.span), hasPassed: { _ in false }
                ) {
                    last = $0.withUnsafeBufferPointer { $0.baseAddress?.advanced(by: 99) }
                }
                try store.put([8], key, version(2))
                // The address sanitizer ends the process at the read.
                precondition(last?.pointee ?? 7 == 7)
            }
        }
    #endif
}
