import GridDeterminism
import GridRuntime

/// Reports what one connection buffers to the node's ``GridRuntime/BufferBudget`` and its ledger.
///
/// Confined to the thread of the stream's loop.
final class ClientAccount {
    private final class Eviction: @unchecked Sendable {
        // `@unchecked Sendable`: other threads only pass it to the loop.
        var handler: ((Int) -> Void)?
    }

    private let eviction = Eviction()
    /// The limit that was exceeded, once the connection has to be closed.
    private var exceededByteCount: Int?
    private let stream: TCPStream
    private let maximumMessageByteCount: Int
    private let account: ClientBuffers.Account
    /// What the session holds.
    private var session = BufferHolding()
    private var commandValueByteCount = 0
    /// When reads were last refused; one command may have hundreds that ask in the same iteration.
    private var refusedAt: Instant?
    private var isClosed = false
    /// Whether the stream's output has grown while the client was not reading.
    private var isOutputBacklog = false
    private var isRecorded = false
    /// What the stream holds.
    @safe @exclusivity(unchecked) private var share = BufferBudget.Share()

    init(of stream: TCPStream, in buffers: ClientBuffers, maximumMessageByteCount: Int) {
        self.stream = stream
        self.maximumMessageByteCount = maximumMessageByteCount
        account = ClientBuffers.Account(in: buffers) { [eviction, loop = stream.loop] limitInBytes in
            loop.submit { eviction.handler?(limitInBytes) }
        }
    }

    /// Called with the limit that was exceeded, when the connection has to be closed; ``close()`` releases it.
    var onEvicted: ((Int) -> Void)? {
        get { eviction.handler }
        set { eviction.handler = newValue }
    }

    /// Calls ``onEvicted`` now if it is known to be due.
    func evictIfDue() {
        if let exceededByteCount { onEvicted?(exceededByteCount) }
    }

    /// Records what the session holds, together with the stream's output.
    @inline(never)
    func record(_ session: BufferHolding? = nil) {
        self.session = session ?? self.session
        var holding = self.session
        holding.answerByteCount += commandValueByteCount
        if commandValueByteCount > 0 { holding.isServed = true }
        share.set(stream.heldByteCount, in: stream.loop.ration.budget)
        let unreadByteCount = share.byteCount
        if unreadByteCount == 0 { isOutputBacklog = false }
        holding.messageByteCount = max(
            holding.inputByteCount, min(stream.sendingByteCount, maximumMessageByteCount))
        holding.movedByteCount += stream.dequeuedByteCount
        if isOutputBacklog {
            holding.backlogByteCount += unreadByteCount
        } else {
            holding.outputByteCount += unreadByteCount
        }
        guard holding.byteCount >= BufferBudget.smallByteCount else { return clear() }
        isRecorded = true
        exceededByteCount = account.record(holding) ?? exceededByteCount
    }

    /// Records the ``CommandValues``.
    func record(commandValueByteCount: Int) {
        self.commandValueByteCount = commandValueByteCount
        if !isClosed { record() }
    }

    /// Notes that the stream's output may have grown or shrunk.
    @inline(__always)
    func noteOutput(queuedByteCount: Int) {
        if queuedByteCount >= BufferBudget.smallByteCount || share.byteCount > 0 { record() }
    }

    /// Notes that a push has been written to the stream.
    func notePush() {
        guard stream.queuedByteCount >= BufferBudget.smallByteCount else { return }
        // Only what the client does not take at once is backlog.
        stream.flush()
        noteOutputAhead()
    }

    /// Counts the output as backlog until the client has read all of it.
    func noteOutputAhead() {
        isOutputBacklog = true
        record()
    }

    /// Returns whether more of a large request may be read; if not, ask again soon.
    func admitsInput() -> Bool { account.admitsInput() }

    /// Returns whether a command with large values may read more; if not, ask again soon.
    func admitsReads() -> Bool {
        guard !isClosed else { return true }
        guard refusedAt != stream.loop.now else { return false }
        guard !account.admitsReads() else { return true }
        refusedAt = stream.loop.now
        return false
    }

    /// Returns whether the pipeline may begin more requests; if not, ask again soon.
    func admitsDispatch() -> Bool { session.answerByteCount < BufferHolding.largeByteCount || admitsReads() }

    /// Ends the charges of a connection that has closed.
    func close() {
        (onEvicted, isClosed) = (nil, true)
        share.set(0, in: stream.loop.ration.budget)
        clear()
    }

    private func clear() {
        if isRecorded { account.clear() }
        isRecorded = false
    }
}
