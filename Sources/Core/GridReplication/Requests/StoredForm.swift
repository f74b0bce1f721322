private import GridCollections
import GridDeterminism
package import GridStore
import GridVersioning

/// A copy of what a replica holds under a key: the metadata and the bytes as they are stored.
package struct StoredForm: Hashable, Sendable {
    package let metadata: EntryMetadata
    package let bytes: [UInt8]

    package init(metadata: EntryMetadata, bytes: [UInt8]) {
        self.metadata = metadata
        self.bytes = bytes
    }

    package init(metadata: EntryMetadata, copying stored: Span<UInt8>) {
        self.metadata = metadata
        bytes = [UInt8](copying: stored)
    }

    /// The value itself, or `nil` when it is longer than `maximumByteCount` or the bytes are not what the metadata says.
    ///
    /// Bytes that are not compressed are shared and not copied.
    package func value(maximumByteCount: Int) -> [UInt8]? {
        if case .raw = metadata.encoding { return bytes.count <= maximumByteCount ? bytes : nil }
        return metadata.encoding.expanded(bytes.span, maximumByteCount: maximumByteCount)
    }

    /// Whether it stands for a large collection, and has none of its elements.
    package var isOutline: Bool { metadata.isCollection && bytes.isEmpty }

    /// Whether it stands for a collection that has to be fetched in parts.
    package var isReference: Bool { CollectionExtent.isReference(metadata, bytes.span) }

    package var label: EntryLabel? { metadata.isLabelled ? EntryLabel(beginning: bytes.span) : nil }

    /// When the entry is of no more use: at its expiry, unless its label keeps it.
    var end: WallTime? {
        guard metadata.isLabelled else { return metadata.expiry }
        return metadata.expiry.map { EntryLabel.end(beginning: bytes.span, expiringAt: $0) }
    }
}
