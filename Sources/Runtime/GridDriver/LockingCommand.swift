package import GridDeterminism
import GridNode
package import GridReplication
import GridRuntime

/// Sees a client's command through its use of key locks: admits it before the first lock, holds back a commit whose locks are too
/// old, and releases the locks of a command that ends without doing so.
///
/// The age is checked here because a stall or a slow client can delay a commit after the transaction has decided on it.
///
/// Confined to the thread of the connection's loop.
package final class LockingCommand {
    private let plane: PlaneDriver
    private var locks: AskedLocks
    /// Set from the first attempt to lock until the locks are released.
    private var admission: TransactionGate.Admission?

    package init(on plane: PlaneDriver, of node: NodeDriver) {
        self.plane = plane
        locks = AskedLocks(writeTimeout: node.configuration.node.dataPlane.writeTimeout)
    }

    /// Whether others may be waiting for the command, so that it must not wait for its client.
    package var isUnderWay: Bool { admission != nil }

    /// Returns whether the next requests of the command go out; otherwise the caller must ``postpone(_:then:)`` them.
    package func clears(_ requests: [CacheRequest]) -> Bool {
        guard let locking = requests.first?.locking else { return true }
        if locking.act.takesLocks {
            if let holder = locks.holder, holder != locking.holder { end() }
            admission = admission ?? plane.transactions.admit(requests, at: plane.loop.now)
            guard admission?.isGranted == true else { return false }
        }
        let now = SystemClock().monotonic
        guard !locks.areTooOld(for: requests, at: now) else { return false }
        locks.note(requests, at: now)
        return true
    }

    /// Answers requests that were not cleared as deferred, as soon as the transaction may lock its keys.
    package func postpone(_ requests: [CacheRequest], then completion: @escaping ([CacheAnswer]) -> Void) {
        let resume = { [count = requests.count] in completion(Array(repeating: .deferred, count: count)) }
        guard let admission, !admission.isGranted else { return resume() }
        plane.transactions.wait(for: admission, resume)
    }

    /// Notes the answer to a request that has begun at `start`.
    package func note(_ answer: CacheAnswer, to request: CacheRequest, since start: Instant) {
        guard let admission else { return }
        plane.transactions.note(
            answer, to: request, after: plane.loop.now.elapsed(since: start), of: admission)
    }

    /// Makes room for the next transaction if the round that has just been answered has released the locks.
    package func endRound() {
        if locks.holder == nil { leaveGate() }
    }

    /// Releases whatever the command still has, when it or its connection has ended.
    ///
    /// While a round `isPending` it can still be granted locks, so the call has to be repeated when that is answered.
    package func end(isPending: Bool = false) {
        leaveGate()
        guard locks.holder != nil else { return }
        let releases = locks.releases
        if !isPending { locks.note(releases, at: plane.loop.now) }
        // The plane may be calling the connection just now.
        plane.loop.submit { [plane] in for release in releases { plane.perform(release) { _ in } } }
    }

    private func leaveGate() {
        if let admission = admission.take() { plane.transactions.end(admission, at: plane.loop.now) }
    }
}
