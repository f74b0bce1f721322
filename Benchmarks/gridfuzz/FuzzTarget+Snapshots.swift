import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSnapshot
import GridSnapshotFormat
import GridStore
import GridWire

/// Reads the bytes as a manifest, as an ancestry, and as a block that a manifest describes; the checksums are right, or nothing else were tried.
func restore(_ bytes: Span<UInt8>, into store: ShardedStore) {
    // Most manifests are malformed.
    _ = try? SnapshotManifest(sealed { $0.writeBytes(bytes) }, named: "fuzzed").parts.map {
        $0.stretches(with: .all)
    }
    let ancestry = sealed(asKind: 5) { writer in
        writer.write(UInt64(1))
        writer.writeBytes(bytes)
    }
    _ = try? SnapshotAncestry(ancestry, named: "fuzzed", of: SnapshotID(rawValue: 1)).layers.map {
        $0.changed.mayContain(ancestry.span)
    }
    guard bytes.count > 2 else { return }
    let block = bytes.extracting(2...)
    let manifest = sealed { writer in
        for _ in 0..<2 { writer.write(UInt64(1)) }
        writer.write(UInt8(0))
        writer.writeText("fuzzed")
        writer.writeCount(1)
        for _ in 0..<KeySpace.count { writer.write(UInt64(0)) }
        // No tag fence; one group of one part of one block.
        for count in [0, 1] { writer.writeCount(count) }
        writer.write(SlotSet.all)
        writer.write(UInt64(0))
        writer.writeCount(1)
        writer.writeText("0000000000000001")
        writer.writeCount(1)
        for slot in [0, KeySlot.count - 1] { writer.write(UInt16(slot)) }
        for count in [Int(bytes[0] % 8), block.count, block.count + Int(bytes[1])] {
            writer.writeCount(count)
        }
        writer.write(checksum(of: block))
    }
    guard
        let stretch = try? SnapshotManifest(manifest, named: "made").parts.first?.stretches(with: .all).first
    else {
        preconditionFailure("a manifest in the documented format is not read")
    }
    let now = Founder.now.wall
    _ = stretch.visit([UInt8](copying: block)) { key, metadata, stored in
        guard metadata.isOfUse(stored, at: now) else { return }
        // Most entries are malformed.
        _ = try? store.merge(stored, forKey: key, in: KeySlot(of: key), metadata: metadata, at: now)
        _ = store.value(forKey: key, store.fingerprint(of: key), at: now)
    }
}

private func sealed(asKind kind: UInt8 = 1, _ content: (inout WireWriter) -> Void) -> [UInt8] {
    var writer = WireWriter()
    for byte in Array("GRIDSNAP".utf8) + [0, 1, kind] { writer.write(byte) }
    content(&writer)
    let written = writer.bytes
    writer.write(checksum(of: written.span))
    return writer.bytes
}

private func checksum(of bytes: Span<UInt8>) -> UInt32 {
    var checksum = CRC32C()
    checksum.combine(bytes)
    return checksum.value
}
