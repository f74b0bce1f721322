import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// What the stores of a world hold and have evicted of one key: the evidence beside the replies.
struct KeyCopies {
    /// A live entry at an owner.
    struct Copy {
        fileprivate let life: MemberLife
        fileprivate let version: Version
        fileprivate let evictionCount: Int
    }

    let bytes: [UInt8]
    let space: KeySpace
    private let slot: KeySlot

    init(_ bytes: [UInt8]) {
        self.bytes = bytes
        space = KeySpace(of: bytes.span)
        slot = KeySlot(of: bytes.span)
    }

    /// The members that take themselves for owners.
    func owners(in world: World) -> [MemberLife] {
        world.members.compactMap(\.life).filter { $0.replica.owns(slot) }
    }

    /// The entries that owners can serve now.
    func served(in world: World) -> [Copy] {
        owners(in: world).compactMap { life in
            guard let metadata = metadata(at: life), !metadata.isTombstone else { return nil }
            return Copy(life: life, version: metadata.version, evictionCount: life.evictions[slot].count)
        }
    }

    /// The newest of `copies` whose holder is still an owner and has evicted nothing of the slot since.
    func newestKept(of copies: [Copy]) -> Version? {
        copies.filter { copy in
            !copy.life.isOver && copy.life.replica.owns(slot)
                && copy.life.evictions[slot].count == copy.evictionCount
        }.map(\.version).max()
    }

    /// The latest stamp of the slot that any process may have evicted.
    func evictedThrough(in world: World) -> HybridTimestamp? {
        world.inspector.lives.compactMap { life in
            let stamp = life.replica.store.evictedStamp(in: slot)
            let noted = life.evictions[slot].clockOfLiveEntry
            return stamp == 0 ? noted : max(noted ?? .zero, HybridTimestamp(packed: stamp))
        }.max()
    }

    /// The state of the key, if every owner holds the newest version or may have evicted it.
    ///
    /// `asksFormerOwners`: whether no other member may hold an older version either.
    func agreedState(in world: World, at point: KeyEvent.Point, asksFormerOwners: Bool) -> KeyState? {
        let lives = world.members.compactMap(\.life)
        guard let newest = lives.compactMap({ metadata(at: $0)?.version }).max() else {
            return .initial(nil, version: nil, at: point)
        }
        if asksFormerOwners, lives.contains(where: { metadata(at: $0)?.version ?? newest < newest }) {
            return nil
        }
        let mayBeEvicted = evictedThrough(in: world).map { newest.timestamp <= $0 } ?? false
        let owners = owners(in: world)
        guard owners.allSatisfy({ metadata(at: $0).map { $0.version == newest } ?? mayBeEvicted }),
            // An owner whose clock is ahead may have swept the value already, and left a tombstone of the same version.
            let holder = owners.first(where: { metadata(at: $0)?.isTombstone == false })
                ?? owners.first(where: { metadata(at: $0) != nil })
        else { return nil }
        let value = holder.replica.store.withStoredEntry(forKey: bytes.span, in: slot) { metadata, stored in
            world.inspector.value(of: metadata, stored).map { ModelValue(bytes: $0, expiry: metadata.expiry) }
        }
        return .initial(value ?? nil, version: newest, at: point)
    }

    private func metadata(at life: MemberLife) -> EntryMetadata? {
        life.replica.store.metadata(forKey: bytes.span, in: slot)
    }
}
