private import GridCollections

/// The writes that this node is sending to owners by itself, or has yet to put into their outboxes.
///
/// What comes of them is known soon: an owner confirms, or the write goes into its outbox. So it is enough to tell whether
/// all that were under way at some moment have ended, which takes two counters however many there are.
package final class DirectWrites: Sendable {
    private struct State {
        /// Grows when nothing is left of the period before the last one.
        var period: UInt64 = 0
        /// How many writes of the present period and of the one before are under way.
        var counts = [0, 0]
    }

    private let state = Locked(State())

    package init() {}

    /// A write is about to be sent; returns what ``end(_:)`` needs.
    package func begin() -> UInt64 {
        state.withLock { state in
            state.counts[Int(state.period & 1)] += 1
            return state.period
        }
    }

    /// Every owner has confirmed the write or has it in its outbox.
    package func end(_ period: UInt64) {
        state.withLock { $0.counts[Int(period & 1)] -= 1 }
    }

    /// The present moment, for ``haveEnded(since:)``.
    package var moment: UInt64 { state.withLock { $0.period } }

    /// Whether all writes have ended that were under way at `moment`.
    package func haveEnded(since moment: UInt64) -> Bool {
        state.withLock { state in
            if state.period == moment, state.counts[Int((moment + 1) & 1)] == 0 { state.period += 1 }
            return state.period > moment + 1
                || (state.period == moment + 1 && state.counts[Int(moment & 1)] == 0)
        }
    }
}
