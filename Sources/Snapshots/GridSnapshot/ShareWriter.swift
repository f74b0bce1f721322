private import GridCollections
import GridDeterminism
import GridIdentity
import GridNode
import GridSnapshotFormat
private import GridStore
private import GridVersioning

/// Writes one member's share of a snapshot: the slots of which it is the primary.
///
/// The writer reads every part of the share back, whether it is new or reused, so a save repairs damage.
final class ShareWriter: Sendable {
    /// How far the clocks of peers may be behind.
    private static let clockMargin = Duration.seconds(1)

    private let id: SnapshotID
    private let syncStatus: SlotSyncStatus
    /// When a final share is abandoned; any other share has no deadline, and is abandoned when the placement changes.
    private let deadline: Instant?
    private let isPaced: Bool
    private let shelf: SnapshotShelf
    private let board: SnapshotBoard
    private let groups = Locked<[(number: Int, group: SnapshotManifest.Group)]>([])

    private var host: any SnapshotHost { board.host }

    init(
        _ id: SnapshotID, under syncStatus: SlotSyncStatus, finalUntil deadline: Instant?,
        on shelf: SnapshotShelf,
        _ board: SnapshotBoard
    ) {
        self.id = id
        self.syncStatus = syncStatus
        self.deadline = deadline
        isPaced =
            deadline == nil && board.snapshotOrigin.base?.id != id
            && board.configuration.bytesPerSecond < .max
        self.shelf = shelf
        self.board = board
    }

    /// Begins the share that a coordinator asks for, unless this member has begun that or a later one.
    static func begin(_ id: SnapshotID, placedAs placement: UInt64, isBase: Bool, _ board: SnapshotBoard) {
        let isNew = board.update { state in
            guard state.share.map({ $0.id < id }) ?? true, state.phase.mayWriteShare else { return false }
            state.share = SnapshotReport.Share(id: id)
            return true
        }
        guard isNew else { return }
        guard let shelf = board.shelf, let syncStatus = SlotSyncStatus(of: board.host.replica),
            syncStatus.fingerprint == placement
        else {
            let problem = board.shelf == nil ? "it has no snapshot URL" : "a member has joined or left"
            return board.update { $0.share = SnapshotReport.Share(id: id, stage: .failed, problem: problem) }
        }
        if isBase {
            board.snapshotOrigin.adopt(nil)
            board.snapshotOrigin.adopt(
                BaseSnapshot(
                    id: id, memberCount: syncStatus.hosts.count,
                    since: HybridTimestamp(wall: id.time - clockMargin, counter: 0),
                    endsAt: id.time + BaseSnapshot.lifetime, isSaved: false, needsRefill: false))
        }
        board.host.spawn {
            await ShareWriter(id, under: syncStatus, finalUntil: nil, on: shelf, board).carryOut()
        }
    }

    /// Writes the share and records the outcome on the board, whose `share` the caller must have set to this ID.
    func carryOut() async {
        do {
            let former = try await step { [shelf, board] (_) throws(SnapshotError) in
                try shelf.latest { $0 == board.cluster }?.groups ?? []
            }
            try await host.forEach(
                GroupWriter.groups(of: syncStatus.primarySlots), width: isPaced ? 1 : host.workerCount
            ) {
                [self] (range) throws(SnapshotError) in
                let group = try await write(
                    range.slots, numbered: range.number, unlessLike: former.first { $0.slots == range.slots })
                groups.withLock { $0.append((range.number, group)) }
            }
            // A failure is tolerated: without this record the snapshot only inherits nothing from the base.
            if let base = board.snapshotOrigin.base, base.id != id {
                try? await board.publishChanges(since: base)
            }
            var share = SnapshotManifest(id: id, clusterName: board.cluster)
            share.groups = groups.withLock { $0 }.sorted { $0.number < $1.number }.map(\.group)
            share.end = host.replica.clock.stamp(at: host.now.wall)
            try await step { [share, shelf, syncStatus] (_) throws(SnapshotError) in
                try shelf.write(share: share, of: syncStatus.position)
            }
            change { $0.stage = .written }
        } catch {
            change { ($0.stage, $0.problem) = (.failed, error.description) }
            if error.kind != .refused { board.fail(error) }
        }
    }

    private func write(_ slots: SlotSet, numbered number: Int, unlessLike former: SnapshotManifest.Group?)
        async throws(SnapshotError) -> SnapshotManifest.Group
    {
        var writer = GroupWriter(
            of: slots, in: host.replica.store, namePrefix: "\(id)-\(syncStatus.position)-\(number)")
        if let former, try await step({ [writer] in writer.holdsTheSame(as: former, at: $0) }),
            try await isSound(former)
        {
            return former
        }
        while true {
            let began = host.now.instant
            let (next, byteCount) = try await step {
                [writer, shelf] (wall) throws(SnapshotError) -> (GroupWriter, Int) in
                var writer = writer
                guard let (name, bytes) = writer.nextPart(at: wall) else { return (writer, 0) }
                try shelf.put(bytes, to: name)
                return (writer, bytes.count)
            }
            writer = next
            guard byteCount > 0 else { return writer.group }
            change { $0.writtenByteCount += byteCount }
            board.update { $0.statistics.writtenByteCount += byteCount }
            await pace(byteCount, since: began)
        }
    }

    private func isSound(_ group: SnapshotManifest.Group) async throws(SnapshotError) -> Bool {
        for part in group.parts where !PlantedDefect.uncheckedPart.isPlanted {
            let began = host.now.instant
            let problem = try await step { [shelf] (_) throws(SnapshotError) in
                try shelf.visit(part) { _, _, _ in }
            }
            if let problem {
                board.skip(problem)
                return false
            }
            await pace(part.byteCount, since: began)
        }
        return true
    }

    private func pace(_ byteCount: Int, since began: Instant) async {
        guard isPaced else { return }
        let rest =
            Duration.seconds(byteCount) / board.configuration.bytesPerSecond
            - host.now.instant.elapsed(since: began)
        if rest > .zero { await host.sleep(for: rest) }
    }

    private func step<Output: Sendable>(
        _ body: @escaping @Sendable (WallTime) throws(SnapshotError) -> Output
    ) async throws(SnapshotError) -> Output {
        try checkIsWanted()
        let wall = host.now.wall
        return try await board.insist(until: deadline) { () throws(SnapshotError) in try body(wall) }
    }

    private func checkIsWanted() throws(SnapshotError) {
        let state = board.current
        guard state.share?.id == id, !state.isStopped else { throw .stopped }
        if let deadline {
            guard host.now.instant >= deadline else { return }
            throw .overdue
        }
        guard state.phase.mayWriteShare else { throw .stopped }
        // A slot that has gone to another member may have been removed here.
        guard SlotSyncStatus(of: host.replica)?.fingerprint == syncStatus.fingerprint else {
            throw SnapshotError(.refused, "a member has joined or left during the save")
        }
    }

    private func change(_ body: (inout SnapshotReport.Share) -> Void) {
        board.update { state in
            guard var share = state.share, share.id == id else { return }
            body(&share)
            state.share = share
        }
    }
}
