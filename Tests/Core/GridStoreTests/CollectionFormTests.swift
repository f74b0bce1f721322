import GridStore
import Testing

@Suite("The flat form of a collection")
struct CollectionFormTests {
    private func flatForm(_ kind: CollectionKind, _ members: Range<Int>) -> [UInt8] {
        var copy = CollectionCopy(kind)
        let addition = CollectionOperation.adding(members.map { Array("\($0)".utf8) }, to: kind)
        _ = copy.carryOut(addition.bytes, limit: 1 << 20)
        return copy.flatForm
    }

    @Test(
        "Only a list may repeat a member, whatever the size", arguments: CollectionKind.allCases,
        [1, 60, 150, 1_000])
    func repeatedMember(kind: CollectionKind, count: Int) {
        let (flat, headerByteCount) = (flatForm(kind, 0..<count), 17)
        for member in [0, count / 2, count - 1, count] {
            let extended = flat + flatForm(kind, member..<member + 1).dropFirst(headerByteCount)
            let isAccepted = CollectionCopy(kind, flat: extended) != nil
            #expect(isAccepted == (kind == .list || member == count), "member \(member)")
        }
    }

    @Test(
        "A copy that is edited in place keeps a valid flat form, and leaves its original unchanged",
        arguments: CollectionKind.allCases, [3, 60, 1_000])
    func editInPlace(kind: CollectionKind, count: Int) throws {
        let flat = flatForm(kind, 0..<count)
        let original = try #require(CollectionCopy(kind, flat: flat))
        let (before, member) = (original.flatForm, [Array("1".utf8)])
        var copy = original

        _ = copy.carryOut(CollectionOperation.adding(member, to: kind, number: 7).bytes, limit: 1 << 20)
        _ = copy.carryOut(CollectionOperation.removing(member, from: kind).bytes, limit: 1 << 20)

        var reread = try #require(CollectionCopy(kind, flat: copy.flatForm))
        let counted = reread.carryOut(CollectionOperation(.count, of: kind).bytes, limit: 1 << 20).result
        #expect(Int(counted.number) == (kind == .list ? count : count - 1))
        #expect(original.flatForm == before)
    }
}
