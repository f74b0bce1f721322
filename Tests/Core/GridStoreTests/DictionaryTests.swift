import GridDeterminism
import GridStore
import GridVersioning
import Testing

@Suite("Compression with a dictionary")
struct DictionaryTests {
    private let store = ShardedStore(
        StoreConfiguration(memoryLimitInBytes: 8 << 20, trainsDictionary: true, hashSeed: 1))
    private let key = bytes("key")
    private let value = Self.record(-1)

    /// Nothing repeats itself within a record, and nearly everything in the next one.
    private static func record(_ number: Int) -> [UInt8] {
        noise(byteCount: 150, seed: 1) + bytes("\(number)") + noise(byteCount: 150, seed: 2)
    }

    init() throws {
        for number in 0..<1_000 { try store.put(Self.record(number), key, version(UInt64(number))) }
        try store.delete(key, version(1_000))
    }

    @Test("A value that resembles earlier ones takes little memory, and every way of reading gives it back")
    func reading() throws {
        try store.put(value, key, version(2_000))
        var beginning = [UInt8](repeating: 0, count: 200)
        var target = beginning.mutableSpan
        _ = store.copyValue(forKey: key.span, store.fingerprint(of: key.span), at: start, into: &target)

        #expect(store.statistics.compressionSavedByteCount > 250)
        #expect(store.get(key) == value)
        #expect(store.getTogether([key]) == [value])
        #expect(beginning == Array(value.prefix(200)))
    }

    @Test("Entries come from other stores and go to them without the dictionary")
    func replication() throws {
        let entry = SeenEntry(
            key: key, metadata: EntryMetadata(version: version(2_000), expiry: start + .seconds(9)),
            stored: value)

        #expect(try store.merge(value, key, entry.metadata) == .applied)
        #expect(try store.merge(value, key, entry.metadata) == .alreadyHeld)

        #expect(store.statistics.compressionSavedByteCount > 250)
        #expect(store.stored(key) == entry)
        #expect(store.entries(of: slot(of: key), limit: 1) == [entry])
    }

    @Test("A peer cannot read the dictionary by sending a block that refers to it")
    func forgery() {
        // No literals, 19 + 21 bytes from 100 before the beginning, and twelve literals.
        let block: [UInt8] = [0x0F, 100, 0, 21, 0xC0] + bytes("twelve bytes")

        #expect(throws: StoreError.corruptCompression(claimedByteCount: 52)) {
            try store.merge(
                block, key, EntryMetadata(version: version(2_000), encoding: .lz4(uncompressedByteCount: 52)))
        }
    }

    @Test("An entry that comes again is known, although it was stored as it is")
    func repetition() throws {
        _ = try store.update(forKey: key.span, store.fingerprint(of: key.span), at: start, newValue: Span()) {
            _, _ in
            .rewrite(value, version: version(2_000), expiry: nil)
        }

        #expect(try store.merge(value, key, EntryMetadata(version: version(2_000))) == .alreadyHeld)
    }
}
