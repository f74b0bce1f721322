internal import CGridSystem
internal import CUV
package import GridDeterminism
internal import GridTLS
internal import Synchronization

/// One thread that serves sockets and timers, and runs the jobs of other threads.
///
/// Everything that belongs to a loop (streams, timers, listeners, signal watchers) is confined to its thread: it is
/// made, used and called back there only. Other threads reach the loop through ``submit(_:)``.
///
///     ┌─► timers fire ─► iteration end ─► wait ─► sockets and jobs ─► iteration end ─┐
///     └──────────────────────────────────────────────────────────────────────────────┘
///
/// Output that is written during callbacks is gathered, and at each iteration end every stream makes one call to
/// the operating system for all of it.
///
/// The thread blocks SIGPIPE, so a broken connection is an error value here and
/// never ends the process. The signal's disposition, which belongs to the program, is not touched.
///
/// A loop runs once: `start()`, then `stop()`. A started loop must be stopped, or it lives for ever.
@safe package final class EventLoop: @unchecked Sendable {
    // Proof of `@unchecked Sendable`: `jobs`, `lifecycle`, `owner` and `stalls` are synchronised; `wake` is written before
    // the thread exists, and other threads use it under the lock of `jobs`, which the thread also takes
    // to forbid that before closing it. All else is confined to the thread, as `assertCurrent` checks.

    /// Wraps a closure, because a bare closure would be wrapped in a reabstraction thunk when it is stored in an array.
    struct LastJob {
        let run: () -> Void
    }

    private enum Lifecycle {
        case idle
        case running(thread: UInt)
        case stopped
    }

    /// What the loop is called in logs and debuggers.
    package let name: String
    let runsPromptly: Bool

    let jobs = SystemLocked(JobQueue())
    private let lifecycle = SystemLocked(Lifecycle.idle)
    /// The identity of the thread that may use the loop, or 0.
    let owner = Atomic<UInt>(0)

    let memory: UnsafeMutablePointer<uv_loop_t>
    /// Wakes the loop from other threads, in place of libuv's async handle.
    ///
    /// That handle makes the loop spin until the waking thread has left `uv_async_send`, and the loop has often just preempted that thread.
    var wake = cgrid_wake()
    let wakeUp = OwnedHandle<EventLoop>(UV_POLL)

    // Confined to the loop's thread from here on.
    let beforeWaiting = OwnedHandle<EventLoop>(UV_PREPARE)
    let afterWaiting = OwnedHandle<EventLoop>(UV_CHECK)
    var running: [Job] = []
    // The properties used in every iteration skip exclusivity checks; that is safe because nothing is called while one is being changed.
    @safe @exclusivity(unchecked) private var cachedNow: Instant?
    /// When the clock was first read since the last iteration end.
    @safe @exclusivity(unchecked) private var busySince: Instant?
    private let stalls = StallGauge()
    private let clock = SystemClock()
    var isStopping = false
    /// The streams that have work at the end of the iteration, and those that are being flushed now.
    @safe @exclusivity(unchecked) var dueStreams: [any LoopStream] = []
    @safe @exclusivity(unchecked) var flushingStreams: [any LoopStream] = []
    /// The jobs that run at the end of the iteration, before the streams send.
    @safe @exclusivity(unchecked) var lastJobs: [LastJob] = []
    @safe @exclusivity(unchecked) var runningLastJobs: [LastJob] = []
    /// The receive buffer that all streams of the loop share; `onRead` may use it only during the call.
    let readBuffer: UnsafeMutableRawBufferPointer
    /// The buffer into which encrypted streams decrypt `readBuffer`; allocated on first use.
    private var plaintextMemory: UnsafeMutableRawBufferPointer?
    /// Output buffers that wait for their next use.
    @safe @exclusivity(unchecked) package var outputBuffers = OutputBufferPool()
    /// Divides the loop's time among its clients; it may be replaced before the loop is started.
    @safe @exclusivity(unchecked) package var ration = ClientRation(within: nil)
    let handshakes = HandshakeTurns()

    /// The size of the buffer that all streams of a loop receive into.
    package static let readBufferByteCount = 64 * 1024

    /// Room for a full read, plus a TLS record that was partly received before.
    private static let plaintextBufferByteCount = readBufferByteCount + 2 * TLSSession.maximumRecordByteCount

    /// Makes a loop that has yet to be started.
    ///
    /// - Parameters:
    ///   - name: the name of its thread.
    ///   - runsPromptly: whether the thread takes the highest scheduling priority permitted; for a loop with little but urgent work.
    package init(name: String, runsPromptly: Bool = false) {
        self.name = name
        self.runsPromptly = runsPromptly
        unsafe memory = .allocate(capacity: 1)
        unsafe readBuffer = .allocate(byteCount: Self.readBufferByteCount, alignment: 64)
    }

    deinit {
        // Safe because a started loop retains itself until it has ended, so libuv no longer refers to this memory.
        unsafe memory.deallocate()
        unsafe readBuffer.deallocate()
        unsafe plaintextMemory?.deallocate()
    }

    /// The loop as libuv's functions take it; only for objects that are confined to the loop.
    var pointer: UnsafeMutablePointer<uv_loop_t> {
        assertCurrent()
        return unsafe memory
    }

    // MARK: Any thread

    /// Whether the calling thread is the loop's.
    package var isCurrent: Bool { owner.load(ordering: .relaxed) == cgrid_thread_identity() }

    /// The longest time in the last minute or two for which the thread did not return to its sockets and timers.
    package var longestStall: Duration { stalls.longest(at: clock.monotonic) }

    /// Runs `job` on the loop's thread, after all jobs that were submitted before.
    ///
    /// A job that was accepted runs, even when the loop is stopped right after; jobs accepted before the loop is
    /// started run first thing.
    ///
    /// - Returns: `false`, without having kept the job, when the loop was told to stop.
    @discardableResult
    package func submit(_ job: @escaping @Sendable () -> Void) -> Bool {
        jobs.withLock { queue in
            guard queue.isAccepting else { return false }
            queue.waiting.append(job)
            // If other jobs are waiting, the loop has already been woken.
            if queue.waiting.count == 1, queue.isOpen { sendWakeUp() }
            return true
        }
    }

    /// Runs slow work at normal scheduling priority, even if the loop's thread has a raised priority.
    package func withoutHurry<Result>(_ body: () -> Result) -> Result {
        assertCurrent()
        guard runsPromptly else { return body() }
        cgrid_thread_stand_back(1)
        defer { cgrid_thread_stand_back(0) }
        return body()
    }

    /// Starts the thread.
    ///
    /// - Precondition: the loop has not been started or stopped before.
    /// - Throws: ``SocketError`` when descriptors or threads are used up; the loop can be stopped then.
    package func start() throws(SocketError) {
        let failure = lifecycle.withLock { phase -> SocketError? in
            guard case .idle = phase else { preconditionFailure("loop \(name) starts only once") }
            do throws(SocketError) {
                try open()
                phase = .running(thread: try makeThread())
                return nil
            } catch {
                phase = .stopped
                return error
            }
        }
        if let failure { throw failure }
    }

    /// Closes everything the loop serves, and returns when its thread has ended.
    ///
    /// Accepted jobs run first. Streams that are still open report ``SocketError/loopStopped``; timers, listeners and signal watchers close
    /// silently. Repeated calls do nothing.
    ///
    /// - Precondition: the caller is not the loop's own thread.
    package func stop() {
        precondition(!isCurrent, "loop \(name) cannot wait for its own end")
        let unrun = jobs.withLock { queue in
            queue.isAccepting = false
            if queue.isOpen { sendWakeUp() }
            return queue.isOpen ? [] : queue.takeWaiting()
        }
        _ = consume unrun
        lifecycle.withLock { phase in
            if case .running(let thread) = phase { cgrid_uv_thread_join(thread) }
            phase = .stopped
        }
    }

    // MARK: The loop's thread

    /// The monotonic clock, read at most once between two iteration ends.
    package var now: Instant {
        assertCurrent()
        if let cachedNow { return cachedNow }
        let now = clock.monotonic
        cachedNow = now
        if busySince == nil { busySince = now }
        return now
    }

    /// The shared buffer for decrypted input; `onRead` may use it only during the call.
    var plaintextBuffer: UnsafeMutableRawBufferPointer {
        // Allocated once, and freed with the loop.
        if let memory = unsafe plaintextMemory { return unsafe memory }
        let memory = UnsafeMutableRawBufferPointer.allocate(
            byteCount: Self.plaintextBufferByteCount, alignment: 64)
        unsafe plaintextMemory = memory
        return unsafe memory
    }

    /// Makes ``now`` read the clock at its next use.
    func readClockAgain() {
        cachedNow = nil
    }

    /// Finishes the accounting of an iteration, before the loop may block.
    func endWork() {
        ration.endIteration()
        readClockAgain()
        if let start = busySince.take() { stalls.noteIteration(from: start, to: clock.monotonic) }
    }

    /// Calls `body` with the loop's shared receive buffer, which `body` must not keep.
    package func withReadBuffer<Result>(_ body: (UnsafeMutableRawBufferPointer) -> Result) -> Result {
        assertCurrent()
        // Safe because the loop's callbacks run one at a time, so no other code is using the buffer.
        return unsafe body(readBuffer)
    }

    /// Stops the process, in debug builds, when the calling thread is not the loop's.
    func assertCurrent() {
        assert(isCurrent, "used outside the thread of loop \(name)")
    }

    /// Runs `job` at the end of this iteration, before the streams send their output.
    package func runAtIterationEnd(_ job: @escaping () -> Void) {
        assertCurrent()
        lastJobs.append(LastJob(run: job))
    }

    /// Schedules a call of the stream's `endIteration()` for the end of this iteration.
    package func flushAtIterationEnd(_ stream: some LoopStream) {
        dueStreams.append(stream)
    }
}
