private import GridCollections
package import GridDeterminism
private import GridVersioning

/// Names a snapshot by the time at which it was begun, so later ones sort later.
///
///     ┌──────────────┬──────────────────┬──────────────────┐
///     │ milliseconds │ cluster, not 0   │ writer           │
///     │ 48           │ 8                │ 8                │
///     └──────────────┴──────────────────┴──────────────────┘
///
/// The widths are in bits. The first field is Unix time. The other two are hashes of names, which keep apart the objects of
/// clusters and coordinators that share a location. IDs of release 0.2.0 have a counter there, which is mostly below 256. Object
/// names contain the ID as 16 hexadecimal digits.
package struct SnapshotID: Hashable, Comparable, Sendable, CustomStringConvertible {
    private static let digitCount = 16

    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    /// An ID that is later than `latest`.
    package init(after latest: SnapshotID?, at wall: WallTime, ofCluster cluster: String, writer: UInt64) {
        let milliseconds = max(wall.milliseconds, latest.map { $0.time.milliseconds + 1 } ?? 0)
        rawValue = min(milliseconds, UInt64.max >> 16) << 16 | Self.mark(of: cluster) << 8 | writer & 0xFF
    }

    /// Reads sixteen lower-case hexadecimal digits.
    package init?(_ text: some StringProtocol) {
        guard let rawValue = UInt64(text, radix: 16), SnapshotID(rawValue: rawValue).description == text
        else { return nil }
        self.rawValue = rawValue
    }

    /// Reads the ID at the beginning of an object's name.
    package init?(beginning name: String) { self.init(name.prefix(Self.digitCount)) }

    /// Whether the ID may be one of `cluster`; this attributes the objects that no manifest lists.
    package func mayBelong(to cluster: String) -> Bool {
        [0, Self.mark(of: cluster)].contains(rawValue >> 8 & 0xFF)
    }

    package var time: WallTime { HybridTimestamp(packed: rawValue).wall }

    package var description: String { rawValue.paddedHexadecimal }

    package static func < (left: SnapshotID, right: SnapshotID) -> Bool { left.rawValue < right.rawValue }

    private static func mark(of cluster: String) -> UInt64 {
        var hash = StableHash()
        hash.combine(cluster)
        return 1 + hash.value % 255
    }
}
