import Testing

@testable import GridStore

@Suite("The blocks of a memory pool")
struct MemoryShelvesTests {
    @Test("Holes that are too small for what is asked for now are a surplus, until they are given back")
    func surplus() {
        var shelves = MemoryShelves(systemPageByteCount: 4_096)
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

    @Test(
        "A hole strands up to one page of the system, if that is large",
        arguments: [(4_096, 0), (65_536, 36_864)])
    func stranded(pageByteCount: Int, expected: Int) {
        var shelves = MemoryShelves(systemPageByteCount: pageByteCount)
        let blocks = (0..<3).map { _ in shelves.take(byteCount: 40_960) }
        let before = shelves.strandedByteCount

        shelves.release(blocks[1], as: .resident)
        #expect(shelves.strandedByteCount - before == expected)

        for block in [blocks[0], blocks[2]] { shelves.release(block, as: .resident) }
        #expect(shelves.strandedByteCount == before)
    }

    @Test("Stranded memory is charged up to a limit, and refunded when the limit falls")
    func charge() {
        var shelves = MemoryShelves(systemPageByteCount: 65_536)
        let blocks = (0..<400).map { _ in shelves.take(byteCount: 40_960) }
        for index in stride(from: 0, to: blocks.count, by: 2) {
            shelves.release(blocks[index], as: .resident)
        }

        shelves.chargeLimit = 4 << 20
        let charges = [shelves.takeCharge(), shelves.takeCharge()]
        shelves.chargeLimit = 0

        #expect(charges + [shelves.takeCharge()] == [4 << 20, 0, -(4 << 20)])
    }
}
