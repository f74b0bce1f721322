private import GridCollections
internal import GridIdentity
internal import GridNode
internal import GridPlacement

extension GridCache {
    /// Which members own which keys, as this member sees it.
    ///
    /// Each key belongs to one of 16,384 slots, those of Redis Cluster; the owners of a slot hold all of its keys.
    public struct Ring: Hashable, Sendable {
        /// Neighbouring slots with the same owners.
        public struct Section: Hashable, Sendable {
            /// The numbers of the slots.
            public let slots: ClosedRange<Int>
            /// The owners, as positions in ``Ring/memberNames``; the first is the primary.
            public let owners: [Int]
        }

        /// How many slots there are.
        public static let slotCount = KeySlot.count

        /// The members that take part in the ring.
        public let memberNames: [String]
        /// All slots, ascending; empty before the member has joined.
        public let sections: [Section]
        /// A fingerprint of the placement: equal on members that agree on it.
        public let fingerprint: UInt64
    }

    /// Where a key is kept.
    public struct Placement: Hashable, Sendable {
        /// The slot of the key: 0 to 16,383.
        public let slot: Int
        /// The names of its owners; the first is the primary.
        public let ownerNames: [String]
    }

    /// Which members own which keys.
    ///
    /// - Complexity: O(slots).
    public var ring: Ring { Ring(replica.ownership.table) }

    /// Where `key` is kept, whether or not it has a value.
    public func placement(of key: some CacheBytes) -> Placement {
        let slot = key.withCacheBytes { KeySlot(of: $0) }
        let table = replica.ownership.table
        return Placement(
            slot: Int(slot.index), ownerNames: table.owners(of: slot).map { table.members[Int($0)].id.name })
    }
}

extension GridCache.Ring {
    fileprivate init(_ table: PlacementTable) {
        var sections: [Section] = []
        var start = 0
        var owners = OwnerList()
        for index in 0..<KeySlot.count where table.ownerCount > 0 {
            let next = table.owners(of: KeySlot(index: UInt16(index)))
            if index > 0, next != owners {
                sections.append(Section(slots: start...index - 1, owners: owners.map(Int.init)))
                start = index
            }
            owners = next
        }
        if table.ownerCount > 0 {
            sections.append(Section(slots: start...KeySlot.count - 1, owners: owners.map(Int.init)))
        }
        self.init(
            memberNames: table.members.map(\.id.name), sections: sections, fingerprint: table.fingerprint)
    }
}
