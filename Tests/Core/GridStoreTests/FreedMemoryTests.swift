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
        func setting(byteCount: Int) -> CollectionOperation {
            // The zeros that a shorter value leaves behind would read as a damaged record.
            CollectionOperation(.put, of: .hash).appending([1], [UInt8](repeating: 0, count: byteCount))
        }
        var evictingCount = 0

        // With one of these counts the store is just full, and the hash is the first entry that eviction looks at.
        // Both of its sizes are small, so no page has a gap for it.
        for count in 20..<70 {
            let store = makeStore(
                memoryLimitInBytes: 256 << 10, shardCount: 1, maximumValueByteCount: 64 << 10)
            try store.operate(setting(byteCount: 150), key, version(1))
            for number in 0..<count {
                try store.operate(setting(byteCount: 3_000), [UInt8(number)], version(1))
            }
            let wasWhole = store.statistics.evictionCount == 0

            try store.operate(setting(byteCount: 10), key, version(2))

            #expect(try store.elements(key, of: .hash)[[1]]?.count == 10)
            if wasWhole, store.statistics.evictionCount > 0 { evictingCount += 1 }
        }
        #expect(evictingCount > 0)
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
