private import GridCollections
import GridDeterminism
import GridIdentity
private import GridNode
private import GridStore
private import GridVersioning

/// Reads the entries of some slots from one snapshot into the store.
final class Restore: Sendable {
    private struct State {
        var beganAt: Instant?
        var reportedAt = Instant.zero
        var damaged: Set<String> = []
    }

    private static let reportInterval = Duration.seconds(2)

    let manifest: SnapshotManifest

    private let shelf: SnapshotShelf
    private let board: SnapshotBoard
    private let state = Locked(State())

    private var host: any SnapshotHost { board.host }

    init(of manifest: SnapshotManifest, on shelf: SnapshotShelf, _ board: SnapshotBoard) {
        self.manifest = manifest
        self.shelf = shelf
        self.board = board
    }

    /// Returns the slots that need not be read again: those that the member has owned throughout, or all if the store fails.
    func read(_ slots: SlotSet) async -> SlotSet {
        let stretches = manifest.parts.flatMap { $0.stretches(with: slots) }
        board.update { state in
            state.statistics.restoredID = manifest.id
            state.statistics.restoreByteCount += stretches.reduce(0) { $0 + $1.range.count }
        }
        reportProgress()
        let wanted = SharedSlots(slots)
        do {
            try await host.forEach(stretches, width: host.workerCount) {
                [self] (stretch) throws(SnapshotError) in
                guard board.current.closingSince == nil, host.replica.snapshots.survivor == nil else {
                    return
                }
                let owned = wanted.keep(SlotCustody(of: host.replica)?.ownedSlots ?? SlotSet())
                let count = try await host.attempt { () throws(SnapshotError) in
                    try self.merge(stretch, of: owned)
                }
                board.update { state in
                    state.statistics.restoredEntryCount += count
                    state.statistics.restoredByteCount += stretch.range.count
                }
                reportProgress()
            }
        } catch {
            board.fail(error)
            return .all
        }
        return wanted.keep(.all)
    }

    /// Tells what was restored, if anything was read.
    func finish() {
        guard let beganAt = state.withLock({ $0.beganAt }) else { return }
        let statistics = board.current.statistics
        host.report(
            .restored(
                SnapshotEvent.Summary(
                    id: manifest.id, entryCount: statistics.restoredEntryCount,
                    byteCount: statistics.restoredByteCount,
                    duration: host.now.instant.elapsed(since: beganAt))))
    }

    /// Returns how many entries were stored.
    private func merge(_ stretch: SnapshotPart.Stretch, of slots: SlotSet) throws(SnapshotError) -> Int {
        let bytes = try shelf.store.read(stretch.name, in: stretch.range)
        let (replica, wall, end) = (host.replica, host.now.wall, manifest.end)
        let store = replica.store
        var count = 0
        let problem = stretch.visit(bytes) { key, metadata, stored in
            let slot = KeySlot(of: key)
            guard slots.contains(slot), metadata.isOfUse(stored, at: wall), metadata.version.timestamp <= end
            else { return }
            // What exceeds a limit of this member is a miss.
            let outcome = try? store.merge(
                stored, forKey: key, in: slot, metadata: metadata, refillsEvicted: false, at: wall)
            if outcome == .applied || outcome == .alreadyHeld { count += 1 }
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
            host.report(.restoring(manifest.id, percentage: board.current.statistics.restorePercentage))
        }
    }
}

/// Slots of which several tasks take some away.
private final class SharedSlots: Sendable {
    private let slots: Locked<SlotSet>

    init(_ slots: SlotSet) { self.slots = Locked(slots) }

    /// Returns those that are left.
    func keep(_ kept: SlotSet) -> SlotSet {
        slots.withLock { slots in
            slots = slots.intersection(kept)
            return slots
        }
    }
}
