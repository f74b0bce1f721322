package import GridStore
package import GridVersioning

/// The version that a large string or a collection had before a change: the other owners are sent only what has changed since.
package struct PriorVersion: Hashable, Sendable {
    /// A change of at least this many bytes is sent to one owner per zone, and the zone's other owners get only its version.
    package static var minimumReferencedByteCount: Int { 32 }

    package let version: Version
    /// Whether the changes are sent as a patch, and not as a ``ValueDelta``.
    package let isOfCollection: Bool

    package init(_ version: Version, isOfCollection: Bool) {
        (self.version, self.isOfCollection) = (version, isOfCollection)
    }

    /// `nil` for a string that is now too short for a delta.
    package init?(_ version: Version, byteCount: Int) {
        guard byteCount >= ValueDelta.minimumByteCount else { return nil }
        self.init(version, isOfCollection: false)
    }
}

extension PriorVersion? {
    /// The version from which one delta or patch covers both changes; `nil` if only the whole entry does.
    @inline(__always)
    package func joined(with other: PriorVersion?) -> PriorVersion? {
        guard let self, let other, self.isOfCollection == other.isOfCollection else { return nil }
        return self.version < other.version ? self : other
    }

    /// How much of a collection is sent for this change.
    package var extent: CollectionExtent {
        guard let self, self.isOfCollection else { return .whole }
        return .changes(since: self.version)
    }
}
