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
        let fields: [DocumentValue.Field] = [
            Self.field("key", KeySpace.key(named: [UInt8](copying: name))), Self.field("value", value),
            .init("database", .number(space.number)), .init("version", .text("\(metadata.version)")),
            .init("expires_at_ms", metadata.expiry.map { .number($0.milliseconds) } ?? .literal("null")),
            .init("tag_hashes", .list((label?.tags ?? []).map { .text(String($0.rawValue, radix: 16)) })),
        ]
        return DocumentValue.map(fields).jsonLine + "\n"
    }

    private static func field(_ name: String, _ bytes: [UInt8]) -> DocumentValue.Field {
        String(validating: bytes, as: UTF8.self).map { .init(name, .text($0)) }
            ?? .init(name + "_percent_encoded", .text(PercentCoding.segment(bytes)))
    }
}
