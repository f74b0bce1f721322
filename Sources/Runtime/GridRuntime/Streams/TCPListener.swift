private import CGridSystem
private import CUV
private import GridDeterminism
package import GridIdentity

/// A TCP port that other processes connect to, or a Unix socket, whose connections are served alike.
///
/// Making one claims the port on the calling thread, so a port in use is known before anything else starts. After
/// ``start(on:onAccept:)`` the listener is confined to the thread of its loop. It lives until ``close()`` or until
/// the loop is stopped; one that was never started frees the port when its last reference goes.
@safe package final class TCPListener: @unchecked Sendable {
    // `@unchecked Sendable`: before `start` nothing is mutable but the descriptor, which is taken atomically;
    // afterwards every use happens on the loop's thread, as `assertCurrent` checks.

    private typealias Handle = OwnedHandle<TCPListener>

    /// The maximum number of connections accepted before the loop serves other sockets.
    private static let maximumAcceptedCountPerTurn = 256

    /// How long nothing is accepted after the system has refused a connection for want of descriptors or memory.
    ///
    /// The connection stays in the kernel's backlog, so retrying at once would make the loop spin.
    private static let pauseAfterRefusal = Duration.milliseconds(100)

    /// Where the listener really listens: an IP address, and the port that the system picked if asked to.
    ///
    /// Of a Unix socket it is `localhost:0`.
    package let boundAddress: NodeAddress

    /// How many connections wait in the kernel until they are accepted.
    package let backlog: Int32

    /// Called on the loop when the system has refused a connection; others that wait are tried again later.
    ///
    /// Set it before the start.
    package var onRefusal: ((SocketError) -> Void)?

    /// Whether new connections are left in the kernel's backlog; set it on the loop.
    package var isPaused = false {
        didSet { if isPaused != oldValue, polledDescriptor != nil { watch() } }
    }

    /// Whether the kernel's backlog has a connection; ask on the loop.
    package var hasWaitingConnection: Bool {
        polledDescriptor.map { cgrid_socket_has_waiting_connection($0) != 0 } ?? false
    }

    private let descriptor: OwnedDescriptor
    /// The file of a Unix socket, until it is removed.
    private var path: String?
    /// The descriptor while the listener is started.
    private var polledDescriptor: Int32?
    private let handle = OwnedHandle<TCPListener>(UV_POLL)
    private var pause: LoopTimer?
    private var loop: EventLoop?
    private var onAccept: ((AcceptedSocket) -> Void)?

    /// Claims the port; connections wait in the kernel until ``start(on:onAccept:)``.
    ///
    /// A host name is looked up, and the calling thread waits for that. Of its addresses the first that belongs to
    /// this machine is taken. Port 0 lets the system pick a free one. No second listener can share the port.
    /// `bufferByteCount` limits what the kernel holds for each connection in each direction.
    ///
    /// - Throws: ``SocketError`` that names the address as it was given.
    package init(binding address: NodeAddress, backlog: Int32 = 511, bufferByteCount: Int? = nil)
        throws(SocketError)
    {
        let listening = try Self.listen(at: address, backlog: backlog)
        if let bufferByteCount { cgrid_socket_limit_buffers(listening, Int32(clamping: bufferByteCount)) }
        boundAddress = SocketAddress(localEndOf: listening)?.nodeAddress ?? address
        descriptor = OwnedDescriptor(owning: listening)
        self.backlog = backlog
    }

    /// Makes a Unix socket with the permissions `mode`, replacing a stale socket file; ``close()`` removes the file.
    ///
    /// - Throws: ``SocketError/cannotListenAtPath(_:_:)``.
    package init(bindingPath path: String, mode: Int, backlog: Int32 = 511) throws(SocketError) {
        guard let address = NodeAddress(host: "localhost", port: 0) else {
            preconditionFailure("localhost is a host name")
        }
        // Safe because the call does not keep the pointer to the path.
        let listening = unsafe cgrid_local_socket_listen(path, Int32(mode), backlog)
        if let code = SystemErrorCode(returned: listening) { throw .cannotListenAtPath(path, code) }
        boundAddress = address
        descriptor = OwnedDescriptor(owning: listening)
        self.backlog = backlog
        self.path = path
    }

    /// Begins to accept connections.
    ///
    /// `onAccept` runs on `loop`; it keeps the socket, adopts it there, or passes it on to another loop.
    ///
    /// - Precondition: the listener has not been started before.
    /// - Throws: ``SocketError`` when the system refuses, or the listener was closed; the port is free again then.
    package func start(
        on loop: EventLoop, onAccept: @escaping (AcceptedSocket) -> Void
    ) throws(SocketError) {
        loop.assertCurrent()
        guard !loop.isStopping else { throw .loopStopped }
        precondition(self.loop == nil, "the listener at \(boundAddress) is started once")
        guard let descriptor = descriptor.take() else { throw .closed }
        if let code = SystemErrorCode(returned: unsafe uv_poll_init(loop.pointer, poll, descriptor)) {
            cgrid_descriptor_close(descriptor)
            throw SocketError(code, at: boundAddress)
        }
        handle.open(for: self)
        self.loop = loop
        self.onAccept = onAccept
        polledDescriptor = descriptor
        let pause = LoopTimer(on: loop)
        pause.onFire = { [weak self] in self?.watch() }
        self.pause = pause
        if let code = watch() {
            close()
            throw SocketError(code, at: boundAddress)
        }
    }

    /// Frees the port and forgets the callbacks; connections that were accepted are not affected.
    package func close() {
        loop?.assertCurrent()
        // Remove the file while still listening, so that it cannot be a successor's. Safe because the call does not keep the path.
        if let path = path.take() { unsafe cgrid_local_socket_remove(path) }
        if let descriptor = descriptor.take() { cgrid_descriptor_close(descriptor) }
        onAccept = nil
        onRefusal = nil
        pause?.close()
        pause = nil
        // Closing the handle ends the polling, after which the descriptor can be closed.
        handle.close()
        if let polledDescriptor { cgrid_descriptor_close(polledDescriptor) }
        polledDescriptor = nil
    }

    private var poll: UnsafeMutablePointer<uv_poll_t> { unsafe handle.memory(as: uv_poll_t.self) }

    /// Starts polling, so that ``acceptWaiting()`` is called whenever connections are waiting.
    ///
    /// libuv could accept them itself, but it silently closes those for which no descriptor is left.
    @discardableResult
    private func watch() -> SystemErrorCode? {
        let status = unsafe uv_poll_start(poll, isPaused ? 0 : Int32(UV_READABLE.rawValue)) { handle, _, _ in
            // If the poll itself failed, `accept` returns the error.
            unsafe Handle.owner(of: handle)?.acceptWaiting()
        }
        return SystemErrorCode(returned: status)
    }

    /// Takes the connections that wait in the kernel.
    private func acceptWaiting() {
        for _ in 0..<Self.maximumAcceptedCountPerTurn {
            // A callback may have closed or paused the listener.
            guard let polledDescriptor, !isPaused else { return }
            let accepted = cgrid_socket_accept(polledDescriptor)
            if let code = SystemErrorCode(returned: accepted) {
                guard code != .wouldBlock else { return }
                return refused(code)
            }
            let remote = SocketAddress(remoteEndOf: accepted)?.nodeAddress
            onAccept?(AcceptedSocket(owning: accepted, remoteAddress: remote))
        }
    }

    /// Pauses accepting after an error, and reports it; waiting connections stay in the kernel's backlog.
    private func refused(_ code: SystemErrorCode) {
        guard let loop else { return }
        // Stopping a handle that is open cannot fail.
        _ = unsafe uv_poll_stop(poll)
        pause?.arm(at: loop.now + Self.pauseAfterRefusal)
        onRefusal?(SocketError(code))
    }

    private static func listen(at address: NodeAddress, backlog: Int32) throws(SocketError) -> Int32 {
        var refusal: SystemErrorCode?
        for candidate in try SocketAddress.resolveWaiting(address) {
            let descriptor = unsafe candidate.withPointer { pointer, byteCount in
                unsafe cgrid_socket_listen(pointer, socklen_t(byteCount), backlog)
            }
            guard let code = SystemErrorCode(returned: descriptor) else { return descriptor }
            refusal = refusal ?? code
            // Stop at any other error, because binding another address of the same name would hide that the port is taken.
            guard code == .addressNotAvailable || code == .familyNotSupported else { break }
        }
        guard let refusal else { throw .cannotResolve(host: address.host) }
        let error = SocketError(refusal, at: address)
        if case .system(let code) = error { throw .cannotListen(address, code) }
        throw error
    }
}

extension TCPListener: LoopHandleOwner {
    func loopStops() { close() }
}
