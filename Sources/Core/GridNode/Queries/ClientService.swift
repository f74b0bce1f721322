private import GridCollections
package import GridIdentity
package import GridReplication
private import Synchronization

/// The state that members exchange about serving Redis clients; usable from any thread.
package final class ClientService: Sendable {
    private struct State {
        var address: NodeAddress?
        var scriptRunner: ScriptRunner?
        var reportObserver: (@Sendable (ClientReport) -> UInt64)?
    }

    private let state = Locked(State())
    private let answerLimit = Atomic(SlotTransaction.maximumAnswerByteCount)

    /// The limit on the bytes of values that a transaction of this node's own clients returns.
    package var maximumAnswerByteCount: Int {
        get { answerLimit.load(ordering: .relaxed) }
        set { answerLimit.store(newValue, ordering: .relaxed) }
    }

    /// Where clients reach this node, if it serves any.
    package var address: NodeAddress? {
        get { state.withLock { $0.address } }
        set { state.withLock { $0.address = newValue } }
    }

    /// `nil` unless this node runs scripts.
    package var scriptRunner: ScriptRunner? {
        get { state.withLock { $0.scriptRunner } }
        set { state.withLock { $0.scriptRunner = newValue } }
    }

    /// Calls `observer` on any thread with each report of another member.
    ///
    /// It returns the number of the last message that is under way because of that member's subscribers, or zero.
    package func observeReports(_ observer: @escaping @Sendable (ClientReport) -> UInt64) {
        state.withLock { $0.reportObserver = observer }
    }

    /// Passes a report to the observer, and returns its answer; `nil` if there is none.
    func take(_ report: ClientReport) -> UInt64? { state.withLock { $0.reportObserver }?(report) }
}
