import GridReplication
import GridVersioning
import Testing

@testable import GridSidecar

@Suite("Reading one's own writes")
struct OwnWritesTests {
    private let key = Array("key".utf8)

    private func version(_ number: UInt64) -> Version {
        Version(timestamp: HybridTimestamp(packed: number), origin: OriginTag(rawValue: 1))
    }

    private func note(
        _ update: EntryUpdate, _ version: Version?, in writes: inout OwnWrites, isOwner: Bool = true,
        held: Version? = nil
    ) {
        let answer = CacheAnswer.updated(UpdateResult(version: version))
        writes.note(.update(update, concern: .one), answer, owns: { _ in isOwner }) { _, version in
            held.map { $0 >= version } ?? false
        }
    }

    @Test("A read wants nothing older than the latest change of its key")
    func floor() {
        var writes = OwnWrites()
        let deletion = EntryUpdate(key: key, condition: .ifPresent, value: .delete)
        for number in [UInt64(5), 9, 7] { note(deletion, version(number), in: &writes) }
        note(deletion, nil, in: &writes)

        #expect(
            writes.raised(.read(key: key, level: .one)) == .read(key: key, level: .one, floor: version(9)))
        let other = CacheRequest.read(key: [1], level: .one)
        #expect(writes.raised(other) == other)
    }

    @Test(
        "What this node has written itself needs no care, and what it passed on does",
        arguments: [true, false])
    func blindWrites(isOwner: Bool) {
        var writes = OwnWrites()
        note(EntryUpdate(key: key, value: .store([])), version(5), in: &writes, isOwner: isOwner)

        let floor = isOwner ? nil : version(5)
        #expect(writes.raised(.read(key: key, level: .one)) == .read(key: key, level: .one, floor: floor))
    }

    @Test("A change that an owner has decided needs no care once this node has it", arguments: [4, 5, 6])
    func heldWrites(held: UInt64) {
        var writes = OwnWrites()
        let sum = EntryUpdate(key: key, value: .edit(.add(1)), expiry: .keep)
        note(sum, version(5), in: &writes, held: version(held))

        #expect(writes.awaitsCopies == (held < 5))
        writes.forgetCopies { _, _ in true }
        #expect(!writes.awaitsCopies)
    }

    @Test("Only the latest changes are remembered")
    func capacity() {
        var writes = OwnWrites()
        for number in UInt8(0)..<100 {
            note(
                EntryUpdate(key: [number], value: .delete), version(UInt64(number)), in: &writes,
                isOwner: false)
        }

        let remembered = (UInt8(0)..<100).filter { number in
            let read = CacheRequest.read(key: [number], level: .one)
            return writes.raised(read) != read
        }
        #expect(remembered == Array(36..<100))
    }
}
