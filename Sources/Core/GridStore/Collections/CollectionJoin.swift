import GridDeterminism
import GridVersioning

/// How two states of a key merge when the newer one is a collection.
///
/// Each member of a hash, a set or a sorted set is a last-writer-wins register, and one without a record counts as removed at the floor
/// of its copy. A delete, a string or another kind of collection raises the floor to its stamp. The latest write that left
/// elements gives the expiry.
///
/// If the older state changes the newer one's visible content, the result gets a version above both, so that it replaces both everywhere.
///
/// An older copy can thus still contribute elements. So repair and handoff send an older copy of a collection, where they would
/// drop an older string.
///
/// Source: Shapiro, Preguiça, Baquero, Zawirski, "A comprehensive study of Convergent and Commutative Replicated Data Types" (2011),
/// the LWW-element-set.
struct CollectionJoin {
    private let newer: EntryMetadata
    private let older: EntryMetadata
    /// Whether the result's elements or expiry differ from those of the newer state.
    private var showsOther = false
    /// A hash of the result's elements, computed only if `showsOther`.
    private var digest: UInt64 = 0
    /// Whether anything has changed, including removal records and the floor.
    private(set) var hasChanged = false
    private(set) var expiry: WallTime?

    init(newer: EntryMetadata, older: EntryMetadata) {
        self.newer = newer
        self.older = older
        expiry = newer.expiry
    }

    /// Fields that had expired before the newer write make no difference: owners sweep them at different moments.
    private var time: UInt64 { newer.version.timestamp.wall.milliseconds }

    /// Whether the elements of the older state matter; those that had expired before the newer write do not.
    var needsOlderElements: Bool {
        older.collectionKind == newer.collectionKind && newer.collectionKind?.mergesElements == true
            && older.expiry.map { $0 > newer.version.timestamp.wall } ?? true
            && !PlantedDefect.newerSideOnly.isPlanted
    }

    /// Merges an older state whose elements do not matter.
    mutating func mergeStamp(into body: inout CollectionBody) {
        let stamp = older.version.timestamp.packed
        guard body.kind.mergesElements, older.collectionKind != body.kind, !older.version.standsForLoss,
            stamp > body.floor
        else { return }
        drop(from: &body) { $1.stamp <= stamp }
        body.header.floor = stamp
        hasChanged = true
        settleExpiry(of: &body, offered: InheritedExpiry())
    }

    /// Merges the older collection; it `isIncluded` if a ``CollectionInclusion`` has shown that its elements change nothing.
    mutating func merge(_ other: borrowing CollectionBody, into body: inout CollectionBody, isIncluded: Bool)
    {
        if !isIncluded { mergeElements(of: other, into: &body) }
        if other.floor > body.floor { (body.header.floor, hasChanged) = (other.floor, true) }
        settleExpiry(of: &body, offered: InheritedExpiry(of: older, other.header.inheritedExpiry))
    }

    /// Whether a record of the older collection replaces `own`, other than by the sweep's removal of a field that has expired.
    func isAffected(_ own: CollectionBody.Element?, by element: CollectionBody.Element, floor: UInt64) -> Bool
    {
        Self.isReplaced(own, by: element, floor: floor)
            && (own?.stamp != element.stamp || element.value != nil || own?.value(at: time) != nil)
    }

    private static func isReplaced(
        _ own: CollectionBody.Element?, by element: CollectionBody.Element, floor: UInt64
    ) -> Bool {
        own.map { isEarlier($0, than: element) } ?? (element.stamp > floor)
    }

    private mutating func mergeElements(of other: borrowing CollectionBody, into body: inout CollectionBody) {
        let (floor, otherFloor) = (body.floor, other.floor)
        if other.header.hasExpiries { body.allowExpiries() }
        if otherFloor > 0 { drop(from: &body) { $1.stamp <= otherFloor && other[$0] == nil } }
        other.forEachMember { member, element in
            body.update(member) { own in
                guard Self.isReplaced(own, by: element, floor: floor) else { return nil }
                if own?.value(at: time) != nil || element.value(at: time) != nil { showsOther = true }
                hasChanged = true
                return element
            }
        }
    }

    private mutating func drop(
        from body: inout CollectionBody, where isDropped: (ByteView, CollectionBody.Element) -> Bool
    ) {
        body.dropRecords { member, element in
            guard isDropped(member, element) else { return false }
            if element.value != nil { hasChanged = true }
            if element.value(at: time) != nil { showsOther = true }
            return true
        }
    }

    /// A result without elements has no expiry, but keeps that of its inputs for a later merge.
    private mutating func settleExpiry(of body: inout CollectionBody, offered: InheritedExpiry) {
        let own = InheritedExpiry(of: newer, body.header.inheritedExpiry)
        if offered.stamp > own.stamp {
            (body.header.inheritedExpiry, hasChanged) = (offered, true)
        } else if body.count == 0 {
            body.header.inheritedExpiry = own
        }
        if body.header.inheritedExpiry.stamp != 0 { expiry = body.header.inheritedExpiry.expiry }
        if body.count > 0, expiry != newer.expiry { showsOther = true }
        if showsOther { digest = digest(of: body) }
    }

    private func digest(of body: borrowing CollectionBody) -> UInt64 {
        var sum: UInt64 = 0
        body.forEachMember { member, element in
            guard let value = element.value(at: time) else { return }
            var hash = StableHash()
            member.withSpan { hash.combine($0) }
            value.withSpan { hash.combine($0) }
            if element.expiry != 0 { hash.combine(element.expiry) }
            sum &+= StableHash.mix(hash.value)
        }
        return sum
    }

    /// Within one stamp a removal wins, then the greater value, and then the later expiry.
    private static func isEarlier(_ left: CollectionBody.Element, than right: CollectionBody.Element) -> Bool
    {
        guard left.stamp == right.stamp else { return left.stamp < right.stamp }
        guard let value = left.value else { return false }
        return right.value.map { value.equals($0) ? left.expiry < right.expiry : value.precedes($0) } ?? true
    }

    /// The version of the result; both sides of a merge arrive at the same.
    ///
    /// It depends on the elements too: copies of one version may hold different removals, and then merge to different results.
    var version: Version {
        guard showsOther else { return newer.version }
        let origins = UInt64(newer.version.origin.rawValue) << 32 | UInt64(older.version.origin.rawValue)
        let hash = StableHash.mix(origins ^ StableHash.mix(older.version.timestamp.packed &+ digest))
        return Version(
            timestamp: HybridTimestamp(packed: newer.version.timestamp.packed &+ 1),
            origin: OriginTag(rawValue: UInt32(hash >> 33)))
    }
}
