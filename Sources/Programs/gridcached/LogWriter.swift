import GridCollections
import GridRuntime

/// Writes lines on a thread of its own, so that a stalled reader blocks no thread of the node.
///
/// A write to a full pipe or a hung disk blocks, and a blocked membership thread gets its node declared dead. Lines that
/// do not fit into the buffer are dropped and counted, and a notice marks the gap.
final class LogWriter: Sendable {
    private struct State {
        var lines: [String] = []
        var byteCount = 0
        /// How many lines were dropped after those in `lines`.
        var gapLineCount = 0
        var droppedLineCount: UInt64 = 0

        var isEmpty: Bool { lines.isEmpty && gapLineCount == 0 }
    }

    private let loop: EventLoop
    private let maximumByteCount: Int
    private let notice: @Sendable (_ droppedLineCount: Int) -> String
    private let output: @Sendable (String) -> Void
    private let state = Locked(State())

    /// Calls `output`, which may block, on `loop`; at most `maximumByteCount` bytes wait meanwhile.
    init(
        on loop: EventLoop, maximumByteCount: Int,
        notice: @escaping @Sendable (_ droppedLineCount: Int) -> String,
        output: @escaping @Sendable (String) -> Void
    ) {
        self.loop = loop
        self.maximumByteCount = maximumByteCount
        self.notice = notice
        self.output = output
    }

    /// How many lines were dropped since the start.
    var droppedLineCount: UInt64 { state.withLock { $0.droppedLineCount } }

    /// Queues or drops a line; never waits for the output.
    func write(_ line: String) {
        let wasEmpty = state.withLock { state in
            let wasEmpty = state.isEmpty
            // Once a gap has begun, shorter lines are dropped too, so that the notice stands where the gap is.
            if state.gapLineCount == 0, state.byteCount + line.utf8.count <= maximumByteCount {
                state.lines.append(line)
                state.byteCount += line.utf8.count
            } else {
                state.gapLineCount += 1
                state.droppedLineCount += 1
            }
            return wasEmpty
        }
        if wasEmpty { loop.submit { self.drain() } }
    }

    /// Waits until the lines queued so far are written, for at most `timeout`.
    func flush(within timeout: Duration) async {
        let (ends, end) = AsyncStream.makeStream(of: Void.self)
        let isTaken = loop.submit {
            self.drain()
            end.finish()
        }
        guard isTaken else { return }
        await withTaskGroup(of: Void.self) { group in
            group.addTask { for await _ in ends {} }
            // The sleep is cancelled once the lines are written, so its error is ignored.
            group.addTask { try? await Task.sleep(for: timeout) }
            await group.next()
            group.cancelAll()
        }
    }

    private func drain() {
        let (lines, gapLineCount) = state.withLock { state in
            defer { state = State(droppedLineCount: state.droppedLineCount) }
            return (state.lines, state.gapLineCount)
        }
        // One write for each line, which keeps it whole in a pipe that other processes share.
        for line in lines { output(line) }
        if gapLineCount > 0 { output(notice(gapLineCount)) }
    }
}
