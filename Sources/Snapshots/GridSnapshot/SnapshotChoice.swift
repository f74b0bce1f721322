import GridDeterminism
import GridSnapshotFormat
private import GridStore
private import GridVersioning

/// Finds the snapshot that a new cluster starts from, or reports why there is none.
struct SnapshotChoice: Sendable {
    private enum Outcome {
        case snapshot(Snapshot, on: SnapshotShelf)
        case none(reason: String)
    }

    private let board: SnapshotBoard

    init(_ board: SnapshotBoard) { self.board = board }

    /// Chooses the snapshot to restore; `favourite` is the choice of other members, which is accepted whatever its age.
    func restore(preferring favourite: SnapshotID?) async -> Restore? {
        do {
            let outcome = try await board.insist { () throws(SnapshotError) in try choose(favourite) }
            switch outcome {
            case .snapshot(let snapshot, let shelf): return Restore(of: snapshot, on: shelf, board)
            case .none(let reason): board.host.report(.notRestored(reason: reason))
            }
        } catch {
            board.fail(error)
            board.host.report(.notRestored(reason: error.description))
        }
        return nil
    }

    private func choose(_ favourite: SnapshotID?) throws(SnapshotError) -> Outcome {
        var (isLatest, others) = (true, Set<String>())
        let own = try board.shelf?.latest { cluster in
            others.insert(cluster)
            return cluster == board.cluster
        } skip: { id, error in
            guard id.mayBelong(to: board.cluster) else { return }
            isLatest = false
            board.skip(error)
        }
        if let shelf = board.shelf, let own, !isStandIn(own) {
            board.note(latest: own.id)
            let age = board.host.now.wall.elapsed(since: own.id.time)
            let isClean = try shelf.cleanIDs().contains(own.id) && own.isFinal && isLatest
            guard !isClean, age >= board.configuration.maximumAge, own.id != favourite else {
                return .snapshot(try shelf.restorable(own, skip: board.skip), on: shelf)
            }
            let cause = own.isFinal ? "a cluster has served since it" : "it was not saved by a clean shutdown"
            return .none(
                reason:
                    "snapshot \(own.id) is \(age.components.seconds) s old, which snapshot.max_age does not permit because \(cause)"
            )
        }
        if let source = board.configuration.source.map(SnapshotShelf.init) {
            return .snapshot(try choose(from: source), on: source)
        }
        guard !others.isEmpty else { return .none(reason: "there is no snapshot") }
        return .none(
            reason:
                "there are only snapshots of other clusters (\(others.sorted().joined(separator: ", "))); to start from one, set snapshot.source_url"
        )
    }

    private func choose(from source: SnapshotShelf) throws(SnapshotError) -> Snapshot {
        var snapshot: Snapshot
        if let id = board.configuration.sourceID {
            snapshot = try source.snapshot(of: source.manifest(id), skip: board.skip)
        } else {
            let isShared = source.store.description == board.shelf?.store.description
            let latest = try source.latest {
                !isShared || $0 != board.cluster
            } skip: {
                board.skip($1)
            }
            guard let latest else { throw SnapshotError(.refused, "there is no snapshot in \(source.store)") }
            snapshot = try source.restorable(latest, skip: board.skip)
        }
        // This cluster may have flushed what it took from the source, and crashed before its first save.
        if let shelf = board.shelf {
            try FenceRecords(shelf: shelf).add(to: &snapshot, ofCluster: board.cluster, skip: board.skip)
        }
        return snapshot
    }

    /// Whether a snapshot is the empty one of a cluster that could not read its source and was never used.
    private func isStandIn(_ manifest: SnapshotManifest) -> Bool {
        board.configuration.source != nil && manifest.entryCount == 0 && manifest.flushFences.latest == .zero
    }
}
