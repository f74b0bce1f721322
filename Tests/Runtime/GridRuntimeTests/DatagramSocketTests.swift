import GridIdentity
import GridRuntime
import Testing

@Suite("UDP sockets")
struct DatagramSocketTests {
    /// Sends `bytes` in packets of `segmentByteCount`.
    private func send(
        _ bytes: [UInt8], segmentByteCount: Int, through socket: DatagramSocket
    ) -> DatagramSocket.Delivery {
        bytes.withUnsafeBytes { socket.send($0, segmentByteCount: segmentByteCount) }
    }

    @Test("A packet that is too long for the way is lost, and the socket goes on", arguments: [1, 2])
    func longPackets(count: Int) throws {
        let listener = try DatagramSocket.listening(at: #require(NodeAddress("127.0.0.1:0")))
        let socket = try DatagramSocket.connected(to: #require(listener.localAddress))
        // No datagram of IPv4 is as long as this.
        let tooLong = 65_600

        #expect(
            send([UInt8](repeating: 1, count: count * tooLong), segmentByteCount: tooLong, through: socket)
                == .sent)
        #expect(send([1, 2, 3], segmentByteCount: 3, through: socket) == .sent)

        let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: 65_536, alignment: 1)
        defer { memory.deallocate() }
        #expect(try listener.receive(into: memory)?.byteCount == 3)
    }

    @Test("A socket for strangers says who has written, and to which of its addresses")
    func addresses() throws {
        let listener = try DatagramSocket.listening(at: #require(NodeAddress("0.0.0.0:0")))
        let port = try #require(listener.localAddress?.nodeAddress).port
        let reached = try #require(NodeAddress(host: "127.0.0.1", port: port))
        let socket = try DatagramSocket.connected(to: #require(SocketAddress(literal: reached)))
        #expect(send([1], segmentByteCount: 1, through: socket) == .sent)

        let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: 65_536, alignment: 1)
        defer { memory.deallocate() }
        let arrival = try listener.receive(into: memory)

        #expect(arrival?.local?.nodeAddress == reached)
        #expect(arrival?.remote?.nodeAddress == socket.localAddress?.nodeAddress)
    }

    @Test("Behind a wildcard, a reply leaves from the address that was written to", arguments: [3, 1])
    func replySource(segmentByteCount: Int) throws {
        let listener = try DatagramSocket.listening(at: #require(NodeAddress("0.0.0.0:0")))
        let port = try #require(listener.localAddress?.nodeAddress).port
        let reached = try #require(NodeAddress(host: "127.0.0.2", port: port))
        // A connected socket ignores what comes from any other address.
        let socket = try DatagramSocket.connected(to: #require(SocketAddress(literal: reached)))
        #expect(send([1], segmentByteCount: 1, through: socket) == .sent)
        let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: 65_536, alignment: 1)
        defer { memory.deallocate() }
        let arrival = try #require(try listener.receive(into: memory))

        let delivery = [UInt8]([1, 2, 3]).withUnsafeBytes {
            listener.send($0, segmentByteCount: segmentByteCount, to: arrival.remote, from: arrival.local)
        }

        #expect(delivery == .sent)
        #expect(try socket.receive(into: memory)?.remote?.nodeAddress == reached)
    }

    @Test("A watch goes on after the network has reported an error", .timeLimit(.minutes(1)))
    func watchAfterError() async throws {
        // A socket that talks to somebody else keeps its port, and has what comes from here refused.
        let other = try DatagramSocket.listening(at: #require(NodeAddress("127.0.0.1:0")))
        let deaf = try DatagramSocket.connected(to: #require(other.localAddress))
        let socket = try DatagramSocket.connected(to: #require(deaf.localAddress))
        let loop = EventLoop(name: "watch")
        try loop.start()
        defer { withExtendedLifetime(deaf) { loop.stop() } }
        let refusals = [Outcome<Void>(), Outcome<Void>()]

        loop.submit {
            var awaited = refusals[...]
            try? SocketWatch(socket.descriptor, on: loop).onReadable = {
                _ = loop.withReadBuffer { try? socket.receive(into: $0) }
                awaited.popFirst()?.deliver()
            }
        }

        for refusal in refusals {
            #expect(send([1], segmentByteCount: 1, through: socket) == .sent)
            try await refusal.value
        }
    }
}
