package import GridReplication
import GridWire

/// Which snapshots a snapshot descends from, and which of their entries belong to it as well.
///
/// The content of the object `ancestry/ID`:
///
///     u64     ID
///     list of ancestors
///       u64     ID
///       count   entries that a descendant needs to replace it; 0 if it is replaced
///     count   number of members that held the layers
///     list of layers, the latest first
///       list of parts (see SnapshotPart)
///       filter of the changed keys (see ChangeRecords)
package struct SnapshotAncestry: Hashable, Sendable {
    struct Ancestor: Hashable, Sendable {
        let id: SnapshotID
        /// How many entries a descendant needs to replace it, after entries may have been lost; zero once it is replaced.
        var neededEntryCount = 0
    }

    /// Parts whose entries are valid, except for the keys in the filter `changed`.
    package struct Layer: Hashable, Sendable {
        package var parts: [SnapshotPart]
        package var changed = KeyFilter()

        package var entryCount: Int { parts.reduce(0) { $0 + $1.entryCount } }
    }

    /// A restore reads every layer, so the oldest ones beyond this are dropped.
    static let maximumLayerCount = 4

    var ancestors: [Ancestor] = []
    /// How many members held the layers.
    package var memberCount = 0
    /// The latest first.
    package var layers: [Layer] = []

    func replaces(_ id: SnapshotID) -> Bool { ancestors.contains(Ancestor(id: id)) }

    func sealed(for id: SnapshotID) -> [UInt8] {
        Envelope.ancestry.sealing { writer in
            writer.write(id.rawValue)
            writer.writeCount(ancestors.count)
            for ancestor in ancestors {
                writer.write(ancestor.id.rawValue)
                writer.writeCount(ancestor.neededEntryCount)
            }
            writer.writeCount(memberCount)
            writer.writeCount(layers.count)
            for layer in layers {
                writer.writeCount(layer.parts.count)
                for part in layer.parts { part.write(to: &writer) }
                layer.changed.write(to: &writer)
            }
        }
    }
}

extension SnapshotAncestry {
    /// Reads the contents of the object `name`.
    package init(_ bytes: [UInt8], named name: String, of id: SnapshotID) throws(SnapshotError) {
        self = try Envelope.ancestry.open(bytes, named: name) { (reader) throws(WireError) in
            let (found, most) = (try reader.readUInt64(), SnapshotManifest.maximumCount)
            guard found == id.rawValue else { throw .invalidValue(field: "snapshot", value: found) }
            var ancestry = SnapshotAncestry()
            for _ in 0..<(try reader.readCount(of: "ancestors", maximum: most)) {
                ancestry.ancestors.append(
                    Ancestor(
                        id: SnapshotID(rawValue: try reader.readUInt64()),
                        neededEntryCount: try reader.readCount(of: "entries", maximum: 1 << 46)))
            }
            ancestry.memberCount = try reader.readCount(of: "members", maximum: Int(UInt16.max))
            for _ in 0..<(try reader.readCount(of: "layers", maximum: Self.maximumLayerCount)) {
                var parts: [SnapshotPart] = []
                for _ in 0..<(try reader.readCount(of: "parts", maximum: most)) {
                    parts.append(try SnapshotPart(from: &reader))
                }
                ancestry.layers.append(Layer(parts: parts, changed: try KeyFilter(from: &reader)))
            }
            return ancestry
        }
    }
}
