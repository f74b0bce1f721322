private import GridCollections
package import GridDeterminism
package import GridReplication
import GridVersioning
private import Synchronization

/// Copies of keys that this node does not own and is asked for again and again.
///
/// A copy serves reads for a short time only. Earlier than that it goes when the owner that it came from tells that the key
/// has changed; this node has asked for that news with the read. News can overtake the answer that it makes out of date, so
/// it is remembered as the least version that is still worth keeping.
///
/// A key is copied when it is read for the second time in a short while. Each key has one place, by its hash: a key that
/// finds another one there takes the place.
package final class HotCache: Sendable {
    private struct Copy: Sendable {
        let key: [UInt8]
        let entry: FoundEntry
        let keptAt: WallTime

        /// Each of the two arrays takes about 48 bytes beside its own.
        var byteCount: Int { key.count + entry.value.count + 96 }
    }

    /// What is known of the keys that share a place.
    private struct Place: Sendable {
        var copy: Copy?
        /// The key that was read last, by a part of its hash.
        var latestReader: UInt32 = 0
        /// Of which key there was news, and its version then.
        var news: (hash: UInt64, version: Version)?
    }

    private static let segmentCount = 16
    /// Larger values are not copied: they cost more memory than time.
    package static let maximumValueByteCount = 64 << 10

    /// For how long a copy serves.
    private let lifetime: Duration
    private let placesPerSegment: Int
    private let copiedByteCount = Atomic(0)
    private let segments: InlineArray<16, Locked<[Place]>>

    /// Makes a cache of about `capacity` copies; none if it is zero.
    package init(capacity: Int = 0, lifetime: Duration = .seconds(1)) {
        precondition(capacity >= 0 && lifetime > .zero, "a cache of \(capacity) copies for \(lifetime)")
        self.lifetime = lifetime
        placesPerSegment = (capacity + Self.segmentCount - 1) / Self.segmentCount
        segments = InlineArray { _ in Locked([]) }
    }

    package var isEnabled: Bool { placesPerSegment > 0 }

    /// About how much memory the places and the copies take.
    var byteCount: Int {
        Self.segmentCount * placesPerSegment * MemoryLayout<Place>.stride
            + copiedByteCount.load(ordering: .relaxed)
    }

    /// Gives the memory of copies back that serve no more.
    ///
    /// - Complexity: O(capacity) if there are any copies.
    func removeOldCopies(at wall: WallTime) {
        for segment in segments.indices where copiedByteCount.load(ordering: .relaxed) > 0 {
            segments[segment].withLock { places in
                for index in places.indices
                where places[index].copy.map({ $0.keptAt + lifetime <= wall }) ?? false {
                    put(nil, into: &places[index])
                }
            }
        }
    }

    /// The entry of `key`, if there is a copy that may still serve.
    package func entry(forKey key: Span<UInt8>, at wall: WallTime) -> FoundEntry? {
        guard isEnabled else { return nil }
        return withPlace(of: Self.hash(of: key)) { place in
            guard let copy = place.copy, copy.key.count == key.count,
                key.indices.allSatisfy({ key[$0] == copy.key[$0] }), copy.keptAt <= wall,
                wall < copy.keptAt + lifetime, copy.entry.expiry.map({ wall < $0 }) ?? true
            else { return nil }
            return copy.entry
        }
    }

    /// Notes that the key was read; returns whether it is worth a copy.
    func noteRead(of key: Span<UInt8>) -> Bool {
        guard isEnabled else { return false }
        let hash = Self.hash(of: key)
        return withPlace(of: hash) { place in
            let reader = UInt32(truncatingIfNeeded: hash >> 32) | 1
            defer { place.latestReader = reader }
            return place.latestReader == reader
        }
    }

    /// Keeps what an owner answered just now, unless there has been news of the key since, or all copies would take too many bytes.
    func keep(_ entry: FoundEntry, forKey key: [UInt8], at wall: WallTime, within limit: Int = .max) {
        guard isEnabled, entry.value.count <= Self.maximumValueByteCount else { return }
        let hash = Self.hash(of: key.span)
        withPlace(of: hash) { place in
            if let news = place.news, news.hash == hash, entry.version < news.version { return }
            let copy = Copy(key: key, entry: entry, keptAt: wall)
            put(nil, into: &place)
            if copiedByteCount.load(ordering: .relaxed) + copy.byteCount <= limit { put(copy, into: &place) }
        }
    }

    /// The key has come to a version.
    @inline(__always)
    func hearNews(ofKey key: Span<UInt8>, _ version: Version) {
        if isEnabled { hearNews(of: Self.hash(of: key), version) }
    }

    /// The key with this hash has come to a version.
    func hearNews(of hash: UInt64, _ version: Version) {
        guard isEnabled else { return }
        withPlace(of: hash) { place in
            // News may overtake each other, too.
            if let news = place.news, news.hash == hash, version < news.version { return }
            place.news = (hash, version)
            if let copy = place.copy, Self.hash(of: copy.key.span) == hash, copy.entry.version < version {
                put(nil, into: &place)
            }
        }
    }

    /// A change has found the key otherwise than its copy may say.
    func removeCopy(ofKey key: Span<UInt8>) {
        guard isEnabled else { return }
        withPlace(of: Self.hash(of: key)) { put(nil, into: &$0) }
    }

    static func hash(of key: Span<UInt8>) -> UInt64 {
        var hash = StableHash()
        hash.combine(key)
        return hash.value
    }

    private func put(_ copy: Copy?, into place: inout Place) {
        copiedByteCount.add((copy?.byteCount ?? 0) - (place.copy?.byteCount ?? 0), ordering: .relaxed)
        place.copy = copy
    }

    private func withPlace<Result>(of hash: UInt64, _ body: (inout Place) -> Result) -> Result {
        segments[Int(hash % UInt64(Self.segmentCount))].withLock { places in
            if places.isEmpty { places = [Place](repeating: Place(), count: placesPerSegment) }
            return body(&places[Int(hash >> 8 % UInt64(placesPerSegment))])
        }
    }
}
