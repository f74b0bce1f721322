internal import GridDeterminism
package import GridVersioning

/// Identifies one write; a read on any member can require at least this version.
///
///     let version = try await cache.set("profile:7", to: profile)
///     // In another process, which was sent `version.description`:
///     let seen = try await other.get("profile:7", atLeast: EntryVersion(text))
///
/// Versions of one key are ordered as the writes are; the greatest wins.
public struct EntryVersion: Hashable, Sendable {
    let core: Version

    package init(_ core: Version) {
        self.core = core
    }
}

extension EntryVersion: Comparable {
    /// Whether `left` was written before `right`.
    public static func < (left: EntryVersion, right: EntryVersion) -> Bool { left.core < right.core }
}

extension EntryVersion: LosslessStringConvertible {
    /// The version as text of at most 25 characters, for a header, a cookie or a message.
    public var description: String {
        String(core.timestamp.packed, radix: 16) + "-" + String(core.origin.rawValue, radix: 16)
    }

    /// Reads what ``description`` gives; returns `nil` for anything else.
    public init?(_ description: String) {
        let parts = description.split(separator: "-", omittingEmptySubsequences: false)
        guard parts.count == 2, let packed = UInt64(parts[0], radix: 16),
            let origin = UInt32(parts[1], radix: 16)
        else { return nil }
        core = Version(timestamp: HybridTimestamp(packed: packed), origin: OriginTag(rawValue: origin))
        guard self.description == description else { return nil }
    }
}
