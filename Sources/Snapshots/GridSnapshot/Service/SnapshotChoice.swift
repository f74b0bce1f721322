import GridDeterminism
import GridStore
import GridVersioning

/// Finds the snapshot that a new cluster starts from, and tells why there is none.
struct SnapshotChoice {
    private let board: SnapshotBoard

    private var host: any SnapshotHost { board.host }

    init(_ board: SnapshotBoard) { self.board = board }

    /// `favourite` is what other members have chosen, which is taken whatever its age.
    func restore(preferring favourite: SnapshotID?) async -> Restore? {
        do throws(SnapshotError) {
            if let shelf = board.shelf, let (manifest, isClean) = try await latest(on: shelf),
                !isStandIn(manifest)
            {
                board.note(latest: manifest.id)
                let (age, maximum) = (
                    host.now.wall.elapsed(since: manifest.id.time), board.configuration.maximumAge
                )
                guard !isClean, age >= maximum, manifest.id != favourite else {
                    return Restore(of: manifest, on: shelf, board)
                }
                let cause =
                    manifest.isFinal
                    ? "a cluster has served since it" : "it was not saved by a clean shutdown"
                return decline(
                    "snapshot \(manifest.id) is \(age.components.seconds) s old, which snapshot.max_age does not permit because \(cause)"
                )
            }
            guard let source = board.configuration.source.map(SnapshotShelf.init) else {
                return decline("there is no snapshot")
            }
            if let id = board.configuration.sourceID {
                return Restore(
                    of: try await host.attempt { () throws(SnapshotError) in try source.manifest(id) },
                    on: source, board)
            }
            guard let (manifest, _) = try await latest(on: source) else {
                throw SnapshotError(.refused, "there is no snapshot in \(source.store)")
            }
            return Restore(of: manifest, on: source, board)
        } catch {
            board.fail(error)
            return decline(error.description)
        }
    }

    /// Whether a snapshot is what a cluster leaves that could not read its source, and was never used.
    private func isStandIn(_ manifest: SnapshotManifest) -> Bool {
        board.configuration.source != nil && manifest.entryCount == 0 && manifest.flushFences.latest == .zero
    }

    private func latest(on shelf: SnapshotShelf) async throws(SnapshotError) -> (
        SnapshotManifest, isClean: Bool
    )? {
        try await host.attempt { [board] () throws(SnapshotError) in
            guard let manifest = try shelf.latest(skip: board.skip) else { return nil }
            let isMarked = try shelf.cleanIDs().first == manifest.id
            return (manifest, manifest.isFinal && isMarked)
        }
    }

    private func decline(_ reason: String) -> Restore? {
        host.report(.notRestored(reason: reason))
        return nil
    }
}
