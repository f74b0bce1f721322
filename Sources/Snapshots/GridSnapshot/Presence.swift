private import GridCollections
private import GridDeterminism
private import GridIdentity
private import GridLink
private import GridNode
import GridSnapshotFormat

/// Keeps a member's entry in the ``MemberDirectory``, finds seeds there, and removes clean markers while the member serves.
final class Presence: Sendable {
    private struct State {
        var hasJoined = false
        /// When the store last answered, before the member has joined.
        var heardAt: Instant
        var isWithdrawn = false
    }

    /// How long the start of the node waits for an answer of the store.
    private static let discoveryTimeout = Duration.seconds(5)

    private let board: SnapshotBoard
    private let state: Locked<State>

    private var host: any SnapshotHost { board.host }
    private var directory: MemberDirectory? {
        board.shelf.map { MemberDirectory(store: $0.store, cluster: board.cluster) }
    }
    private var isUsable: Bool { board.current.directoryProblem == nil }
    private var isRunning: Bool { board.current.closingSince == nil && !board.current.isStopped }

    init(_ board: SnapshotBoard) {
        self.board = board
        state = Locked(State(heardAt: board.host.now.instant))
    }

    /// Has the host start the node, with the seeds from the store if that answers in time.
    func start() {
        state.withLock { [now = host.now.instant] in $0.heardAt = now }
        host.spawn { [self] in await keepInTouch() }
        host.spawn { [self] in
            while let end = state.withLock({ $0.hasJoined ? nil : $0.heardAt + Self.discoveryTimeout }) {
                guard host.now.instant < end else { break }
                await host.sleep(for: end.elapsed(since: host.now.instant))
            }
            guard join(seeds: nil), let store = board.configuration.store else { return }
            note(
                SnapshotError(
                    .unavailable, "\(store) does not answer, so the node starts without the seeds from there")
            )
        }
    }

    /// Tells new members to wait with their start, until ``withdraw()``, because a final snapshot may come.
    func announceEnd() {
        guard let directory, board.current.isStoreUsable else { return }
        host.spawn { [self] in
            while state.withLock({ !$0.isWithdrawn }), !board.current.isStopped {
                // Without the entry, new members join and get their slots by handoff.
                _ = await host.work { [self] in
                    guard state.withLock({ !$0.isWithdrawn }) else { return }
                    try? directory.register(host.identity, isEnding: true, at: host.now.wall)
                    if state.withLock({ $0.isWithdrawn }) { try? directory.withdraw(host.identity) }
                }
                await host.sleep(for: MemberDirectory.endingRenewalInterval)
            }
        }
    }

    func withdraw() async {
        state.withLock { $0.isWithdrawn = true }
        // An entry that stays behind expires.
        if let directory, board.current.isStoreUsable {
            _ = await host.work { [host] in try? directory.withdraw(host.identity) }
        }
    }

    func markAsOutdated() async {
        guard let shelf = board.shelf, !board.current.isForeign else { return }
        do {
            try await board.insist { [board] () throws(SnapshotError) in
                try shelf.markAsOutdated(ofCluster: board.cluster) { board.current.phase < .resigned }
            }
        } catch {
            note(error)
        }
    }

    /// Whether members of the cluster that this one does not know have registered recently; they may be saving.
    func seesStrangers() throws(SnapshotError) -> Bool { try !strangers().isEmpty }

    private func keepInTouch() async {
        await awaitPredecessors()
        var (dueAt, pause) = (Instant.zero, SnapshotBoard.tick * 2)
        while isRunning {
            guard dueAt <= host.now.instant else {
                await host.sleep(for: SnapshotBoard.tick)
                continue
            }
            join(seeds: await discover())
            // Retry sooner while the store fails: members that start meanwhile form separate clusters, which should merge soon.
            pause = min(
                pause * 2,
                isUsable
                    ? MemberDirectory.renewalInterval : SnapshotBoard.tick * 8)
            dueAt = host.now.instant + pause
        }
        join(seeds: nil)
    }

    /// Waits while all members are stopping: if this one joined them, they would hand off to it instead of saving.
    private func awaitPredecessors() async {
        guard let directory, !board.configuration.isGuest else { return }
        let end = host.now.instant + board.configuration.shutdownTimeout * 2
        var isTold = false
        // A failure of the store ends the wait; `discover()` reports it afterwards.
        while isRunning, host.now.instant < end,
            let others = try? await host.attempt({ [host] () throws(SnapshotError) in
                try directory.members(besides: [host.identity.address], at: host.now.wall)
            })
        {
            state.withLock { [now = host.now.instant] in $0.heardAt = now }
            guard !others.isEmpty, others.allSatisfy(\.isEnding), state.withLock({ !$0.hasJoined }) else {
                return
            }
            if !exchange(&isTold, with: true) { host.report(.waiting(memberCount: others.count)) }
            await host.sleep(for: SnapshotBoard.tick)
        }
    }

    /// Passes the seeds to the host; returns whether this call has started the node.
    @discardableResult
    private func join(seeds: [NodeAddress]?) -> Bool {
        let isFirst = !state.withLock { exchange(&$0.hasJoined, with: true) }
        if isFirst || seeds != nil { host.use(seeds: seeds ?? []) }
        return isFirst
    }

    /// Renews this member's entry, and returns the addresses of unknown members; `nil` when the store cannot be used.
    private func discover() async -> [NodeAddress]? {
        guard let directory, let shelf = board.shelf else { return nil }
        let needsCheck = state.withLock { !$0.hasJoined } || !isUsable
        do {
            let (seeds, outcome) = try await board.insist { [self] () throws(SnapshotError) in
                if needsCheck { board.note(latest: try shelf.latest { $0 == board.cluster }?.id) }
                let isServing = { self.board.current.phase == .serving }
                // Register before listing, so that of two members that start together at least one finds the other.
                let registration = Result { () throws(SnapshotError) in
                    guard !board.configuration.isGuest, isRunning else { return }
                    try directory.register(host.identity, isEnding: false, at: host.now.wall)
                }
                // A member that shut down while it was cut off may have saved a clean snapshot, although the cluster still
                // serves.
                let mark = Result { () throws(SnapshotError) in
                    if isServing() { try shelf.markAsOutdated(ofCluster: board.cluster, if: isServing) }
                }
                return (try strangers(), registration.flatMap { mark })
            }
            if case .failure(let error) = outcome { note(error) } else { note(nil) }
            return seeds
        } catch {
            note(error)
            return nil
        }
    }

    private func strangers() throws(SnapshotError) -> [NodeAddress] {
        let local = host.identity
        let entries = try directory?.members(
            besides: host.replica.ownership.addresses + [local.address], at: host.now.wall)
        return (entries ?? []).filter { !$0.node.hasSameName(as: local.node) }.map(\.address)
    }

    private func note(_ error: SnapshotError?) {
        let former = board.update { exchange(&$0.directoryProblem, with: error) }
        if let error { board.fail(error) } else { board.recover(from: former) }
    }
}
