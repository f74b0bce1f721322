private import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridNode
private import GridStore
private import GridVersioning

/// Writes one member's share of a snapshot: the slots of which it is the primary.
final class ShareWriter: Sendable {
    private let id: SnapshotID
    private let custody: SlotCustody
    /// After which a final share is given up; one without it is paced, and ends when the placement changes.
    private let deadline: Instant?
    private let shelf: SnapshotShelf
    private let board: SnapshotBoard
    private let groups = Locked<[(number: Int, group: SnapshotManifest.Group)]>([])

    private var host: any SnapshotHost { board.host }

    init(
        _ id: SnapshotID, under custody: SlotCustody, finalUntil deadline: Instant?, on shelf: SnapshotShelf,
        _ board: SnapshotBoard
    ) {
        self.id = id
        self.custody = custody
        self.deadline = deadline
        self.shelf = shelf
        self.board = board
    }

    /// Tells the outcome through the board, where the share must have been begun.
    func carryOut() async {
        do {
            let former = try await host.attempt { [shelf] () throws(SnapshotError) in
                try shelf.reusableGroups()
            }
            // A part that was found damaged has the right name and length.
            let reusable =
                board.current.statistics.damagedCount > 0 ? former.filter(isWrittenSinceStart) : former
            try await host.forEach(
                GroupWriter.groups(of: custody.primarySlots), width: deadline == nil ? 1 : host.workerCount
            ) {
                [self] (range) throws(SnapshotError) in
                let group = try await write(
                    range.slots, numbered: range.number,
                    unlessLike: reusable.first { $0.slots == range.slots })
                groups.withLock { $0.append((range.number, group)) }
            }
            try checkIsWanted()
            var share = SnapshotManifest(id: id, clusterName: host.identity.cluster.rawValue)
            share.groups = groups.withLock { $0 }.sorted { $0.number < $1.number }.map(\.group)
            share.end = host.replica.clock.stamp(at: host.now.wall)
            try await host.attempt { [share, shelf, custody] () throws(SnapshotError) in
                try shelf.write(share: share, of: custody.position)
            }
            change { $0.stage = .written }
        } catch {
            change { ($0.stage, $0.problem) = (.failed, error.description) }
            if error.kind != .refused { board.fail(error) }
        }
    }

    private func isWrittenSinceStart(_ group: SnapshotManifest.Group) -> Bool {
        let restored = board.current.statistics.restoredID ?? SnapshotID(rawValue: 0)
        return group.parts.allSatisfy { SnapshotID(beginning: $0.fileName).map { $0 > restored } ?? false }
    }

    private func write(_ slots: SlotSet, numbered number: Int, unlessLike former: SnapshotManifest.Group?)
        async throws(SnapshotError) -> SnapshotManifest.Group
    {
        var writer = GroupWriter(
            of: slots, in: host.replica.store, namePrefix: "\(id)-\(custody.position)-\(number)")
        if let former, try await step({ [writer] in writer.holdsTheSame(as: former, at: $0) }) {
            return former
        }
        while true {
            let began = host.now.instant
            let (next, byteCount) = try await step {
                [writer, shelf] (wall) throws(SnapshotError) -> (GroupWriter, Int) in
                var writer = writer
                guard let (name, bytes) = writer.nextPart(at: wall) else { return (writer, 0) }
                try shelf.store.write(bytes, to: name)
                return (writer, bytes.count)
            }
            writer = next
            guard byteCount > 0 else { return writer.group }
            change { $0.writtenByteCount += byteCount }
            board.update { $0.statistics.writtenByteCount += byteCount }
            let rest =
                Duration.seconds(byteCount) / board.configuration.bytesPerSecond
                - host.now.instant.elapsed(since: began)
            if deadline == nil, rest > .zero { await host.sleep(for: rest) }
        }
    }

    private func step<Output: Sendable>(
        _ body: @escaping @Sendable (WallTime) throws(SnapshotError) -> Output
    ) async throws(SnapshotError) -> Output {
        try checkIsWanted()
        let wall = host.now.wall
        return try await host.attempt { () throws(SnapshotError) in try body(wall) }
    }

    private func checkIsWanted() throws(SnapshotError) {
        let state = board.current
        guard state.share?.id == id, !state.isStopped else { throw .stopped }
        if let deadline {
            guard host.now.instant >= deadline else { return }
            throw SnapshotError(.unavailable, "the snapshot was not written within snapshot.shutdown_timeout")
        }
        guard state.phase == .serving else { throw .stopped }
        // A slot that has gone to another member may have been removed here.
        guard SlotCustody(of: host.replica)?.fingerprint == custody.fingerprint else {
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
