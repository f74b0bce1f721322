import GridIdentity
import GridReplication
import Testing

@testable import GridSnapshotFormat

@Suite("The records of changed keys")
struct ChangeRecordsTests {
    /// What two members of release 0.3.0 wrote after a `SET changed 1`.
    private static let stored = [
        "changes/01a2fdac6ab9ec58-b9699458a742bb9c":
            "47524944534e415000010701a2fdac7beaecf402b9699458a742bb9cb05c4f134a788efa01d072100000800000000014a248fa",
        "changes/01a2fdac6ab9ec58-b05c4f134a788efa":
            "47524944534e415000010701a2fdac7c40ec5802b9699458a742bb9cb05c4f134a788efa01d0721000008000000000850cb815",
    ]

    @Test("The records of release 0.3.0 tell which key has changed")
    func storedRecords() async throws {
        let shelf = SnapshotShelf(MemoryStore())
        for (name, text) in Self.stored {
            let digits = text.compactMap(\.hexDigitValue)
            let bytes = stride(from: 0, to: digits.count, by: 2).map {
                UInt8(digits[$0] << 4 | digits[$0 + 1])
            }
            try shelf.put(bytes, to: name)
        }
        let base = SnapshotID(rawValue: 0x01a2_fdac_6ab9_ec58)
        let hosts = [
            NodeID(name: "a", epoch: 1_799_552_265_164), NodeID(name: "b", epoch: 1_799_552_268_389),
        ]

        let changed = try await ChangeRecords(shelf: shelf, base: base).read(of: hosts, after: base) {
            (read) throws(SnapshotError) in try read()
        }

        let found = ["changed", "unchanged"].map { name in
            let key = Array(name.utf8)
            return changed?.mayContain(key.span)
        }
        #expect(found == [true, false])
    }
}
