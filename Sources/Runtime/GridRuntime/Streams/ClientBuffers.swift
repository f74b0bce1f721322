private import GridCollections
private import Synchronization

/// The ``BufferLedger`` of a node, which the connections of all threads and protocols share.
///
/// It limits nothing before ``enforce(on:limits:)``.
package final class ClientBuffers: Sendable {
    /// The entry of one connection; the connection's thread uses it.
    package final class Account: Sendable {
        private let buffers: ClientBuffers
        fileprivate let onEvicted: @Sendable (_ limitInBytes: Int) -> Void

        /// `onEvicted` is called on any thread, under a lock, when the connection has to be closed.
        package init(in buffers: ClientBuffers, onEvicted: @escaping @Sendable (Int) -> Void) {
            self.buffers = buffers
            self.onEvicted = onEvicted
        }

        /// Replaces what the connection holds; if it has been evicted, returns the limit that was exceeded.
        @discardableResult
        package func record(_ holding: BufferHolding) -> Int? {
            buffers.change { ledger in
                ledger.record(holding, of: self)
                return ledger.isEvicted(self) ? ledger.limits.byteCount : nil
            }
        }

        /// See ``BufferLedger/admitsInput(of:)``.
        package func admitsInput() -> Bool { buffers.change { $0.admitsInput(of: self) } }

        /// See ``BufferLedger/admitsReads(of:)``.
        package func admitsReads() -> Bool { !buffers.isShort || buffers.change { $0.admitsReads(of: self) } }

        /// Removes the entry, until the next ``record(_:)``.
        package func clear() { buffers.change { $0.remove(self) } }
    }

    private struct Enforcement: Sendable {
        let loop: EventLoop
        let limits: @Sendable () -> BufferLimits
    }

    private struct State: Sendable {
        var ledger = BufferLedger<Account>(.none)
        var enforcement: Enforcement?
        var observers: [@Sendable (Bool) -> Void] = []
        var isReviewDue = false
        var isReliefDue = false
        /// The largest backlog since the heap was last trimmed.
        var peakByteCount = 0
    }

    /// How soon a connection that has to wait asks again.
    package static let retryInterval = Duration.milliseconds(10)

    /// The heap is trimmed when the backlog has shrunk by this much, because another thread cannot reuse what one has freed.
    private static let trimmedByteCount = 1 << 20

    private let state = Locked(State())
    private let shortage = Atomic(false)

    package init() {}

    /// See ``BufferLedger/isShortForBegunReads``.
    package var isShortForBegunReads: Bool { isShort && state.withLock { $0.ledger.isShortForBegunReads } }

    /// Whether new commands on large values have to wait.
    package var isShort: Bool { shortage.load(ordering: .relaxed) }

    /// Whether the backlog of all clients is close to its limit.
    package var isCrowded: Bool { state.withLock { $0.ledger.isCrowded } }

    /// Begins to enforce `limits`, which are read again for as long as clients hold much.
    package func enforce(on loop: EventLoop, limits: @escaping @Sendable () -> BufferLimits) {
        let current = limits()
        state.withLock {
            ($0.enforcement, $0.ledger.limits) = (Enforcement(loop: loop, limits: limits), current)
        }
    }

    /// Calls `observer` with each new value of ``isShort``, on any thread and under a lock.
    package func observeShortage(_ observer: @escaping @Sendable (Bool) -> Void) {
        state.withLock { $0.observers.append(observer) }
    }

    private func change<Result: Sendable>(_ body: (inout BufferLedger<Account>) -> Result) -> Result {
        let (result, starting) = state.withLock { state in
            let result = body(&state.ledger)
            let starts = state.ledger.needsReviews && !exchange(&state.isReviewDue, with: true)
            if !starts { settle(&state) }
            return (result, starts ? state.enforcement : nil)
        }
        // The limits may be long out of date, so nobody is evicted before they are read again.
        if let starting { review(under: starting, isFirst: true) }
        return result
    }

    private func review(under enforcement: Enforcement, isFirst: Bool = false) {
        let limits = enforcement.limits()
        let (continues, hasShrunk) = state.withLock { state in
            state.ledger.limits = limits
            if !isFirst { state.ledger.review() }
            let hasShrunk = state.peakByteCount - state.ledger.backlogByteCount >= Self.trimmedByteCount
            if hasShrunk { state.peakByteCount = 0 }
            settle(&state)
            state.isReviewDue =
                isFirst || state.ledger.needsReviews || state.peakByteCount >= Self.trimmedByteCount
            return (state.isReviewDue, hasShrunk)
        }
        if hasShrunk { enforcement.loop.trimHeap() }
        guard continues else { return }
        _ = enforcement.loop.schedule(after: BufferLedger<Account>.reviewInterval) { [self] isDue in
            if isDue { review(under: enforcement) }
        }
    }

    private func settle(_ state: inout State) {
        state.peakByteCount = max(state.peakByteCount, state.ledger.backlogByteCount)
        while let account = state.ledger.evict() { account.onEvicted(state.ledger.limits.byteCount) }
        guard state.ledger.isShort != isShort else { return }
        guard isShort else { return announce(isShort: true, to: state) }
        // The shortage ends in a job, so that the client which has made room cannot take it again ahead of those that wait.
        guard !exchange(&state.isReliefDue, with: true) else { return }
        state.enforcement?.loop.submit { [self] in
            self.state.withLock { state in
                state.isReliefDue = false
                if !state.ledger.isShort { announce(isShort: false, to: state) }
            }
        }
    }

    private func announce(isShort: Bool, to state: borrowing State) {
        shortage.store(isShort, ordering: .relaxed)
        for observer in state.observers { observer(isShort) }
    }
}

extension ClientBuffers.Account: Hashable {
    package static func == (left: ClientBuffers.Account, right: ClientBuffers.Account) -> Bool {
        left === right
    }

    package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
