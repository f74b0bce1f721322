private import GridCollections
private import GridDeterminism
private import GridIdentity
private import GridLink
private import GridNode

/// The snapshots of one member, from its start to its end; see the article "Snapshots and restarts" for the design.
package final class SnapshotService: Sendable {
    private struct State {
        var hasJoined = false
        /// Whether the store belongs to a later release, and is left alone.
        var isForeign = false
        /// Why the directory of members could not be used the last time.
        var directoryProblem: String?
        var isSaving = false
        var isClosing = false
        /// Whether a handoff is needless, once that is known.
        var isClosed: Bool?
    }

    /// How long the start of the node waits for seeds from the store.
    private static let discoveryTimeout = Duration.seconds(5)
    /// How soon a periodic save is repeated that has failed.
    private static let retryInterval = Duration.seconds(30)
    private static let tick = Duration.milliseconds(250)

    private let board: SnapshotBoard
    private let state = Locked(State())

    private var host: any SnapshotHost { board.host }
    private var configuration: SnapshotConfiguration { board.configuration }
    private var directory: MemberDirectory? {
        configuration.store.map { MemberDirectory(store: $0, local: host.identity) }
    }

    /// From now on the users of the member are refused, until the restore is over.
    package init(on host: any SnapshotHost, _ configuration: SnapshotConfiguration) {
        board = SnapshotBoard(on: host, configuration)
        if !configuration.isGuest { host.replica.snapshots.hold = .restoring }
    }

    package var statistics: SnapshotStatistics {
        let current = board.current
        var statistics = current.statistics
        statistics.isRestoring = host.replica.snapshots.hold == .restoring
        statistics.isSaving = current.share?.stage == .writing || state.withLock { $0.isSaving }
        return statistics
    }

    /// Finds seeds, has the host start the node, restores, and then saves at intervals.
    package func start() {
        if !configuration.isGuest {
            host.replica.snapshots.answerQuestions { [self] in answer(SnapshotRequest($0)) }
        }
        host.spawn { [self] in await keepInTouch() }
        host.spawn { [self] in
            await host.sleep(for: Self.discoveryTimeout)
            guard !state.withLock({ exchange(&$0.hasJoined, with: true) }) else { return }
            if let store = configuration.store {
                note(
                    SnapshotError(
                        .unavailable,
                        "\(store) does not answer, so the node starts without the seeds from there"))
            }
            host.use(seeds: [])
        }
        if !configuration.isGuest { host.spawn { [self] in await serve() } }
    }

    /// Saves a snapshot of the whole cluster, after any save that is under way.
    package func save() async throws(SnapshotError) -> SnapshotEvent.Summary {
        while state.withLock({ exchange(&$0.isSaving, with: true) }) { await host.sleep(for: Self.tick) }
        return try await coordinateSave()
    }

    /// The same without waiting; returns `false` when a save is under way.
    package func beginSave() -> Bool {
        guard !statistics.isSaving, !state.withLock({ exchange(&$0.isSaving, with: true) }) else {
            return false
        }
        // A failure is logged and counted.
        host.spawn { [self] in _ = try? await coordinateSave() }
        return true
    }

    /// The member was told to end; the earlier the others know, the less they wait for one another.
    package func announceEnd() {
        let now = host.now.instant
        board.update { state in
            state.closingSince = state.closingSince ?? now
            if state.phase == .serving { state.phase = .closing }
        }
    }

    /// Saves if the whole cluster ends; returns `false` when the member has to hand its slots over instead.
    package func close() async -> Bool {
        announceEnd()
        if state.withLock({ exchange(&$0.isClosing, with: true) }) {
            while state.withLock({ $0.isClosed == nil }) { await host.sleep(for: Self.tick) }
            return state.withLock { $0.isClosed == true }
        }
        var isClosed = false
        let current = board.current
        if let shelf = board.shelf, let since = current.closingSince, current.phase == .closing,
            !state.withLock({ $0.isForeign })
        {
            isClosed = await Closing(since: since, on: shelf, board).carryOut()
        } else {
            board.update { if $0.phase == .closing { $0.phase = .leaving } }
        }
        // An entry that stays behind expires.
        if let directory, state.withLock({ !$0.isForeign && $0.directoryProblem == nil }) {
            _ = await host.work { try? directory.withdraw() }
        }
        state.withLock { $0.isClosed = isClosed }
        return isClosed
    }

    package func stop() {
        board.update { $0.isStopped = true }
        host.replica.snapshots.answerQuestions(with: nil)
    }

    // MARK: Tasks

    private func coordinateSave() async throws(SnapshotError) -> SnapshotEvent.Summary {
        defer { state.withLock { $0.isSaving = false } }
        do throws(SnapshotError) {
            guard let shelf = board.shelf, !configuration.isGuest else {
                throw SnapshotError(.refused, "this member has no snapshot URL, or owns nothing")
            }
            return try await SaveCoordinator(shelf: shelf, board: board).save()
        } catch {
            if board.current.closingSince == nil { board.fail(error) }
            throw error
        }
    }

    private func serve() async {
        var opening = Opening(board)
        await opening.carryOut()
        guard board.current.phase >= .serving else { return }
        // A cluster that has just restored must not take a write while its snapshot still counts as clean.
        if board.current.statistics.restoredID != nil { await markAsOutdated() }
        if host.replica.snapshots.hold == .restoring { host.replica.snapshots.hold = .none }
        host.report(.opened)
        if board.current.statistics.restoredID == nil { await markAsOutdated() }
        var (dueAt, isDiscardTold) = (host.now.wall + (configuration.interval ?? .zero), false)
        if let interval = configuration.interval, let latest = board.current.statistics.latestID {
            dueAt = min(dueAt, max(latest.time + interval, host.now.wall + .seconds(1)))
        }
        while board.current.phase == .serving, !board.current.isStopped {
            await host.sleep(for: Self.tick)
            if !isDiscardTold, let survivor = host.replica.snapshots.survivor {
                isDiscardTold = true
                host.report(.discarded(survivor: survivor))
            }
            guard let interval = configuration.interval, board.shelf != nil,
                SlotCustody(of: host.replica)?.position == 0,
                max(dueAt, (board.current.statistics.latestID?.time).map { $0 + interval } ?? dueAt)
                    <= host.now.wall
            else { continue }
            // A failure is logged and counted.
            if (try? await save()) == nil { dueAt = host.now.wall + min(interval, Self.retryInterval) }
        }
    }

    /// Renews this member's entry in the directory, and looks for others.
    private func keepInTouch() async {
        var (dueAt, pause) = (Instant.zero, Self.tick * 2)
        while board.current.closingSince == nil, !board.current.isStopped {
            guard dueAt <= host.now.instant else {
                await host.sleep(for: Self.tick)
                continue
            }
            let seeds = await discover()
            if !state.withLock({ exchange(&$0.hasJoined, with: true) }) || seeds != nil {
                host.use(seeds: seeds ?? [])
            }
            // Members that started while the store was failing have founded clusters of their own.
            pause = min(
                pause * 2,
                state.withLock { $0.directoryProblem == nil }
                    ? MemberDirectory.renewalInterval : Self.tick * 8)
            dueAt = host.now.instant + pause
        }
        if !state.withLock({ exchange(&$0.hasJoined, with: true) }) { host.use(seeds: []) }
    }

    /// `nil` when the store cannot be used.
    private func discover() async -> [NodeAddress]? {
        guard let directory, let shelf = board.shelf else { return nil }
        let (wall, known) = (host.now.wall, host.replica.ownership.addresses)
        let (isGuest, needsCheck) = (
            configuration.isGuest, state.withLock { !$0.hasJoined || $0.directoryProblem != nil }
        )
        do {
            let seeds = try await host.attempt { [board] () throws(SnapshotError) in
                if needsCheck { board.note(latest: try shelf.checkFormat()) }
                // Of two members that start together, at least one finds the other.
                let registration = Result { () throws(SnapshotError) in
                    if !isGuest { try directory.register(at: wall) }
                }
                // A member that was cut off may have taken its own end for that of the cluster.
                let mark = Result { () throws(SnapshotError) in
                    if board.current.phase == .serving {
                        try shelf.markAsOutdated { board.current.phase == .serving }
                    }
                }
                return (found: try directory.members(besides: known, at: wall), registration.flatMap { mark })
            }
            if case .failure(let error) = seeds.1 { note(error) } else { note(nil) }
            return seeds.found
        } catch {
            note(error)
            return nil
        }
    }

    private func note(_ directoryError: SnapshotError?) {
        let former = state.withLock { state in
            state.isForeign = directoryError?.kind == .newerFormat
            return exchange(&state.directoryProblem, with: directoryError?.description)
        }
        if let directoryError { return board.fail(directoryError) }
        board.update { if $0.statistics.problem == former { $0.statistics.problem = nil } }
    }

    private func markAsOutdated() async {
        guard let shelf = board.shelf, state.withLock({ !$0.isForeign }) else { return }
        do {
            try await host.attempt { [board] () throws(SnapshotError) in
                try shelf.markAsOutdated { board.current.phase < .resigned }
            }
        } catch {
            note(error)
        }
    }

    // MARK: Questions of members

    private func answer(_ request: SnapshotRequest) -> [UInt8] {
        switch request {
        case .nothing: break
        case .note(let id):
            board.note(latest: id)
            let wall = host.now.wall
            board.update { state in
                state.statistics.savedCount += 1
                (state.statistics.completedAt, state.statistics.problem) = (wall, nil)
            }
        case .write(let id, let placement):
            let isNew = board.update { state in
                guard state.share.map({ $0.id < id }) ?? true, state.phase == .serving else { return false }
                state.share = SnapshotReport.Share(id: id)
                return true
            }
            guard isNew else { break }
            if let shelf = board.shelf, let custody = SlotCustody(of: host.replica),
                custody.fingerprint == placement
            {
                host.spawn { [board] in
                    await ShareWriter(id, under: custody, finalUntil: nil, on: shelf, board).carryOut()
                }
            } else {
                let problem = board.shelf == nil ? "it has no snapshot URL" : "a member has joined or left"
                board.update { $0.share = SnapshotReport.Share(id: id, stage: .failed, problem: problem) }
            }
        }
        return board.report.bytes
    }
}
