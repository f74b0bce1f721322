import GridDeterminism
import GridReplication
import GridStore
import GridVersioning
import GridWire
import Testing

@Suite("Collections and locks in messages")
struct CollectionMessageTests {
    /// Requires that `value` is read as it was written, that nothing shorter is read, and that no flipped bit traps.
    private func check<Value: Equatable>(
        _ value: Value, _ writing: (inout WireWriter) -> Void,
        _ reading: (inout WireReader) throws(WireError) -> Value
    ) {
        let written = write(writing)

        #expect(read(written, reading) == .success(value))
        for count in written.indices { #expect((try? read(written.prefix(count), reading).get()) == nil) }
        for bit in 0..<written.count * 8 {
            var flipped = written
            flipped[bit / 8] ^= 1 << (bit % 8)
            _ = read(flipped, reading)
        }
    }

    private func check(_ answer: CacheAnswer) {
        check(answer, { $0.write(answer) }, { reader throws(WireError) in try reader.readUpdateAnswer() })
    }

    @Test("An entry keeps its kind, also when it was emptied", arguments: CollectionKind.allCases)
    func entry(kind: CollectionKind) {
        for metadata in [
            EntryMetadata(version: version(1), expiry: start, encoding: .collection(kind)),
            .tombstone(version: version(1), emptying: kind),
        ] {
            let form = StoredForm(metadata: metadata, bytes: CollectionCopy(kind).flatForm)

            check(
                form, { $0.writeStoredForm(metadata: metadata, stored: form.bytes.span) },
                { reader throws(WireError) in try reader.readStoredForm() })
        }
    }

    @Test(
        "An entry keeps the mark of a lock",
        arguments: [EntryMetadata.Encoding.raw, .lz4(uncompressedByteCount: 9), .labelled(valueByteCount: 9)])
    func claim(encoding: EntryMetadata.Encoding) {
        let metadata = EntryMetadata(version: version(1), expiry: start, encoding: encoding, isClaimed: true)
        let form = StoredForm(metadata: metadata, bytes: [7])

        check(
            form, { $0.writeStoredForm(metadata: metadata, stored: form.bytes.span) },
            { reader throws(WireError) in try reader.readStoredForm() })
    }

    @Test(
        "An operation arrives, and only what changes nothing is a read",
        arguments: [
            (CollectionOperation(.put, of: .hash).appending([1], []), false),
            (CollectionOperation(.range, of: .list, first: .min, second: .max), true),
            (CollectionOperation(.range, of: .sortedSet, .removes), false),
        ])
    func operation(operation: CollectionOperation, isRead: Bool) {
        let update = EntryUpdate(key: [1], condition: .ifVersion(version(1)), operation)

        #expect(update.isRead == isRead)
        check(update, { $0.write(update) }, { reader throws(WireError) in try reader.readEntryUpdate() })
    }

    @Test(
        "What came of an operation arrives",
        arguments: [CollectionResult.Status.done, .wrongKind, .unknownOperation], [Int64.min, -1, 7])
    func result(status: CollectionResult.Status, number: Int64) {
        var (result, update) = (CollectionResult(status, number: number), UpdateResult(version: version(1)))
        let item = bytes("item")
        result.append(item.span)
        (result.hadElements, result.hasElements) = (number < 0, number >= -1)
        update.edit = .collection(result)

        check(.updated(update))
    }

    @Test("A collection that a transaction has read keeps its kind", arguments: CollectionKind.allCases)
    func found(kind: CollectionKind) {
        var entry = FoundEntry(value: [1, 2], version: version(1), expiry: start)
        entry.kind = kind

        check(.decided([.found(entry), .missing]))
    }

    @Test("That a key holds no string arrives")
    func failure() { check(.failed(.notAString)) }

    @Test(
        "Every act of locking arrives",
        arguments: [SlotTransaction.Locking.Act.attempt, .wait, .use, .commit, .release, .check])
    func locking(act: SlotTransaction.Locking.Act) {
        let locking = SlotTransaction.Locking(act, holder: .max - 1, keys: [[1], [2, 3]])

        check(locking, { $0.write(locking) }, { reader throws(WireError) in try reader.readLocking() })
    }
}
