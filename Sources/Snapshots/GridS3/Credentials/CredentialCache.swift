private import GridCollections
import GridSnapshotFormat

/// Keeps the temporary credentials that a server has issued, and renews them before they expire or when S3 refuses them.
///
/// While renewal fails, the old credentials are used until S3 refuses them, so a wrong local clock never discards working ones.
final class CredentialCache: Sendable {
    private struct State {
        var outcome: Result<S3Credentials, SnapshotError>
        var answeredAt: ContinuousClock.Instant
        /// How long after `answeredAt` the credentials are fetched again; `nil` for never.
        var term: Duration?
        var isRefused = false
    }

    /// How long before their expiry credentials are renewed, unless that is more than half of their lifetime.
    private static let margin = Duration.seconds(300)
    /// The minimum time between fetches, however many requests fail.
    private static let minimumTerm = Duration.seconds(1)
    /// The pause after a failed renewal, while the old credentials work.
    private static let retryInterval = Duration.seconds(30)

    private let state = Locked<State?>(nil)

    /// Returns the cached credentials, and calls `fetch` first if renewal is due; concurrent callers wait for that one fetch.
    func credentials(
        now: () -> ContinuousClock.Instant = { .now }, fetch: () throws(SnapshotError) -> CredentialLease
    ) throws(SnapshotError) -> S3Credentials {
        try state.withLock { state -> Result<S3Credentials, SnapshotError> in
            if let state, state.term.map({ now() < state.answeredAt + max($0, Self.minimumTerm) }) ?? true {
                return state.outcome
            }
            let next: State
            do throws(SnapshotError) {
                let lease = try fetch()
                let term = lease.lifetime.map { $0 - min(Self.margin, $0 / 2) }
                next = State(outcome: .success(lease.credentials), answeredAt: now(), term: term)
            } catch {
                if let state, !state.isRefused, case .success = state.outcome {
                    next = State(outcome: state.outcome, answeredAt: now(), term: Self.retryInterval)
                } else {
                    next = State(outcome: .failure(error), answeredAt: now(), term: .zero)
                }
            }
            state = next
            return next.outcome
        }.get()
    }

    /// S3 has refused `credentials`; nothing happens if they have been replaced since.
    func noteRefusal(of credentials: S3Credentials) {
        state.withLock { state in
            guard state?.outcome == .success(credentials) else { return }
            state?.term = .zero
            state?.isRefused = true
        }
    }
}
