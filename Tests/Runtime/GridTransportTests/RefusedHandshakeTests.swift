#if QUIC && os(Linux)
    import Dispatch
    import GridIdentity
    import GridLink
    import GridRuntime
    import GridTLS
    import GridTransport
    import Testing

    @testable import GridQUIC

    @Suite("A QUIC handshake that the peer refuses", .timeLimit(.minutes(1)))
    struct RefusedHandshakeTests {
        @Test("The reason is read although a later packet finds the peer's port closed")
        func closedPort() async throws {
            let (ours, theirs, way) = (try TemporaryFolder(), try TemporaryFolder(), Way.quicWithCertificates)
            let client = try Station("client", over: way.carrier(of: "client", in: ours))
            defer { client.stop() }
            let loopback = try #require(NodeAddress("127.0.0.1:0"))
            let listener = try way.carrier(of: "server", in: theirs).listen(at: loopback)
            let loop = EventLoop(name: "server")
            try loop.start()
            defer { loop.stop() }
            let clientClosed = DispatchSemaphore(value: 0)
            let (errors, ended) = AsyncStream.makeStream(of: SocketError?.self)
            loop.submit {
                // After an error, the test ends by its time limit.
                try? listener.start(on: loop, onRefusal: { _ in }) { connection in
                    let stream = (try? connection.adopt(on: loop)) as? QUICStream
                    stream?.onClosed = { ended.yield($0) }
                    stream?.endIteration()
                    clientClosed.wait()
                    // This stands for a retransmission that leaves before the refusal is read.
                    let socket = (connection as? HandedOverQUICStream)?.socket
                    _ = [UInt8(0)].withUnsafeBytes { socket?.send($0, segmentByteCount: 1) }
                }
            }

            client.perform(.open(LinkID(rawValue: 1), listener.boundAddress))
            _ = await client.first { if case .closed = $0 { true } else { nil } }
            clientClosed.signal()

            let error = await errors.first { _ in true }
            guard case .untrusted(let failure) = error else {
                Issue.record("\(String(describing: error))")
                return
            }
            #expect(failure.problem == .unknownAuthority)
            #expect(failure.isVerdictOfPeer)
        }
    }
#endif
