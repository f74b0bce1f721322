private import GridCollections
package import GridDeterminism
import GridIdentity
package import GridStore
import GridVersioning
private import Synchronization

/// The tag fences of this node, and the observers to notify when one rises; all threads share it.
package final class TagKeeper: Sendable {
    package let fences: TagFences
    package let collector = FenceCollector()

    private let clock: HybridLogicalClock
    private let waits: KeyWaits
    private let changeWatch: ChangeWatch
    private let isExchangeClaimed = Atomic(false)
    /// Members that have missed an invalidation.
    private let missed = Locked<[NodeID]>([])
    private let invalidations = Atomic<UInt64>(0)

    init(store: ShardedStore, clock: HybridLogicalClock, waits: KeyWaits, changeWatch: ChangeWatch) {
        fences = LabelledEntries(of: store).fences
        self.clock = clock
        self.waits = waits
        self.changeWatch = changeWatch
    }

    /// How many times a fence has risen by an invalidation, or by an exchange.
    package var invalidationCount: UInt64 { invalidations.load(ordering: .relaxed) }

    /// The label for a value that is read from its origin after this call.
    package func label(_ tags: [TagID], staleWindow: Duration, at wall: WallTime) -> EntryLabel {
        let label = EntryLabel(tags: tags, basis: clock.stamp(at: wall), staleWindow: staleWindow)
        fences.note(basis: label.basis, of: tags)
        return label
    }

    /// Merges fences into the known ones; returns `false`, having done nothing, when they are too far ahead of the clock.
    func raise(_ raised: [TagFences.Fence], at wall: WallTime) -> Bool {
        guard let latest = raised.lazy.map(\.stamp).max() else { return true }
        guard (try? clock.observe(latest, at: wall)) != nil else { return false }
        let risen = raised.filter { fences.raise($0) }
        guard !risen.isEmpty else { return true }
        invalidations.add(UInt64(risen.count), ordering: .relaxed)
        waits.noteInvalidation(of: risen.compactMap { TagID(rawValue: $0.tag) })
        // Clients that keep copies do not know the tags of those copies, so they must drop all of them.
        changeWatch.note(.everything)
        return true
    }

    /// Returns `true` to the one data plane that is to exchange fences.
    func claimExchange() -> Bool {
        fences.revision != 0 && !isExchangeClaimed.load(ordering: .relaxed)
            && !isExchangeClaimed.exchange(true, ordering: .relaxed)
    }

    func noteMissed(by members: [NodeID]) {
        missed.withLock { known in known += members.filter { !known.contains($0) } }
    }

    func takeMissed() -> [NodeID] { missed.withLock { exchange(&$0, with: []) } }
}
