package import GridDeterminism
package import GridVersioning

/// What a label remembers of a value for memcached clients, across changes that do not write the value.
package struct ItemMark: Hashable, Sendable {
    /// A member's right to load the value until `end`.
    package struct Lease: Hashable, Sendable {
        package let holder: OriginTag
        package let end: WallTime

        package init(holder: OriginTag, end: WallTime) {
            self.holder = holder
            self.end = end
        }
    }

    /// The stamp of the write that stored the value, which is its CAS token; zero for the stamp of the entry's version.
    package var writeStamp: HybridTimestamp
    /// Whether the value is known to be out of date.
    ///
    /// It is served all the same.
    package var isStale: Bool
    package var lease: Lease?

    package init(writeStamp: HybridTimestamp = .zero, isStale: Bool = false, lease: Lease? = nil) {
        self.writeStamp = writeStamp
        self.isStale = isStale
        self.lease = lease
    }
}

extension EntryLabel.Mark {
    /// The lease, whether a loader or a memcached client took it; it may have ended.
    package var heldLease: ItemMark.Lease? {
        switch self {
        case .lease(let holder, let end): ItemMark.Lease(holder: holder, end: end)
        case .item(let item): item.lease
        case .absence: nil
        }
    }
}
