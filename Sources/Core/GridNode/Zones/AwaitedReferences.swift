import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridReplication
import GridStore
import GridVersioning

/// The batches whose acknowledgement waits, because they name changes that the gateway of this node's zone is yet to pass on.
///
/// The sender thus still hears from every owner that it has a change. If a change does not come in time, this node refuses it,
/// and the sender sends it directly and bypasses the gateway for a while. So a single value that takes longer than `stallTimeout` to
/// reach the gateway crosses between the zones twice.
struct AwaitedReferences: Sendable {
    /// A change of which only key and version have come.
    struct Reference: Sendable {
        let key: [UInt8]
        let version: Version
    }

    struct Batch: Sendable {
        let request: UInt64
        let link: LinkID
        var answer: BatchAnswer
        var references: ArraySlice<Reference>
        let receivedAt: Instant
    }

    /// How long a batch waits while no awaited change of its sender arrives: half of the sender's shortest
    /// retransmission timeout.
    private static let stallTimeout = Duration.milliseconds(500)
    /// How long a batch waits at most while the gateway works through a backlog.
    private static let maximumWait = Duration.seconds(4)
    private static let pauses = Duration.milliseconds(2)...Duration.milliseconds(16)

    private var timetable = Timetable<Batch>()
    /// When an awaited change last arrived, for each connection on which one has arrived recently.
    private var progress: [(link: LinkID, at: Instant)] = []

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
        let pause = min(
            max(Self.pauses.lowerBound, now.elapsed(since: batch.receivedAt) / 2), Self.pauses.upperBound)
        timetable.add(batch, at: now + pause)
    }

    /// Returns a batch that has waited enough, with the references that are still missing.
    mutating func takeDue(from store: ShardedStore, at now: Instant) -> Batch? {
        var hasDropped = false
        func hasCome(_ reference: Reference) -> Bool {
            let (key, version) = (reference.key, reference.version)
            let slot = KeySlot(of: key.span)
            guard Self.needsNothing(version, ofKey: key.span, in: slot, store) else { return false }
            if store.hasDropped(version, ofKey: key.span, in: slot) { hasDropped = true }
            return true
        }
        while var batch = timetable.takeDue(at: now) {
            let (link, count) = (batch.link, batch.references.count)
            hasDropped = false
            batch.references = batch.references.drop(while: hasCome)
            let hasProgressed = batch.references.count < count
            progress.removeAll { $0.at + Self.stallTimeout <= now || hasProgressed && $0.link == link }
            if hasProgressed { progress.append((link, now)) }
            let time = progress.contains { $0.link == link } ? Self.maximumWait : Self.stallTimeout
            let isOver = batch.references.isEmpty || batch.receivedAt + time <= now
            if isOver { batch.references.removeAll(where: hasCome) }
            if hasDropped, batch.answer.receipt == .merged { batch.answer.receipt = .evicted }
            guard !isOver else { return batch }
            add(batch, at: now)
        }
        return nil
    }
}
