import GridCollections
import GridDeterminism
import GridDocument
import GridIdentity
import GridSnapshot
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
        let content =
            metadata.collectionKind.map { Self.fields(ofCollection: value, $0) } ?? [
                Self.field("value", value)
            ]
        let fields: [DocumentValue.Field] =
            [Self.field("key", KeySpace.key(named: [UInt8](copying: name)))] + content + [
                .init("database", .number(space.number)), .init("version", .text("\(metadata.version)")),
                .init("expires_at_ms", metadata.expiry.map { .number($0.milliseconds) } ?? .literal("null")),
                .init("tag_hashes", .list((label?.tags ?? []).map { .text(String($0.rawValue, radix: 16)) })),
            ]
        return DocumentValue.map(fields).jsonLine + "\n"
    }

    /// The type, and the elements as objects with a member or field and its value or score.
    private static func fields(ofCollection flat: [UInt8], _ kind: CollectionKind) -> [DocumentValue.Field] {
        let hasValues = kind == .hash || kind == .sortedSet
        let listing = CollectionOperation.listing(of: kind, .withExpiries)
        var copy = CollectionCopy(kind, flat: flat)
        let result = copy?.carryOut(listing.bytes, limit: Int(UInt32.max)).result
        let (items, hasExpiries) = (result?.copiedItems ?? [], kind == .hash && result?.number == 1)
        let elements = stride(from: 0, to: items.count, by: hasExpiries ? 3 : hasValues ? 2 : 1).map {
            index -> DocumentValue in
            switch kind {
            case .hash:
                let expiry = hasExpiries ? UInt64(String(decoding: items[index + 2], as: UTF8.self)) ?? 0 : 0
                return .map(
                    [field("field", items[index]), field("value", items[index + 1])]
                        + (expiry == 0 ? [] : [.init("expires_at_ms", .number(expiry))]))
            case .set: return .map([field("member", items[index])])
            case .list: return .map([field("value", items[index])])
            case .sortedSet:
                let bytes = items[index + 1]
                return .map([
                    field("member", items[index]),
                    .init("score", .text("\(Score(bytes: bytes.span)?.number ?? 0)")),
                ])
            }
        }
        return [.init("type", .text(kind.typeName)), .init("elements", .list(elements))]
    }

    private static func field(_ name: String, _ bytes: [UInt8]) -> DocumentValue.Field {
        String(validating: bytes, as: UTF8.self).map { .init(name, .text($0)) }
            ?? .init(name + "_percent_encoded", .text(PercentCoding.segment(bytes)))
    }
}
