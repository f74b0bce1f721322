import GridCollections
import GridDeterminism
import GridVersioning
import Testing

@testable import GridStore

@Suite("Parts of large values")
struct LargeValueTests {
    private let store = ShardedStore(
        StoreConfiguration(
            shardCount: 1, memoryLimitInBytes: 32 << 20, compressionThresholdInBytes: 64,
            maximumValueByteCount: 4 << 20, hashSeed: 7))
    private let key = bytes("key")
    private let value = (0..<300_000).map { UInt8($0 % 251) }

    init() throws { try store.put(value, key, version(1)) }

    private var isCompressed: Bool { store.statistics.compressionSavedByteCount > 0 }

    private func read(_ part: ValuePart) -> [UInt8]? {
        var found: [UInt8]?
        _ = store.visitEntry(forKey: key.span, store.fingerprint(of: key.span), part: part, at: start) {
            bytes, _ in
            found = [UInt8](copying: bytes)
        }
        return found
    }

    @Test("A large value that is replaced again and again takes its memory once")
    func replaced() throws {
        let store = makeStore()
        let large = noise(byteCount: 2 << 20, seed: 1)

        for number in 1...20 as ClosedRange<UInt64> { try store.put(large, key, version(number)) }

        #expect(store.statistics.peakByteCount < 3 << 20)
        store.checkInvariants()
    }

    @Test("A value stays compressed when its beginning or its length is read, and not when its end is")
    func parts() {
        #expect(read(ValuePart(start: 2, end: 4)) == [2, 3, 4])
        #expect(read(.nothing) == [])
        #expect(isCompressed)

        #expect(read(ValuePart(start: -2, end: -1)) == Array(value.suffix(2)))
        #expect(!isCompressed)
        #expect(store.get(key) == value)
        store.checkInvariants()
    }

    @Test("Appends move a value only when it has outgrown the room that it was given to spare")
    func appends() throws {
        var (expected, sizes) = (value, Set<Int>())
        for number in 0..<200 {
            let (operand, offset) = (
                [UInt8](repeating: UInt8(number), count: 500), expected.count + number % 2
            )
            _ = try store.update(
                forKey: key.span, store.fingerprint(of: key.span), at: start, newValue: operand.span,
                compresses: false
            ) { _, _ in
                .splice([ValuePiece(operand, at: offset)], version: version(UInt64(2 + number)), expiry: nil)
            }
            expected += Array(repeating: 0, count: number % 2) + operand
            store.checkInvariants()
            sizes.insert(store.statistics.arenaByteCount)
        }

        #expect(store.get(key) == expected)
        #expect(sizes.count == 3)
    }
}
