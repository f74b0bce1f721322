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

    private func namespace(_ number: Int) -> TagID {
        let name = bytes("namespace \(number)")
        return TagID(namespace: name.span)
    }

    private func stamp(_ number: Int) -> HybridTimestamp { HybridTimestamp(packed: UInt64(number) << 16) }

    /// Raises the fence of each number's tag to the stamp of that number.
    private func raise(_ numbers: ClosedRange<Int>, _ id: (Int) -> TagID, in table: TagFences) {
        for number in numbers { table.raise(TagFences.Fence(tag: id(number).rawValue, stamp: stamp(number))) }
    }

    /// How many of these tags count as invalidated since the first stamp.
    private func coveredCount(of numbers: ClosedRange<Int>, _ id: (Int) -> TagID, in table: TagFences) -> Int
    {
        numbers.count { table.covers(EntryLabel(tags: [id($0)], basis: stamp(1))) }
    }

    @Test("No number of cleared namespaces covers another one")
    func namespaces() {
        let table = TagFences()

        raise(1...150_000, namespace, in: table)

        #expect(coveredCount(of: 1...2_000, namespace, in: table) == 2_000)
        #expect(coveredCount(of: 200_001...202_000, namespace, in: table) == 0)
        #expect(table.forgottenCount == 0)
    }

    @Test(
        "Other tags miss only after more than 100,000 invalidations, which is counted, and no fence is lost")
    func overflow() {
        let table = TagFences()

        raise(1...100_000, tag, in: table)
        #expect(coveredCount(of: 200_001...210_000, tag, in: table) == 0 && table.forgottenCount == 0)
        raise(100_001...151_000, tag, in: table)

        #expect(table.forgottenCount == 50_002 && table.byteCount <= 20 << 20)
        #expect(coveredCount(of: 200_001...202_000, tag, in: table) > 0)
        #expect(coveredCount(of: 1...2_000, namespace, in: table) == 0)
        for number in stride(from: 1, through: 151_000, by: 97) {
            #expect(table.covers(EntryLabel(tags: [tag(number)], basis: stamp(number))))
            #expect(!table.covers(EntryLabel(tags: [tag(number)], basis: stamp(max(number, 50_002) + 1))))
        }
    }

    @Test("Namespaces are forgotten only if they are both old and too many, and stay cleared")
    func forgottenNamespaces() {
        let table = TagFences()
        raise(1...1_000, namespace, in: table)

        table.forgetNamespaces(keeping: 1_000, before: stamp(2_000))
        #expect(table.forgottenCount == 0)
        table.forgetNamespaces(keeping: 100, before: stamp(11))

        #expect(table.forgottenCount == 10)
        #expect(coveredCount(of: 1...1_000, namespace, in: table) == 1_000)
    }

    @Test("A floor of an earlier release covers its bucket and no other")
    func floors() {
        let table = TagFences()

        table.raise(TagFences.Fence(tag: 1 | 5 << 1, stamp: stamp(9), isFloor: true))
        table.raise(TagFences.Fence(tag: (3 + 254) << 8 | 7 << 1, stamp: stamp(9), isFloor: true))

        let numbers: [UInt64] = [0xABCD_0B, 0xABCD_0D, 0x02_0E, 0x03_0E, 0x02_10]
        let covered = numbers.compactMap(TagID.init(rawValue:)).map {
            table.covers(EntryLabel(tags: [$0], basis: stamp(9)))
        }
        #expect(covered == [true, false, true, false, false])
    }

    @Test("The log gives each fence once, in pages, however often it has risen")
    func paging() {
        let (table, copy) = (TagFences(), TagFences())
        raise(1...9_000, { tag($0 % 300) }, in: table)

        var (position, count) = (UInt64(0), 0)
        for _ in 0..<100 where position < table.position {
            let page = table.fences(after: position, limit: 64)
            for fence in page.fences { copy.raise(fence) }
            (position, count) = (page.end, count + page.fences.count)
        }

        #expect(position == 9_000 && count == 300)
        #expect(copy.fences().fences == table.fences().fences && table.byteCount < 128 << 10)
    }

    @Test("Collection frees the memory, keeps what has risen since, and puts earlier loads in doubt")
    func collection() {
        let table = TagFences()
        raise(1...20_000, namespace, in: table)
        raise(20_001...20_010, { namespace($0 - 20_000) }, in: table)

        table.collect(upTo: 20_000)

        #expect(table.count == 10 && table.byteCount < 8 << 10)
        #expect(coveredCount(of: 1...100, namespace, in: table) == 10)
        #expect(table.mayCover(loaded: EntryLabel(tags: [namespace(50)], basis: stamp(20_000))))
        #expect(!table.mayCover(loaded: EntryLabel(tags: [namespace(50)], basis: stamp(20_001))))
    }

    @Test("A reader never misses a fence while the index is replaced")
    func concurrentReader() async {
        let (table, kept) = (TagFences(), EntryLabel(tags: [tag(0)], basis: stamp(1)))
        table.raise(TagFences.Fence(tag: tag(0).rawValue, stamp: stamp(1)))

        async let missCount = (0..<200_000).count { _ in !table.covers(kept) }
        for round in 0..<40 {
            raise(round * 500 + 2...round * 500 + 501, namespace, in: table)
            let position = table.position
            table.raise(TagFences.Fence(tag: tag(0).rawValue, stamp: stamp(round + 2)))
            table.collect(upTo: position)
        }

        #expect(await missCount == 0)
    }
}
