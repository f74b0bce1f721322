private import GridDeterminism
private import GridIdentity
private import GridLink
import GridNode
import GridSnapshotFormat
private import GridStore
private import GridVersioning

/// On the first member, writes the cluster's flushes and tag invalidations to the ``FenceRecords`` as they happen.
struct FenceWriter {
    /// The pause after a record; with the tick, a fence waits for a second at most before its write begins.
    private static let pause = Duration.milliseconds(750)
    /// A fence that is this much older than a snapshot is in its manifest, whatever the clocks and delays.
    private static let overlap = Duration.seconds(60)
    /// A record repeats the earlier ones of its series, so a new series begins after this many invalidations.
    private static let seriesLength: UInt64 = 4_096

    private let records: FenceRecords
    private let board: SnapshotBoard
    private var written: (flushes: FlushFences, tagRevision: UInt64)?
    private var previous: (name: String, series: UInt64)?
    /// The position in the log of tag fences up to which earlier series have them.
    private var seriesStart: UInt64 = 0

    private var host: any SnapshotHost { board.host }

    init(on shelf: SnapshotShelf, _ board: SnapshotBoard) {
        records = FenceRecords(shelf: shelf)
        self.board = board
    }

    /// Returns when the member has stopped.
    mutating func carryOut() async {
        var failure: SnapshotError?
        while !board.current.isStopped, !PlantedDefect.unsavedFence.isPlanted {
            await host.sleep(for: SnapshotBoard.tick)
            let current = (host.replica.store.flushFences, host.replica.tags.fences.revision)
            let isWriter = !board.current.isForeign && SlotSyncStatus(of: host.replica)?.position == 0
            host.replica.tags.collector.keepFences(after: isWriter ? seriesStart : nil)
            guard isWriter, written.map({ $0 != current }) ?? true else { continue }
            do {
                try await write()
                written = current
                board.recover(from: exchange(&failure, with: nil))
            } catch {
                failure = error
                board.fail(error)
            }
            await host.sleep(for: Self.pause)
        }
    }

    private mutating func write() async throws(SnapshotError) {
        let (parent, replica, id) = (board.snapshotOrigin.parent, host.replica, board.nextID)
        let since = parent.map { $0.time - Self.overlap } ?? WallTime(milliseconds: 0)
        var hash = StableHash(of: [replica.node])
        hash.combine(parent?.rawValue ?? 0)
        hash.combine(seriesStart)
        let end = replica.tags.fences.position
        previous = try await host.attempt {
            [records, previous, seriesStart, series = hash.value, cluster = board.cluster] ()
                throws(SnapshotError) in
            var record = SnapshotManifest(id: id, clusterName: cluster)
            record.takeFences(of: replica, after: seriesStart)
            record.tagFences.removeAll { $0.stamp.wall <= since }
            guard !record.tagFences.isEmpty || record.flushFences.latest.wall > since else { return previous }
            let name = try records.write(record, inSeries: series)
            // If the removal fails, retention removes the record after a later save.
            if let previous, previous.series == series, previous.name != name {
                try? records.shelf.store.remove(previous.name)
            }
            return (name, series)
        }
        if end - seriesStart >= Self.seriesLength { seriesStart = end }
    }
}

extension SnapshotManifest {
    mutating func takeFences(of replica: Replica, after position: UInt64 = 0) {
        flushFences = replica.store.flushFences
        tagFences = replica.tags.fences.fences(after: position).fences
    }
}
