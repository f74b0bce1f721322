import Testing

@testable import GridStore

@Suite("The blocks of a memory pool")
struct MemoryShelvesTests {
    @Test("Holes that are too small for what is asked for now are a surplus, until they are given back")
    func surplus() {
        var shelves = MemoryShelves()
        let blocks = (0..<1_024).map { _ in shelves.take(byteCount: 16 << 10) }
        for index in stride(from: 0, to: blocks.count, by: 2) {
            shelves.release(blocks[index], as: .resident)
        }
        let beforeLargerOnes = shelves.hasSurplus

        for _ in 0..<200 { _ = shelves.take(byteCount: 40 << 10) }
        let afterLargerOnes = shelves.hasSurplus
        while let block = shelves.takeResident() { shelves.release(block, as: .returned) }

        #expect([beforeLargerOnes, afterLargerOnes, shelves.hasSurplus] == [false, true, false])
        shelves.checkInvariants()
    }
}
