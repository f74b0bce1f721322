private import GridCollections

/// A body that is written while it is sent, such as server-sent events.
package final class HTTPStream: Hashable, Sendable {
    /// The keep-alive bytes that are sent periodically on an idle stream, so that a disconnected client is noticed.
    let filler: [UInt8]
    /// Writes the body, which ends when it returns; it is cancelled when the client is gone.
    let produce: @Sendable (StreamBuffer) async -> Void

    init(filler: [UInt8], produce: @escaping @Sendable (StreamBuffer) async -> Void) {
        self.filler = filler
        self.produce = produce
    }

    package static func == (left: HTTPStream, right: HTTPStream) -> Bool { left === right }

    package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}

/// The bytes between the task that writes an ``HTTPStream`` and the thread that sends it.
final class StreamBuffer: Sendable {
    private struct State {
        var bytes: ArraySlice<UInt8> = []
        var isEnded = false
        var writer: CheckedContinuation<Void, Never>?
        /// Wakes the reader; set only while the reader sleeps.
        var wakeReader: (@Sendable () -> Void)?
    }

    /// With more than this unsent, the writer waits.
    private static let maximumByteCount = 64 << 10

    private let state = Locked(State())

    /// Appends bytes, for one task at a time; returns `false` once the stream has ended, as it does when the client disconnects.
    func write(_ bytes: [UInt8]) async -> Bool {
        await withTaskCancellationHandler {
            await withCheckedContinuation { (continuation: CheckedContinuation<Void, Never>) in
                let waits = state.withLock { state in
                    guard !state.isEnded else { return false }
                    state.bytes += bytes
                    state.wakeReader.take()?()
                    if state.bytes.count > Self.maximumByteCount { state.writer = continuation }
                    return state.writer != nil
                }
                if !waits { continuation.resume() }
            }
        } onCancel: {
            end()
        }
        return state.withLock { !$0.isEnded }
    }

    /// Writes `filler` if nothing else is waiting to be sent; returns `false` once the stream has ended.
    func keepAlive(with filler: [UInt8]) -> Bool {
        state.withLock { state in
            if state.bytes.isEmpty { state.bytes = filler[...] }
            state.wakeReader.take()?()
            return !state.isEnded
        }
    }

    /// Ends the stream; buffered bytes can still be read.
    func end() {
        let writer = state.withLock { state in
            state.isEnded = true
            state.wakeReader.take()?()
            return state.writer.take()
        }
        writer?.resume()
    }

    /// The next bytes, or `nil` at the end; when there are none yet it calls `sleep`, which returns what wakes the reader.
    func read(upTo byteCount: Int, orSleep sleep: () -> @Sendable () -> Void) -> [UInt8]? {
        let (bytes, writer) = state.withLock { state -> ([UInt8]?, CheckedContinuation<Void, Never>?) in
            guard !state.bytes.isEmpty else {
                if !state.isEnded { state.wakeReader = sleep() }
                return (state.isEnded ? nil : [], nil)
            }
            let bytes = Array(state.bytes.prefix(byteCount))
            state.bytes.removeFirst(bytes.count)
            if state.bytes.startIndex > state.bytes.count { state.bytes = Array(state.bytes)[...] }
            return (bytes, state.bytes.isEmpty ? state.writer.take() : nil)
        }
        writer?.resume()
        return bytes
    }
}
