import Testing

@testable import GridStore

@Suite("The memory of a collection during one long operation")
struct CollectionPackingTests {
    @Test(
        "It stays near twice the records, and no element is lost", arguments: CollectionKind.allCases,
        [20, 10_000])
    func growth(kind: CollectionKind, memberByteCount: Int) {
        let members = (0..<1_000_000 / memberByteCount).map {
            Array("\($0)".utf8) + [UInt8](repeating: 0x78, count: memberByteCount)
        }
        let value = [UInt8](repeating: 0x80, count: kind == .set ? 0 : 8)
        var editor = CollectionEditor(CollectionBody(kind, base: 1, floor: 0), stamp: 1, notesEffects: false)
        editor.body.prepareRanking()
        var excess = 0

        for member in members {
            ByteView.lend(member.span) { member in
                guard kind != .list else { return editor.insert(member, at: editor.body.count) }
                ByteView.lend(value.span) { _ = editor.put(member, $0) }
            }
            excess = max(excess, editor.body.memory.end - 2 * editor.body.byteCount)
        }

        var held: Set<[UInt8]> = []
        (kind == .sortedSet ? editor.body.header.ranking : editor.body.header.elements).visit(
            in: editor.body.memory
        ) {
            held.insert($0.member.copy).inserted
        }
        #expect(excess <= 256 << 10)
        #expect(held == Set(members))
    }
}
