private import GridCollections
import GridDeterminism
package import GridIdentity
package import GridReplication
package import GridVersioning
private import Synchronization

/// Records the keys that clients change or try to change at this node, so that a snapshot can supply the other keys later.
///
/// Tombstones cannot do that: they are collected and evicted, and an `HDEL` or a `SET … XX` of a missing key leaves none.
package struct ChangedKeys: ~Copyable, Sendable {
    /// Not private: Swift 6.3 crashes on that when it compiles the files of the module separately.
    struct Stripe {
        /// Every ``stripeCount``-th word of a ``KeyFilter``; empty before the first key.
        var words: [UInt64] = []
        /// The keys that are being stored from a snapshot right now.
        var refilled: [KeyFilter.Place] = []
    }

    private static var stripeCount: Int { 64 }

    private let stripes = InlineArray<64, Locked<Stripe>> { _ in Locked(Stripe()) }
    /// The packed timestamp after which an entry from a handoff or repair counts as a change; `.max` while not recording.
    private let since = Atomic(UInt64.max)
    private let placed = Locked((present: [NodeID](), former: [NodeID]()))

    @inline(__always)
    var isRecording: Bool { since.load(ordering: .acquiring) != .max }

    /// The members that have owned slots during the recording, each of which has seen a part of the changes.
    package var hosts: [NodeID] { placed.withLock { $0.former + $0.present } }

    package var filter: KeyFilter {
        var filter = KeyFilter()
        for number in stripes.indices {
            for (index, word) in stripes[number].withLock({ $0.words }).enumerated() {
                filter.insert(word, at: index * Self.stripeCount + number)
            }
        }
        return filter
    }

    /// Begins or continues to record; an entry of a handoff or a repair counts as a change if it is stamped after `stamp`.
    ///
    /// So the record misses an earlier write if an overflowing outbox dropped it, and a repair delivers it later.
    package func record(since stamp: HybridTimestamp) { since.store(stamp.packed, ordering: .releasing) }

    /// Whether an entry of a peer counts as a change by its stamp alone.
    func isRecent(_ stamp: HybridTimestamp) -> Bool { stamp.packed > since.load(ordering: .acquiring) }

    /// Stops, and forgets what was recorded.
    package func reset() {
        since.store(.max, ordering: .releasing)
        for number in stripes.indices { stripes[number].withLock { $0.words = [] } }
        placed.withLock { $0.former = [] }
    }

    /// Runs `store` unless the key has changed; changes of the key wait until it returns.
    package func ifUnchanged(_ key: Span<UInt8>, _ store: () -> Void) {
        let place = KeyFilter.Place(of: key)
        let (number, index) = (place.index % Self.stripeCount, place.index / Self.stripeCount)
        let isUnchanged = stripes[number].withLock { stripe in
            guard isRecording, stripe.words.isEmpty || stripe.words[index] & place.mask != place.mask else {
                return false
            }
            stripe.refilled.append(place)
            return true
        }
        guard isUnchanged else { return }
        store()
        stripes[number].withLock { stripe in
            if let position = stripe.refilled.firstIndex(of: place) { stripe.refilled.remove(at: position) }
        }
    }

    /// Called before a change looks at the entry; returns `false` when it has to wait, because the key is being refilled.
    @inline(never)
    @discardableResult
    func note(_ key: Span<UInt8>) -> Bool {
        let place = KeyFilter.Place(of: key)
        return stripes[place.index % Self.stripeCount].withLock { stripe in
            guard isRecording else { return true }
            if stripe.words.isEmpty {
                stripe.words = Array(repeating: 0, count: KeyFilter.wordCount / Self.stripeCount)
            }
            stripe.words[place.index / Self.stripeCount] |= place.mask
            return !stripe.refilled.contains(place)
        }
    }

    /// Notes an entry of a peer, unless it is so old that a handoff or a repair may have brought it.
    @inline(never)
    func note(_ key: Span<UInt8>, stamped stamp: HybridTimestamp) {
        if isRecent(stamp) { note(key) }
    }

    /// Records the members that own slots under a new placement.
    func note(hosts: [NodeID]) {
        placed.withLock { placed in
            if isRecording { placed.former = (placed.former + placed.present).filter { !hosts.contains($0) } }
            placed.present = hosts
        }
    }
}
