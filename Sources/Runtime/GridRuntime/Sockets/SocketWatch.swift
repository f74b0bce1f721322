private import CUV

/// Reports when a descriptor can be read, and when it can be written to again.
///
/// Confined to the thread of its loop. A watch lives until ``close()`` or until its loop is stopped. The caller owns the descriptor, and
/// must keep it open until then.
@safe package final class SocketWatch: @unchecked Sendable {
    // `@unchecked Sendable`: a reference may be kept anywhere, but every use happens on the loop's thread, as
    // `assertCurrent` checks.

    private typealias Handle = OwnedHandle<SocketWatch>

    /// Called as long as there is something to read, or an error to learn of.
    package var onReadable: (() -> Void)?
    /// Called as long as the descriptor is writable, while ``isWaitingForRoom`` is set.
    package var onWritable: (() -> Void)?
    /// Called when the loop stops while the watch is open.
    package var onLoopStop: (() -> Void)?

    /// Whether to report that there is room for output.
    package var isWaitingForRoom = false {
        didSet { if isWaitingForRoom != oldValue { start() } }
    }

    private let loop: EventLoop
    private let handle = Handle(UV_POLL)

    /// Begins to watch.
    ///
    /// - Throws: ``SocketError`` when the system refuses, or the loop is stopping.
    package init(_ descriptor: Int32, on loop: EventLoop) throws(SocketError) {
        self.loop = loop
        loop.assertCurrent()
        guard !loop.isStopping else { throw .loopStopped }
        // Safe because the handle keeps its memory until libuv has closed it.
        if let code = SystemErrorCode(returned: unsafe uv_poll_init(loop.pointer, poll, descriptor)) {
            throw SocketError(code)
        }
        handle.open(for: self)
        start()
    }

    package func close() {
        loop.assertCurrent()
        onReadable = nil
        onWritable = nil
        onLoopStop = nil
        handle.close()
    }

    // Safe because the handle was allocated as a `UV_POLL` handle.
    private var poll: UnsafeMutablePointer<uv_poll_t> { unsafe handle.memory(as: uv_poll_t.self) }

    private func start() {
        let events = UV_READABLE.rawValue | (isWaitingForRoom ? UV_WRITABLE.rawValue : 0)
        // Fails only for a handle that is closing.
        _ = unsafe uv_poll_start(poll, Int32(events)) { handle, status, events in
            guard let watch = unsafe Handle.owner(of: handle) else { return }
            // libuv stops polling after an error, although a UDP socket remains usable. The next read returns the error.
            if status != 0 { watch.start() }
            if status != 0 || UInt32(events) & UV_READABLE.rawValue != 0 { watch.onReadable?() }
            if UInt32(events) & UV_WRITABLE.rawValue != 0 { watch.onWritable?() }
        }
    }
}

extension SocketWatch: LoopHandleOwner {
    func loopStops() {
        let notify = onLoopStop
        close()
        notify?()
    }
}
