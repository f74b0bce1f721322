private import GridCollections

/// The writes that this node is sending to owners directly, or has yet to put into their outboxes.
///
/// Each ends soon: an owner confirms it, or it goes into that owner's outbox. So it is enough to tell whether all writes that
/// were in progress at some moment have ended, which takes two counters however many writes there are.
package final class DirectWrites: Sendable {
    private struct State {
        /// The number of the current period; it advances only when all writes of the previous period have ended.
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
