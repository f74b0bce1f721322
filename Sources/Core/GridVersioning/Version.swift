private import GridDeterminism
package import GridIdentity

/// What decides which of two writes of one key wins: the later stamp, then the greater origin.
///
/// Replication, repair and handoff keep the version that the write was given, so copying an entry never makes it newer.
///
/// Version vectors were rejected: they would take more memory than a small value does, and a cache has nobody to resolve the
/// conflicts that they detect.
@usableFromInline
package struct Version: Hashable, Sendable {
    /// When the write was accepted, on the accepting node's hybrid clock.
    @usableFromInline
    package let timestamp: HybridTimestamp
    /// Which node accepted it.
    @usableFromInline
    package let origin: OriginTag

    @inlinable
    package init(timestamp: HybridTimestamp, origin: OriginTag) {
        self.timestamp = timestamp
        self.origin = origin
    }

    /// The greatest version with an earlier stamp.
    ///
    /// A tombstone with that version removes every older value of a key, but loses to the write that has this version.
    package var predecessor: Version {
        Version(
            timestamp: HybridTimestamp(packed: max(timestamp.packed, 1) - 1),
            origin: OriginTag(rawValue: .max))
    }

    /// The lowest possible version.
    package static var least: Version { Version(timestamp: .zero, origin: OriginTag(rawValue: 0)) }

    /// The greatest version with the same stamp.
    ///
    /// A tombstone with that version, like one with a ``predecessor``, satisfies ``standsForLoss``.
    package var lost: Version { Version(timestamp: timestamp, origin: OriginTag(rawValue: .max)) }

    /// Whether a tombstone with this version only records that a copy expired or was lost, and not that the key was deleted.
    package var standsForLoss: Bool { origin.rawValue == .max }

    /// This version if it is greater than `other`; otherwise one with the same origin and the stamp after that of `other`.
    package func following(_ other: Version?) -> Version {
        guard let other, other >= self else { return self }
        return Version(timestamp: HybridTimestamp(packed: other.timestamp.packed &+ 1), origin: origin)
    }
}

extension Version: Comparable {
    @inlinable
    package static func < (left: Version, right: Version) -> Bool {
        (left.timestamp.packed, left.origin.rawValue) < (right.timestamp.packed, right.origin.rawValue)
    }

    @inlinable
    package static func == (left: Version, right: Version) -> Bool {
        left.timestamp.packed == right.timestamp.packed && left.origin.rawValue == right.origin.rawValue
    }
}

extension Version: CustomStringConvertible {
    @usableFromInline
    package var description: String { "\(timestamp)@\(origin.rawValue)" }
}

/// A 32-bit stand-in for the identity of the node that accepted a write.
///
/// It is kept in every entry, so it is small. Two nodes may share a tag (about one pair in four thousand million);
/// when their stamps of one key collide as well, the store
/// lets the greater value win, so replicas agree even then.
@usableFromInline
package struct OriginTag: Hashable, Sendable {
    @usableFromInline
    package let rawValue: UInt32

    @inlinable
    package init(rawValue: UInt32) {
        self.rawValue = rawValue
    }

    /// The tag of `node`: the upper half of the stable hash of its name and epoch.
    package init(of node: NodeID) {
        var hash = StableHash()
        hash.combine(node.name)
        hash.combine(node.epoch)
        rawValue = UInt32(truncatingIfNeeded: hash.value >> 32)
    }
}
