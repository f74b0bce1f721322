private import GridCollections
private import GridDeterminism
private import GridIdentity
private import GridNode
package import GridSnapshotFormat
private import GridStore
private import GridVersioning

/// The snapshots of one member, from its start to its end; see the article "Snapshots and restarts" for the design.
package final class SnapshotService: Sendable {
    /// What a member that is shutting down has to do next.
    package enum Ending: Hashable, Sendable {
        /// Nothing: all members have stopped together.
        case saved
        /// Hand off its slots to the members that stay, which may take `extraTime` longer than usual.
        case handOff(extraTime: Duration)
    }

    private struct State {
        var isClosing = false
        var ending: Ending?
    }

    /// How soon a periodic save is repeated that has failed.
    private static let retryInterval = Duration.seconds(30)
    /// How long the member that completes the cluster refuses clients while it waits for a refill to begin.
    private static let refillTimeout = Duration.seconds(60)

    private let board: SnapshotBoard
    private let presence: Presence
    private let state = Locked(State())

    private var host: any SnapshotHost { board.host }
    private var configuration: SnapshotConfiguration { board.configuration }

    /// Makes the member refuse clients until the restore is over.
    package init(on host: any SnapshotHost, _ configuration: SnapshotConfiguration) {
        board = SnapshotBoard(on: host, configuration)
        presence = Presence(board)
        guard !configuration.isGuest else { return }
        host.replica.snapshots.hold = .restoring
        // Peers may forward writes to this member before it has heard of a base.
        host.replica.changedKeys.record(since: HybridTimestamp(wall: host.now.wall, counter: 0))
    }

    package var statistics: SnapshotStatistics {
        let current = board.current
        var statistics = current.statistics
        statistics.isRestoring = host.replica.snapshots.hold == .restoring
        statistics.isSaving = current.share?.stage == .writing || !current.intents.isEmpty
        return statistics
    }

    /// Finds seeds, has the host start the node, restores, and then saves at intervals.
    package func start() {
        if !configuration.isGuest {
            host.replica.snapshots.answerQuestions { [self] in answer(SnapshotRequest($0)) }
            host.spawn { [self] in await serve() }
        }
        presence.start()
    }

    /// Whether the member has a snapshot URL, and owns slots.
    package var canSave: Bool { board.shelf != nil && !configuration.isGuest }

    /// Returns a snapshot of the whole cluster that was begun after the call.
    package func save() async throws(SnapshotError) -> SnapshotEvent.Summary {
        do throws(SnapshotError) {
            guard let shelf = board.shelf, canSave else {
                throw SnapshotError(.refused, "this member has no snapshot URL, or owns nothing")
            }
            return try await SaveTurn(shelf: shelf, board: board).save()
        } catch {
            if board.current.closingSince == nil { board.fail(error) }
            throw error
        }
    }

    /// Starts a save in the background; returns `false` when this member is saving already.
    package func beginSave() -> Bool {
        let mayBegin = board.update { state in
            guard state.share?.stage != .writing, state.intents.isEmpty else { return false }
            state.outdatedID = state.share?.id
            return state.take(.wantsSave)
        }
        guard mayBegin else { return false }
        host.spawn { [self] in
            // A failure is logged and counted.
            _ = try? await save()
            board.update { $0.withdraw(.wantsSave) }
        }
        return true
    }

    /// Announces that the member is shutting down; the earlier the others know, the less they wait for one another.
    package func announceEnd() {
        let now = host.now.instant
        let wasServing = board.update { state in
            state.closingSince = state.closingSince ?? now
            guard state.phase == .serving else { return false }
            state.phase = .closing
            return true
        }
        if wasServing { presence.announceEnd() }
    }

    /// Saves if the whole cluster ends; otherwise ``noteDeparture()`` has to follow the handoff.
    package func close() async -> Ending {
        announceEnd()
        while state.withLock({ exchange(&$0.isClosing, with: true) }) {
            if let ending = state.withLock({ $0.ending }) { return ending }
            await host.sleep(for: SnapshotBoard.tick)
        }
        var ending = Ending.handOff(extraTime: .zero)
        let current = board.current
        if let shelf = board.shelf, let since = current.closingSince, current.phase == .closing,
            !current.isForeign
        {
            ending = await ShutdownSave(since: since, on: shelf, board).carryOut()
        } else {
            board.update { if $0.phase == .closing { $0.phase = .leaving } }
        }
        await presence.withdraw()
        state.withLock { $0.ending = ending }
        return ending
    }

    /// Writes the final change record of a member that has left, if the cluster has a base.
    package func noteDeparture() async {
        guard let base = board.snapshotOrigin.base else { return }
        host.replica.resign()
        do { try await board.publishChanges(since: base, isFinal: true) } catch { board.fail(error) }
    }

    package func stop() {
        board.update { $0.isStopped = true }
        host.replica.snapshots.answerQuestions(with: nil)
    }

    // MARK: Tasks

    private func serve() async {
        var startupRestore = StartupRestore(board)
        await startupRestore.carryOut()
        guard board.current.phase >= .serving else { return }
        let hasRestored = board.current.statistics.restoredID != nil
        if let shelf = board.shelf {
            host.spawn { [board] in
                var writer = FenceWriter(on: shelf, board)
                await writer.carryOut()
            }
            host.spawn { [board] in
                var refill = Refill(on: shelf, board)
                await refill.carryOut()
            }
        }
        // A cluster that has just restored must not take a write while its snapshot still counts as clean.
        if hasRestored { await presence.markAsOutdated() }
        await awaitRefill()
        if host.replica.snapshots.hold == .restoring { host.replica.snapshots.hold = .none }
        host.report(.opened)
        if !hasRestored { await presence.markAsOutdated() }
        if board.current.hasChosen { await tidyUp() }
        await savePeriodically()
    }

    /// Keeps the member that completes the cluster from being ready until all members have the rest of the snapshot.
    private func awaitRefill() async {
        let end = host.now.instant + Self.refillTimeout
        while board.isServing, let base = board.snapshotOrigin.base, base.needsRefill,
            let syncStatus = SlotSyncStatus(of: host.replica), syncStatus.hosts.count >= base.memberCount,
            host.now.instant < end || board.snapshotOrigin.standing(under: syncStatus).refillStep > .none
        {
            await host.sleep(for: SnapshotBoard.pollInterval)
        }
    }

    /// On the first member of a new cluster, removes the leftovers of interrupted saves, and reports the held snapshots.
    private func tidyUp() async {
        guard let shelf = board.shelf, board.current.statistics.problem == nil,
            SlotSyncStatus(of: host.replica)?.position == 0
        else { return }
        let bound = SnapshotID(rawValue: host.replica.node.epoch << 16)
        // A failure is ignored here: the next save repeats the cleanup, and reports it.
        let held = try? await host.attempt { [board, presence] () throws(SnapshotError) in
            let retention = try Retention(of: board.cluster, on: shelf)
            if try !presence.seesStrangers() {
                try? retention.sweep(upTo: bound, sparing: board.snapshotOrigin.base?.id)
            }
            return retention.held(besides: board.snapshotOrigin.parent).filter { $0 < bound }
        }
        await board.note(held: held ?? [])
    }

    private func savePeriodically() async {
        var (dueAt, isDiscardTold) = (host.now.wall + (configuration.interval ?? .zero), false)
        if let interval = configuration.interval, let latest = board.current.statistics.latestID {
            dueAt = min(dueAt, max(latest.time + interval, host.now.wall + .seconds(1)))
        }
        while board.isServing {
            await host.sleep(for: SnapshotBoard.tick)
            if !isDiscardTold, let survivor = host.replica.snapshots.survivor {
                isDiscardTold = true
                board.snapshotOrigin.descend(from: nil, mayLack: false, among: [])
                host.report(.discarded(survivor: survivor))
            }
            guard let interval = configuration.interval, board.shelf != nil,
                SlotSyncStatus(of: host.replica)?.position == 0,
                max(dueAt, (board.current.statistics.latestID?.time).map { $0 + interval } ?? dueAt)
                    <= host.now.wall
            else { continue }
            // A failure is logged and counted.
            if (try? await save()) == nil { dueAt = host.now.wall + min(interval, Self.retryInterval) }
        }
    }

    // MARK: Answering polls

    private func answer(_ request: SnapshotRequest) -> [UInt8] {
        switch request {
        case .nothing: break
        case .measure:
            var report = board.report
            report.standing.usedByteCount = host.replica.store.statistics.accountedByteCount
            return report.bytes
        case .note(let id, let keepsBase):
            board.note(latest: id)
            board.snapshotOrigin.note(
                saved: id, keepsBase: keepsBase, among: SlotSyncStatus(of: host.replica)?.hosts ?? [])
            let wall = host.now.wall
            board.update { state in
                state.statistics.savedCount += 1
                state.statistics.problem = nil
                if id != state.outdatedID { state.statistics.completedAt = wall }
            }
        case .noteHeld(let count): board.update { $0.statistics.heldCount = count }
        case .write(let id, let placement, let isBase):
            ShareWriter.begin(id, placedAs: placement, isBase: isBase, board)
        }
        return board.report.bytes
    }
}
