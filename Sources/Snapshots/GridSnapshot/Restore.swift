private import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridReplication
import GridSnapshotFormat
private import GridStore
private import GridVersioning

/// Reads the entries of some slots from one snapshot into the store.
final class Restore: Sendable {
    /// Stores an entry of a slot, if that is wanted; returns whether it counts as restored.
    private typealias Merge =
        @Sendable (_ key: Span<UInt8>, KeySlot, EntryMetadata, _ stored: Span<UInt8>, WallTime) -> Bool

    private struct State {
        var beganAt: Instant?
        var reportedAt = Instant.zero
        var damaged: Set<String> = []
        var hasFailed = false
        var hasRefused = false
        var entryCount = 0
        var byteCount = 0
    }

    private static let reportInterval = Duration.seconds(2)

    let snapshot: Snapshot

    private let shelf: SnapshotShelf
    private let board: SnapshotBoard
    private let state = Locked(State())

    private var host: any SnapshotHost { board.host }

    init(of snapshot: Snapshot, on shelf: SnapshotShelf, _ board: SnapshotBoard) {
        self.snapshot = snapshot
        self.shelf = shelf
        self.board = board
    }

    /// The snapshot's ID, if it belongs to this cluster and every requested part could be read.
    var parent: SnapshotID? {
        let isOwn =
            snapshot.manifest.clusterName == board.cluster
            && shelf.store.description == board.shelf?.store.description
        return isOwn && !snapshot.isImpaired && state.withLock({ !$0.hasFailed && $0.damaged.isEmpty })
            ? snapshot.id : nil
    }

    var hasLackedRoom: Bool {
        state.withLock { $0.hasRefused } || host.replica.store.statistics.evictionCount > 0
    }

    /// Reads `slots`, and returns those that need not be read again: the ones owned throughout, or all if the store fails.
    func read(_ slots: SlotSet) async -> SlotSet {
        let (wanted, replica) = (SharedSlots(slots), host.replica)
        do {
            try await read(slots, isRefill: false) {
                wanted.keep(SlotSyncStatus(of: replica)?.ownedSlots ?? SlotSet())
            } merge: { [self, store = replica.store] key, slot, metadata, stored, wall in
                do throws(StoreError) {
                    let outcome = try store.merge(
                        stored, forKey: key, in: slot, metadata: metadata, despiteEvictionsUpTo: .zero,
                        at: wall)
                    return outcome == .applied || outcome == .alreadyHeld
                } catch {
                    // The restore skips an entry that exceeds a limit of this member.
                    if error == .outOfMemory { state.withLock { $0.hasRefused = true } }
                    return false
                }
            }
        } catch {
            state.withLock { $0.hasFailed = true }
            board.fail(error)
            return .all
        }
        return wanted.keep(.all)
    }

    /// Reads the keys that have not changed into a member that serves, for as long as the placement lasts.
    func refill(_ slots: SlotSet, except changed: KeyFilter, under syncStatus: SlotSyncStatus)
        async throws(SnapshotError)
    {
        let replica = host.replica
        try await read(slots, isRefill: true) {
            syncStatus.isCurrent ? slots : SlotSet()
        } merge: { key, slot, metadata, stored, wall in
            syncStatus.isCurrent && !changed.mayContain(key)
                && replica.refill(key: key, in: slot, metadata: metadata, stored: stored, at: wall)
        }
    }

    /// Reports what was restored, if anything was read.
    func finish() {
        let current = state.withLock { $0 }
        guard let beganAt = current.beganAt else { return }
        host.report(
            .restored(
                SnapshotEvent.Summary(
                    id: snapshot.id, entryCount: current.entryCount,
                    byteCount: current.byteCount,
                    duration: host.now.instant.elapsed(since: beganAt))))
    }

    /// Reads every layer; an inherited entry, or any entry of a refill, is stored only if the store lacks its key.
    private func read(
        _ slots: SlotSet, isRefill: Bool, stillWanted: @escaping @Sendable () -> SlotSet,
        merge: @escaping Merge
    ) async throws(SnapshotError) {
        let pieces = snapshot.layers.enumerated().flatMap { index, layer in
            layer.parts.flatMap { $0.stretches(with: slots) }.map {
                ($0, index == 0 && !isRefill ? nil : layer.changed)
            }
        }
        board.update { state in
            state.statistics.restoredID = snapshot.id
            state.statistics.restoreByteCount += pieces.reduce(0) { $0 + $1.0.range.count }
        }
        reportProgress()
        try await host.forEach(pieces, width: host.workerCount) { [self] (piece) throws(SnapshotError) in
            let ((stretch, changed), wanted) = (piece, stillWanted())
            var count = 0
            if board.current.closingSince == nil, host.replica.snapshots.survivor == nil, !wanted.isEmpty {
                count = try await board.insist(throughOutages: true) { () throws(SnapshotError) in
                    try self.read(stretch, of: wanted, ifAbsentExcept: changed, merge)
                }
            }
            board.update { state in
                state.statistics.restoredEntryCount += count
                state.statistics.restoredByteCount += stretch.range.count
            }
            state.withLock { [count] in
                $0.entryCount += count
                $0.byteCount += stretch.range.count
            }
            reportProgress()
        }
    }

    /// Returns how many entries were stored.
    private func read(
        _ stretch: SnapshotPart.Stretch, of slots: SlotSet, ifAbsentExcept changed: KeyFilter?,
        _ merge: Merge
    ) throws(SnapshotError) -> Int {
        let bytes = try shelf.store.read(stretch.name, in: stretch.range)
        let (replica, wall, end) = (host.replica, host.now.wall, snapshot.manifest.end)
        var count = 0
        let problem = stretch.visit(bytes) { key, metadata, stored in
            let slot = KeySlot(of: key)
            guard slots.contains(slot), metadata.isOfUse(stored, at: wall), metadata.version.timestamp <= end
            else { return }
            if let changed, changed.mayContain(key) || replica.store.metadata(forKey: key, in: slot) != nil {
                return
            }
            if merge(key, slot, metadata, stored, wall) { count += 1 }
        }
        if replica.snapshots.survivor != nil { replica.snapshots.discardRestored() }
        if let problem, state.withLock({ $0.damaged.insert(stretch.name).inserted }) {
            board.skip(problem)
        }
        return count
    }

    private func reportProgress() {
        let now = host.now.instant
        let isDue = state.withLock { state in
            guard state.beganAt == nil || now.elapsed(since: state.reportedAt) >= Self.reportInterval else {
                return false
            }
            (state.beganAt, state.reportedAt) = (state.beganAt ?? now, now)
            return true
        }
        if isDue {
            host.report(.restoring(snapshot.id, percentage: board.current.statistics.restorePercentage))
        }
    }
}

/// A set of slots that concurrent tasks narrow down.
private final class SharedSlots: Sendable {
    private let slots: Locked<SlotSet>

    init(_ slots: SlotSet) { self.slots = Locked(slots) }

    /// Intersects the set with `kept`, and returns the result.
    func keep(_ kept: SlotSet) -> SlotSet {
        slots.withLock { slots in
            slots = slots.intersection(kept)
            return slots
        }
    }
}
