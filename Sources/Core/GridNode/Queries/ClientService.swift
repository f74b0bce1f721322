private import GridCollections
package import GridIdentity
package import GridReplication
package import GridVersioning
private import Synchronization

/// The state that members exchange about serving Redis clients; usable from any thread.
///
/// A member that serves no Redis clients still keeps the shared setting, and passes it on.
package final class ClientService: Sendable {
    private struct State {
        var address: NodeAddress?
        var scriptRunner: ScriptRunner?
        var keyEvents: StampedSetting?
        var observer: (@Sendable (UInt64) -> Void)?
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

    /// Which keyspace notifications a client has selected last; `nil` when none has.
    package var keyEvents: StampedSetting? { state.withLock { $0.keyEvents } }

    /// Calls `observer` with the present selection, if any, and with each later one; it runs within a lock.
    package func observeKeyEvents(_ observer: @escaping @Sendable (UInt64) -> Void) {
        state.withLock { state in
            state.observer = observer
            if let known = state.keyEvents { observer(known.value) }
        }
    }

    /// Makes a selection that replaces the known one, even if that was stamped by a clock which is ahead.
    package func selectKeyEvents(_ value: UInt64, at now: HybridTimestamp) -> StampedSetting {
        let known = min(keyEvents?.stamp ?? 0, .max - 1)
        let setting = StampedSetting(stamp: max(now.packed, known + 1), value: value)
        adopt(keyEvents: setting)
        return setting
    }

    /// Takes a selection, unless a later one is known.
    func adopt(keyEvents setting: StampedSetting) {
        state.withLock { state in
            guard state.keyEvents.map({ $0 < setting }) ?? true else { return }
            state.keyEvents = setting
            state.observer?(setting.value)
        }
    }
}
