import Dispatch
import GridCollections
import GridRuntime
import Testing

@testable import gridcached

@Suite("The writer of the log", .timeLimit(.minutes(1)))
final class LogWriterTests: Sendable {
    private let loop = EventLoop(name: "log")
    private let written = Locked<[String]>([])

    init() throws { try loop.start() }

    private func writer(maximumByteCount: Int) -> LogWriter {
        LogWriter(on: loop, maximumByteCount: maximumByteCount, notice: { "dropped \($0)" }) { line in
            self.written.withLock { $0.append(line) }
        }
    }

    /// Blocks the writer's thread until the result is signalled.
    private func stall() -> DispatchSemaphore {
        let reader = DispatchSemaphore(value: 0)
        loop.submit { reader.wait() }
        return reader
    }

    @Test("Lines beyond the buffer are dropped and counted, and a notice stands in their place")
    func overflow() async {
        defer { loop.stop() }
        let (writer, reader) = (writer(maximumByteCount: 8), stall())

        for line in ["one", "two", "three", "4"] { writer.write(line) }
        reader.signal()
        await writer.flush(within: .seconds(60))
        writer.write("five")
        await writer.flush(within: .seconds(60))

        #expect(written.withLock { $0 } == ["one", "two", "dropped 2", "five"])
        #expect(writer.droppedLineCount == 2)
    }

    @Test("A flush gives up on a stalled reader")
    func stalledFlush() async {
        defer { loop.stop() }
        let (writer, reader) = (writer(maximumByteCount: 8), stall())
        writer.write("one")

        await writer.flush(within: .milliseconds(1))

        #expect(written.withLock { $0 }.isEmpty)
        reader.signal()
    }
}
