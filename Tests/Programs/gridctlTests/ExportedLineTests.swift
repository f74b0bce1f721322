import GridDeterminism
import GridStore
import GridVersioning
import Testing

@testable import GridSnapshotFormat
@testable import gridctl

@Suite("The export of a snapshot")
struct ExportedLineTests {
    @Test(
        "A collection is exported with its type and its elements",
        arguments: [
            (
                CollectionKind.hash,
                #""type": "hash", "elements": [{"field": "a", "value_percent_encoded": "%FF"}]"#
            ),
            (.set, #""type": "set", "elements": [{"member": "a"}]"#),
            (.sortedSet, #""type": "zset", "elements": [{"member": "a", "score": "1.5"}]"#),
            (.list, #""type": "list", "elements": [{"value": "a"}, {"value_percent_encoded": "%FF"}]"#),
        ])
    func collection(kind: CollectionKind, fields: String) {
        let (now, key) = (WallTime(milliseconds: 1_700_000_000_000), Array("k".utf8))
        var addition = CollectionOperation(kind == .list ? .push : .put, of: kind).appending(Array("a".utf8))
        if kind == .sortedSet {
            addition.append(Score(1.5))
        } else if kind != .set {
            addition = addition.appending([0xFF])
        }
        var copy = CollectionCopy(kind)
        _ = copy.carryOut(addition.bytes, limit: 1_000)
        let version = Version(
            timestamp: HybridTimestamp(wall: now, counter: 0), origin: OriginTag(rawValue: 1))
        let lines = ExportedLines(
            of: SnapshotManifest(id: SnapshotID(rawValue: 7), clusterName: "c"), at: now)
        let flat = copy.flatForm

        let line = lines.line(
            forKey: key.span, EntryMetadata(version: version, encoding: .collection(kind)), flat.span)

        #expect(line?.hasPrefix(#"{"key": "k", \#(fields), "database": 0, "#) == true, "\(line ?? "")")
    }
}
