import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning

/// The batches whose acknowledgement waits, because they name changes that the gateway of this node's zone is yet to pass on.
///
/// The sender thus still hears from every owner that it has a change. What does not come in time is refused, and is then sent directly.
struct AwaitedReferences: Sendable {
    /// A change of which only key and version have come.
    struct Reference: Sendable {
        let key: [UInt8]
        let version: Version
    }

    struct Batch: Sendable {
        let request: UInt64
        let link: LinkID
        let answer: BatchAnswer
        var references: [Reference]
        let receivedAt: Instant
    }

    /// Half of the shortest time after which a sender takes a batch for lost.
    private static let maximumWait = Duration.milliseconds(500)
    private static let shortestPause = Duration.milliseconds(2)

    private var timetable = Timetable<Batch>()

    var nextDeadline: Instant { timetable.next }

    /// Whether this node holds that version or a later one, or would not keep it.
    static func needsNothing(
        _ version: Version, ofKey key: Span<UInt8>, in slot: KeySlot, _ store: ShardedStore
    ) -> Bool {
        if let held = store.metadata(forKey: key, in: slot)?.version { return held >= version }
        return store.isFlushed(version, ofKey: key)
            || store.evictionScope == .allKeys
                && version.timestamp.packed <= store.evictedStamp(in: slot)
    }

    mutating func add(_ batch: Batch, at now: Instant) {
        let pause = max(Self.shortestPause, now.elapsed(since: batch.receivedAt) / 2)
        timetable.add(batch, at: min(now + pause, batch.receivedAt + Self.maximumWait))
    }

    /// Returns a batch that has waited enough, with the references that are still missing.
    mutating func takeDue(from store: ShardedStore, at now: Instant) -> Batch? {
        while var batch = timetable.takeDue(at: now) {
            batch.references.removeAll { reference in
                let key = reference.key
                return Self.needsNothing(
                    reference.version, ofKey: key.span, in: KeySlot(of: key.span), store)
            }
            guard !batch.references.isEmpty, now < batch.receivedAt + Self.maximumWait else { return batch }
            add(batch, at: now)
        }
        return nil
    }
}
