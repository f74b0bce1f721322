private import GridCollections
import GridDeterminism
import GridReplication
import GridStore
import GridVersioning
private import Synchronization

/// The near cache: copies of keys that this node reads and does not own.
///
/// A copy is served until its owner invalidates it, and only while its ``CopySource`` proves that invalidations arrive. An
/// invalidation can overtake the answer that it outdates. So a read reserves the key's place before it is sent, an invalidation
/// removes the reservation, and an answer is kept only if its reservation still exists.
package final class NearCache: Sendable {
    final class Copy: Sendable {
        let key: [UInt8]
        let entry: FoundEntry

        init(key: [UInt8], entry: FoundEntry) {
            self.key = key
            self.entry = entry
        }

        func hasKey(_ other: Span<UInt8>) -> Bool {
            let key = key
            return hasEqualBytes(key.span, other)
        }

        /// The object and each of its three arrays take about 48 bytes beside their contents.
        var byteCount: Int { key.count + entry.value.count + (entry.label?.count ?? 0) + 256 }
    }

    /// Names a reservation; zero names none.
    typealias Ticket = UInt32

    private struct Place: Sendable {
        let source: CopySource
        /// The primary, if the source is another owner; the copy needs its lease too, so that it knows whom to send a recall.
        let primary: CopySource?
        let generation: UInt32
        let ticket: Ticket
        /// `nil` while the place is only reserved.
        var copy: Copy?
        /// The revision of the fences at which none covered the copy.
        var revision = UInt64.max
        /// How many reads the copy has served; it wraps around.
        var readCount: UInt8 = 0
    }

    /// The owners do not see the reads of a copy, so it is reported as hot at this ``Place/readCount``.
    private static let hotReadCount: UInt8 = 4

    package let settings: NearCacheSettings

    private let store: ShardedStore
    private let places: BoundedTable<Place>
    private let lastTicket = Atomic<Ticket>(0)
    private let hits = StripedCounter()
    /// By key hash: the time until which a recalled key may be copied only from its primary.
    private let recallEnds = InlineArray<512, Atomic<UInt64>> { _ in Atomic(0) }

    init(_ settings: NearCacheSettings, beside store: ShardedStore) {
        self.settings = settings
        self.store = store
        places = BoundedTable(seed: store.configuration.hashSeed, maximumCount: settings.capacity)
        followMemoryLimit()
    }

    package var isEnabled: Bool { settings.capacity > 0 && settings.limitInBytes != 0 }

    /// About how much memory the copies take.
    package var byteCount: Int { places.byteCount }

    package var hitCount: UInt64 { hits.total }

    /// The hash by which members name a key to each other.
    static func hash(of key: Span<UInt8>) -> UInt64 {
        var hash = StableHash()
        hash.combine(key)
        return hash.value
    }

    // MARK: Reading

    /// The copy of `key`, if there is one that may serve; only loaders have use for one that `mayBeExpired`.
    @inline(__always)
    func copy(
        ofKey key: Span<UInt8>, mayBeExpired: Bool = false, at now: Instant, hasPassed: (WallTime) -> Bool
    ) -> Copy? {
        guard isEnabled else { return nil }
        let (hash, fences) = (Self.hash(of: key), LabelledEntries(of: store).fences)
        let revision = fences.revision &+ store.flushRevision
        var isHot = false
        defer { if _slowPath(isHot) { HotEntries(of: store).report(key) } }
        return places.use(hash) { place -> Copy? in
            let leaseEnd = min(place.source.wallEnd, place.primary?.wallEnd ?? .maximum)
            guard let copy = place.copy, place.source.generation(at: now) == place.generation,
                place.primary.map({ $0.generation(at: now) != nil }) ?? true, copy.hasKey(key),
                !hasPassed(mayBeExpired ? leaseEnd : min(leaseEnd, copy.entry.expiry ?? leaseEnd))
            else { return nil }
            place.readCount &+= 1
            isHot = place.readCount == Self.hotReadCount
            guard place.revision != revision else { return copy }
            guard copy.entry.parsedLabel.map(fences.covers) != true,
                !store.isFlushed(copy.entry.version, ofKey: key)
            else { return nil }
            place.revision = revision
            return copy
        }
    }

    /// Counts a read that a copy has answered.
    func countHit() { hits.increment() }

    // MARK: Filling

    /// Reserves the place for the answer to a read that is about to be sent to `source`; zero if it will not be kept.
    func reserve(
        _ key: Span<UInt8>, from source: CopySource, behind primary: CopySource? = nil, at now: Instant
    ) -> Ticket {
        let hash = Self.hash(of: key)
        guard let generation = source.generation(at: now),
            primary.map({ $0.generation(at: now) != nil }) ?? true,
            places.admits(hash)
        else { return 0 }
        var ticket = lastTicket.wrappingAdd(1, ordering: .relaxed).newValue
        places.put(hash) { place in
            guard let place, place.copy == nil, place.source === source, place.generation == generation else {
                return Place(source: source, primary: primary, generation: generation, ticket: ticket)
            }
            // Concurrent reads share a reservation, or each would cancel the one before.
            ticket = place.ticket
            return nil
        }
        // Check for a recall after reserving: a recall sets its end first, and then removes the reservation.
        guard primary != nil,
            now.nanoseconds
                < recallEnds[Int(hash % UInt64(recallEnds.count))].load(ordering: .sequentiallyConsistent)
        else { return ticket }
        places.remove(hash)
        return 0
    }

    /// Keeps the answer to a read, if its place is still reserved.
    func keep(_ answer: CacheAnswer, forKey key: Span<UInt8>, _ ticket: Ticket) {
        let hash = Self.hash(of: key)
        guard case .found(let entry) = answer, entry.kind == nil,
            entry.value.count + key.count <= places.maximumValueByteCount
        else { return removeCopy(of: hash) }
        let copy = Copy(key: [UInt8](copying: key), entry: entry)
        places.put(hash, byteCount: copy.byteCount) { place in
            guard var place, place.ticket == ticket, place.copy == nil else { return nil }
            place.copy = copy
            return place
        }
    }

    // MARK: Removing

    /// Removes the copy or reservation of a key that may have changed.
    @inline(__always)
    func removeCopy(ofKey key: Span<UInt8>) {
        if isEnabled { removeCopy(of: Self.hash(of: key)) }
    }

    /// Removes the copy for a write of concern `all`, and until `end` refuses copies from other owners, which may lack the write.
    func recallCopy(of hash: UInt64, until end: Instant) {
        recallEnds[Int(hash % UInt64(recallEnds.count))].max(
            end.nanoseconds, ordering: .sequentiallyConsistent)
        removeCopy(of: hash)
    }

    func removeCopy(of hash: UInt64) {
        guard !PlantedDefect.keptReservation.isPlanted || places.use(hash, { $0.copy }) != nil else { return }
        places.remove(hash)
    }

    /// Frees all copies, or those of one segment that were not read since the last such call.
    func removeAll(unusedInSegment index: Int? = nil) {
        for segment in index.map({ $0..<$0 + 1 }) ?? 0..<BoundedTable<Place>.segmentCount {
            places.removeAll(inSegment: segment, keepingUsed: index != nil)
        }
    }

    /// Frees the copies whose tags were invalidated, which reads otherwise only pass over.
    func removeInvalidated() {
        let fences = LabelledEntries(of: store).fences
        places.removeAll { $0.copy?.entry.parsedLabel.map(fences.covers) == true }
    }

    func followMemoryLimit() {
        places.setLimit(
            min(settings.limitInBytes ?? store.memoryLimitInBytes / 32, store.memoryLimitInBytes / 8))
    }
}
