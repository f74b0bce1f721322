package import GridDeterminism
package import GridVersioning

/// Names a snapshot by the hybrid timestamp at which it was begun, so later ones sort later.
package struct SnapshotID: Hashable, Comparable, Sendable, CustomStringConvertible {
    private static let digitCount = 16

    package let rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    package init(_ stamp: HybridTimestamp) { rawValue = stamp.packed }

    /// Reads sixteen lower-case hexadecimal digits.
    package init?(_ text: some StringProtocol) {
        guard let rawValue = UInt64(text, radix: 16), SnapshotID(rawValue: rawValue).description == text
        else { return nil }
        self.rawValue = rawValue
    }

    /// The snapshot that an object was written for, whose name begins with it.
    init?(beginning name: String) { self.init(name.prefix(Self.digitCount)) }

    var following: SnapshotID { SnapshotID(rawValue: rawValue == .max ? .max : rawValue + 1) }

    package var time: WallTime { HybridTimestamp(packed: rawValue).wall }

    package var description: String {
        let digits = String(rawValue, radix: 16)
        return String(repeating: "0", count: Self.digitCount - digits.count) + digits
    }

    package static func < (left: SnapshotID, right: SnapshotID) -> Bool { left.rawValue < right.rawValue }
}
