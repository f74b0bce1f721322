import GridDeterminism
private import GridIdentity
private import GridNode
import GridReplication
import GridSnapshotFormat
private import GridVersioning

/// Asks every member that owns slots to write its share of a snapshot, and then writes the manifest.
struct SaveCoordinator: Sendable {
    /// How long a save waits for a member that does not answer.
    private static let timeout = Duration.seconds(20)
    /// How long a member that has just left may take to write its last changes.
    private static let recordTime = Duration.seconds(2)

    private let shelf: SnapshotShelf
    private let board: SnapshotBoard
    /// The members' reports before the save.
    private let round: SnapshotBoard.Round
    /// Set only for a save at a shutdown, which is a final snapshot or a base.
    private let deadline: Instant?

    private var host: any SnapshotHost { board.host }
    private var hosts: [NodeID] { round.syncStatus.hosts }
    /// Whether the save is a base; meaningless for a final save.
    private var isBase: Bool { deadline != nil }

    init(
        on shelf: SnapshotShelf, _ board: SnapshotBoard, after round: SnapshotBoard.Round,
        until deadline: Instant?
    ) {
        self.shelf = shelf
        self.board = board
        self.round = round
        self.deadline = deadline
    }

    /// Saves while the cluster serves, as a base if there is a deadline; `nil` when a later save has superseded this one.
    func save() async throws(SnapshotError) -> SnapshotEvent.Summary? {
        let (shelf, cluster) = (shelf, board.cluster)
        // The manifest needs the fences for the entries that are invalidated after their parts were written.
        let hold = host.replica.tags.collector.hold()
        defer { host.replica.tags.collector.release(hold) }
        board.note(
            latest: try await attempt { () throws(SnapshotError) in
                try shelf.latest { $0 == cluster }?.id
            })
        let id = round.answered.map(\.proposal).reduce(board.nextID, max)
        // A final save may have begun meanwhile. With its later ID, this save would remove that one's parts as leftovers.
        guard board.current.phase.mayWriteShare else { throw .stopped }
        do {
            let request = SnapshotRequest.write(id, placement: round.syncStatus.fingerprint, isBase: isBase)
            guard let writtenByteCount = try await awaitShares(id, asking: request) else { return nil }
            return try await complete(id, isFinal: false, writtenByteCount: writtenByteCount)
        } catch {
            // Remove the leftovers of failed saves, which would otherwise keep a full disk full.
            _ = try? await host.attempt { [base = round.base?.id] () throws(SnapshotError) in
                try Retention(of: cluster, on: shelf).sweep(upTo: id, sparing: base)
            }
            throw error
        }
    }

    /// Completes the snapshot of a clean shutdown, whose shares the members write by themselves.
    func saveFinal(_ id: SnapshotID) async throws(SnapshotError) {
        let hold = host.replica.tags.collector.hold()
        defer { host.replica.tags.collector.release(hold) }
        let writtenByteCount = try await awaitShares(id, asking: .nothing) ?? 0
        _ = try await complete(id, isFinal: true, writtenByteCount: writtenByteCount)
    }

    private func complete(_ id: SnapshotID, isFinal: Bool, writtenByteCount: Int) async throws(SnapshotError)
        -> SnapshotEvent.Summary
    {
        let inherited = try await inheritance(for: id)
        let parents = Set(round.answered.compactMap(\.parent)).sorted()
        let mayLack = round.answered.contains {
            $0.standing.mayLack || $0.standing.base?.needsRefill == true
        }
        // Each read is retried separately, because a busy store seldom answers the reads for all members in a row.
        var (shares, ancestors) = ([SnapshotManifest](), [Snapshot]())
        for (position, member) in hosts.enumerated() {
            shares.append(
                try await attempt { [shelf] () throws(SnapshotError) in
                    try shelf.share(id, of: member, at: position)
                })
        }
        guard shares.flatMap(\.groups).reduce(SlotSet(), { $0.union($1.slots) }) == .all else {
            throw SnapshotError(.refused, "the members did not agree on their slots")
        }
        for parent in parents {
            let found = try await attempt { [shelf] () throws(SnapshotError) in try shelf.snapshot(parent) }
            if let found { ancestors.append(found) }
        }
        let manifest = try await attempt { [self, shares, ancestors] () throws(SnapshotError) in
            var snapshot = Snapshot(manifest: SnapshotManifest(id: id, clusterName: board.cluster))
            (snapshot.manifest.isFinal, snapshot.manifest.memberCount) = (isFinal, hosts.count)
            // The fences are read last, so that they cover the flushes and invalidations during the save.
            snapshot.manifest.takeFences(of: host.replica)
            snapshot.manifest.end = shares.map(\.end).reduce(host.replica.clock.stamp(at: host.now.wall), max)
            snapshot.manifest.groups = shares.flatMap(\.groups)
            if let (base, changed) = inherited { snapshot.inherit(from: base, changed: changed) }
            for parent in ancestors { snapshot.descend(from: parent, mayLack: mayLack) }
            try shelf.publish(snapshot)
            return snapshot.manifest
        }
        let summary = SnapshotEvent.Summary(of: manifest, at: host.now.wall)
        host.report(.saved(summary, writtenByteCount: writtenByteCount, isFinal: isFinal))
        if !isFinal { _ = await board.poll(.note(id, keepsBase: inherited != nil)) }
        // A member may have left since the poll above, and written its change record for the new base; that record must stay.
        await removeReplaced(by: id, sparing: isFinal ? nil : isBase ? id : inherited?.base.id)
        return summary
    }

    /// The base and the changes since, if the present members lack some of its entries and all changes are known.
    private func inheritance(for id: SnapshotID) async throws(SnapshotError) -> (
        base: Snapshot, changed: KeyFilter
    )? {
        guard let base = round.base, base.needsRefill || hosts.count < base.memberCount else { return nil }
        let (shelf, hosts, end) = (shelf, hosts, host.now.instant + Self.recordTime)
        while true {
            let changed = try await ChangeRecords(shelf: shelf, base: base.id).read(
                of: hosts, after: id, by: attempt)
            if let changed {
                return try await attempt { () throws(SnapshotError) in
                    try shelf.snapshot(base.id).map { ($0, changed) }
                }
            }
            guard host.now.instant < end else { return nil }
            await host.sleep(for: SnapshotBoard.tick)
        }
    }

    private func removeReplaced(by id: SnapshotID, sparing base: SnapshotID?) async {
        do {
            let held = try await host.attempt { [shelf, board] () throws(SnapshotError) in
                // Try one removal first. If the store denies removals, manifests pile up, and reading them all would be wasted.
                try shelf.store.remove(SnapshotShelf.shareName(id, of: 0))
                var retention = try Retention(of: board.cluster, on: shelf)
                try retention.apply(after: id, board.configuration, sparing: base)
                return retention.held(besides: id)
            }
            await board.note(held: held)
        } catch {
            if !board.update({ exchange(&$0.isRemovalFailureTold, with: true) }) {
                host.report(.notRemoved(error))
            }
        }
    }

    private func attempt<Output: Sendable>(_ body: @escaping @Sendable () throws(SnapshotError) -> Output)
        async throws(SnapshotError) -> Output
    {
        try await board.insist(until: deadline, body)
    }

    /// Returns the number of bytes written; `nil` when a member has begun a later snapshot.
    private func awaitShares(_ id: SnapshotID, asking request: SnapshotRequest) async throws(SnapshotError)
        -> Int?
    {
        let began = host.now.instant
        var (written, heardAt) = ([Int?](repeating: nil, count: hosts.count), began)
        while !board.current.isStopped, let round = await board.poll(request) {
            var absentee: NodeID?
            for (position, member) in hosts.enumerated() where written[position] == nil {
                let index = round.syncStatus.hosts.firstIndex(of: member)
                let report = index.flatMap { round.reports[$0] }
                if let report, request != .nothing {
                    guard report.phase.mayWriteShare || report.share?.id == id else {
                        throw SnapshotError(.refused, "\(member.name) is shutting down")
                    }
                    if let share = report.share, share.id > id { return nil }
                }
                guard let share = report?.share, share.id == id else {
                    // In a final save a member may exit as soon as all have written, so look for its share in the store.
                    if request == .nothing,
                        try await attempt({ [shelf] () throws(SnapshotError) in
                            try shelf.hasShare(id, of: position)
                        })
                    {
                        written[position] = 0
                    } else if index == nil {
                        throw SnapshotError(.refused, "\(member.name) has gone during the save")
                    } else {
                        absentee = member
                    }
                    continue
                }
                guard share.stage != .failed else {
                    throw SnapshotError(.unavailable, "\(member.name): \(share.problem)")
                }
                if share.stage == .written { written[position] = share.writtenByteCount }
            }
            guard written.contains(nil) else { return written.reduce(0) { $0 + ($1 ?? 0) } }
            let now = host.now.instant
            if absentee == nil { heardAt = now }
            if let absentee, now.elapsed(since: heardAt) >= Self.timeout {
                throw SnapshotError(.refused, "\(absentee.name) does not write its share")
            }
            if let deadline, deadline <= now { throw .overdue }
            // With this interval, the coordinator notices the end of a save within 2 % of its duration.
            await host.sleep(
                for: min(max(now.elapsed(since: began) / 50, SnapshotBoard.pollInterval), SnapshotBoard.tick))
        }
        throw .stopped
    }
}
