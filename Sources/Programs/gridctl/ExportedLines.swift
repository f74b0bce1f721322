import GridCollections
import GridDeterminism
import GridDocument
import GridIdentity
import GridSnapshotFormat
import GridStore
import GridVersioning

/// Writes the live entries of a snapshot as JSON Lines.
struct ExportedLines {
    private let flushes: FlushFences
    private let tags = TagFences()
    private let now: WallTime

    init(of manifest: SnapshotManifest, at now: WallTime) {
        flushes = manifest.flushFences
        self.now = now
        for fence in manifest.tagFences { tags.raise(fence) }
    }

    /// `nil` for an entry that has expired, or was flushed or invalidated during the save.
    func line(forKey name: Span<UInt8>, _ metadata: EntryMetadata, _ stored: Span<UInt8>) -> String? {
        let (space, label) = (KeySpace(of: name), metadata.isLabelled ? EntryLabel(beginning: stored) : nil)
        guard metadata.isLive(at: now), metadata.version.timestamp > flushes.stamps[Int(space.number)],
            label.map(tags.covers) != true,
            let value = metadata.encoding.expanded(
                stored, maximumByteCount: StoreConfiguration.maximumValueByteCountLimit)
        else { return nil }
        guard
            let content = metadata.collectionKind.map({ fields(ofCollection: value, $0) }) ?? [
                Self.field("value", value)
            ]
        else { return nil }
        let all: [DocumentValue.Field] =
            [Self.field("key", KeySpace.key(named: [UInt8](copying: name)))] + content + [
                .init("database", .number(space.number)), .init("version", .text("\(metadata.version)")),
                .init("expires_at_ms", metadata.expiry.map { .number($0.milliseconds) } ?? .literal("null")),
                .init("tag_hashes", .list((label?.tags ?? []).map { .text(String($0.rawValue, radix: 16)) })),
            ]
        return DocumentValue.map(all).jsonLine + "\n"
    }

    /// The type, and the elements as objects with a member or field and its value or score; `nil` if all fields have expired.
    private func fields(ofCollection flat: [UInt8], _ kind: CollectionKind) -> [DocumentValue.Field]? {
        let listing = CollectionOperation.listing(of: kind, .withExpiries)
        var copy = CollectionCopy(kind, flat: flat, at: now)
        let result = copy?.carryOut(listing.bytes, limit: Int(UInt32.max)).result
        guard result?.hasElements != false else { return nil }
        let elements = result.map { Self.elements(of: kind, listed: $0) } ?? []
        return [.init("type", .text(kind.typeName)), .init("elements", .list(elements))]
    }

    private static func elements(of kind: CollectionKind, listed result: CollectionResult) -> [DocumentValue]
    {
        switch kind {
        case .hash:
            result.listedFields.map { name, value, expiry in
                let expiries: [DocumentValue.Field] =
                    expiry.map { [.init("expires_at_ms", .number($0))] } ?? []
                return .map([field("field", name), field("value", value)] + expiries)
            }
        case .set: result.copiedItems.map { .map([field("member", $0)]) }
        case .list: result.copiedItems.map { .map([field("value", $0)]) }
        case .sortedSet:
            result.listedScores.map {
                .map([field("member", $0.member), .init("score", .text("\($0.score)"))])
            }
        }
    }

    private static func field(_ name: String, _ bytes: [UInt8]) -> DocumentValue.Field {
        String(validating: bytes, as: UTF8.self).map { .init(name, .text($0)) }
            ?? .init(name + "_percent_encoded", .text(PercentCoding.segment(bytes)))
    }
}
