private import GridCollections
import GridSnapshotFormat

/// Keeps the temporary credentials that a server has issued, and renews them before they expire or when S3 refuses them.
///
/// While a renewal fails, the old ones are used until S3 refuses them. So the local clock never ends credentials that work.
final class CredentialCache: Sendable {
    private struct State {
        var outcome: Result<S3Credentials, SnapshotError>
        var answeredAt: ContinuousClock.Instant
        /// How long after that the server is asked again; `nil` for never.
        var term: Duration?
        var isRefused = false
    }

    /// How long before their end credentials are renewed, unless that is more than half of their life.
    private static let margin = Duration.seconds(300)
    /// The server is not asked more often, however many requests fail.
    private static let minimumTerm = Duration.seconds(1)
    /// The pause after a failed renewal, while the old credentials work.
    private static let retryInterval = Duration.seconds(30)

    private let state = Locked<State?>(nil)

    /// Calls `fetch` if it is time; other callers wait for its result instead of asking too.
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
