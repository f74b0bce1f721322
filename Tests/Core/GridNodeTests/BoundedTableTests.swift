import GridDeterminism
import Testing

@testable import GridNode

@Suite("Bounded tables")
struct BoundedTableTests {
    /// Reads a key as a cache does; returns whether it was a hit.
    private func read(_ number: Int, in table: BoundedTable<Int>) -> Bool {
        let hash = StableHash.mix(UInt64(number))
        if let value = table.use(hash, { $0 }) { return value == number }
        if table.admits(hash) { table.put(hash, byteCount: 200) { _ in number } }
        return false
    }

    @Test("A table with room agrees with a dictionary", arguments: 1...3 as ClosedRange<UInt64>)
    func model(seed: UInt64) {
        let table = BoundedTable<Int>(seed: seed)
        table.setLimit(1 << 30)
        var model: [UInt64: Int] = [:]
        for step in 0..<20_000 {
            let draw = StableHash.mix(seed << 32 | UInt64(step))
            let hash = draw % 700
            // Removals prevail in the second half, so that the table shrinks, too.
            if draw >> 60 < (step < 10_000 ? 4 : 15) {
                #expect(table.remove(hash) == model.removeValue(forKey: hash))
            } else {
                #expect(table.put(hash) { _ in step }.first?.value == model.updateValue(step, forKey: hash))
            }
        }

        #expect(table.count == model.count)
        #expect(model.allSatisfy { hash, value in table.use(hash) { $0 } == value })
    }

    @Test("A table stays within its limit, also when that is lowered")
    func limit() {
        let table = BoundedTable<Int>(seed: 1)
        table.setLimit(100_000)
        for number in 0..<5_000 {
            table.put(StableHash.mix(UInt64(number)), byteCount: number % 500) { _ in number }
            #expect(table.byteCount <= 100_000)
        }
        #expect(table.byteCount > 90_000)

        table.setLimit(10_000)

        #expect((9_000...10_000).contains(table.byteCount))
    }

    @Test("A scan does not displace what is in use, and new favourites get in")
    func admission() {
        let table = BoundedTable<Int>(seed: 1)
        table.setLimit(500_000)
        for number in 0..<1_000 { _ = read(number, in: table) }
        for number in 10_000..<30_000 { _ = read(number, in: table) }
        #expect((0..<1_000).count { read($0, in: table) } > 900)

        for number in 0..<5_000 { _ = read(50_000 + Int(StableHash.mix(UInt64(number)) % 500), in: table) }

        #expect((50_000..<50_500).count { read($0, in: table) } > 475)
    }

    @Test("Aging frees what was not used since it came by last")
    func aging() {
        let table = BoundedTable<Int>(seed: 1)
        table.setLimit(1 << 20)
        for number in Array(0..<100) + Array(0..<10) { _ = read(number, in: table) }

        for segment in 0..<16 { table.removeAll(inSegment: segment, keepingUsed: true) }
        #expect(table.count == 10)
        for segment in 0..<16 { table.removeAll(inSegment: segment, keepingUsed: true) }

        #expect(table.byteCount == 0)
    }
}
