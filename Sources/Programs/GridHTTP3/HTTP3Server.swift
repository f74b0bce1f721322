import GridCollections
package import GridIdentity
package import GridRuntime

/// Serves HTTP/3 at a UDP port of its own, on a thread of its own.
///
///     let server = try HTTP3Server(at: address, showing: certificate)
///     try await server.run { request in … }           // serves until the task is cancelled
///
/// It shares the QUIC shim with the members' transport, so only one code path parses packets from unknown peers. It
/// authorizes a request at its header, so it never buffers an unauthorized body.
package final class HTTP3Server: Sendable {
    /// Where the server listens, with the port that the system picked if it was asked to.
    package let boundAddress: NodeAddress

    private let socket: DatagramSocket
    private let certificate: Locked<HTTP3Certificate>
    private let limits: HTTP3Limits

    /// Binds the port without serving requests yet.
    ///
    /// - Throws: ``SocketError`` that names the address.
    package init(
        at address: NodeAddress, showing certificate: HTTP3Certificate, _ limits: HTTP3Limits = HTTP3Limits()
    ) throws(SocketError) {
        socket = try DatagramSocket.listening(at: address)
        boundAddress = socket.localAddress?.nodeAddress ?? address
        self.certificate = Locked(certificate)
        self.limits = limits
    }

    /// Presents this certificate to the clients that connect from now on.
    package func adopt(_ certificate: HTTP3Certificate) { self.certificate.withLock { $0 = certificate } }

    /// Serves requests until the task is cancelled.
    ///
    /// - Parameters:
    ///   - refusal: the response that rejects a request before its body has arrived, or `nil` to accept the request.
    ///   - response: the response to an accepted request.
    /// - Throws: ``SocketError`` when the system refuses a thread or a descriptor.
    package func run(
        refusal: @escaping @Sendable (HTTP3Request) -> HTTP3Response? = { _ in nil },
        response: @escaping @Sendable (HTTP3Request) async -> HTTP3Response
    ) async throws(SocketError) {
        let loop = EventLoop(name: "grid-http3")
        try loop.start()
        defer { loop.stop() }
        // The port passes on no more than `maximumCallCount` at a time.
        let (calls, incoming) = AsyncStream.makeStream(of: HTTP3Port.Call.self)
        let port = HTTP3Port(
            socket, { self.certificate.withLock { $0 } }, limits, on: loop, refusal: refusal,
            incoming: incoming)
        let problem = await withCheckedContinuation {
            (continuation: CheckedContinuation<SocketError?, Never>) in
            loop.submit {
                do throws(SocketError) {
                    try port.start()
                    continuation.resume(returning: nil)
                } catch {
                    continuation.resume(returning: error)
                }
            }
        }
        if let problem { throw problem }
        await withDiscardingTaskGroup { group in
            for await call in calls {
                group.addTask { call.answer(await response(call.request)) }
            }
            group.cancelAll()
        }
    }
}
