import GridDeterminism
import GridVersioning
import Testing

@testable import GridStore

@Suite("Tag fences")
struct TagFenceTests {
    private func tag(_ number: Int) -> TagID {
        let name = bytes("tag \(number)")
        return TagID(tag: name.span)
    }

    private func fences(_ count: Int) -> [TagFences.Fence] {
        (1...count).map {
            TagFences.Fence(tag: tag($0).rawValue, stamp: HybridTimestamp(packed: UInt64($0) << 16))
        }
    }

    @Test("Fences stay in force when there are more than fit, and later entries are spared")
    func overflow() {
        let (table, all) = (TagFences(), fences(300_000))
        for fence in all { _ = table.raise(fence) }

        #expect(table.byteCount <= 5 << 20)
        for number in stride(from: 1, through: all.count, by: 97) {
            #expect(table.covers(EntryLabel(tags: [tag(number)], basis: all[number - 1].stamp)))
            #expect(!table.covers(EntryLabel(tags: [tag(number)], basis: HybridTimestamp(packed: 1 << 40))))
        }
    }

    @Test("The order of the fences does not matter, and an exchange makes two tables equal")
    func merging() {
        let (left, right, copy, all) = (TagFences(), TagFences(), TagFences(), fences(60_000))
        for fence in all { _ = left.raise(fence) }
        for fence in all.reversed() { _ = right.raise(fence) }
        for segment in 0..<TagFences.segmentCount {
            for fence in left.fences(ofSegment: segment) { _ = copy.raise(fence) }
        }

        #expect(left.digests == right.digests)
        #expect(left.digests == copy.digests)
    }
}
