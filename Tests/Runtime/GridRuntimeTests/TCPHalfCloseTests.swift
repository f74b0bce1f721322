import GridCollections
import GridIdentity
import GridRuntime
import GridTestSupport
import Testing

@Suite("TCP half close", .timeLimit(.minutes(1)))
struct TCPHalfCloseTests {
    @Test("The peer sees the end of the output, and what it sends afterwards still arrives")
    func halfClose() async throws {
        let loop = EventLoop(name: "half close")
        try loop.start()
        let received = Outcome<[UInt8]>()
        let address = try await listen(on: loop) { socket in
            guard let stream = try? TCPStream.adopt(socket, on: loop) else { return }
            stream.onRead = { bytes in received.deliver([UInt8](copying: bytes)) }
            #expect(stream.shutDownSending())
        }
        let peer = try SocketClient(connectedTo: address)

        #expect(peer.receiveUntilEnd() == [])
        try peer.send([1, 2, 3])
        #expect(try await received.value == [1, 2, 3])
        loop.stop()
    }

    @Test("A stream that outlives its peer delivers the input that follows a failed send")
    func outliving() async throws {
        let loop = EventLoop(name: "half close")
        try loop.start()
        let (accepted, received) = (Outcome<AcceptedSocket>(), Outcome<[UInt8]>())
        let address = try await listen(on: loop) { accepted.deliver($0) }
        do {
            let peer = try SocketClient(connectedTo: address)
            try peer.send([1, 2, 3])
        }
        let socket = try await accepted.value

        loop.submit {
            guard let stream = try? TCPStream.adopt(socket, on: loop) else { return }
            var input: [UInt8] = []
            stream.readByteLimit = 1
            stream.onRead = { bytes in
                input.append(copying: bytes)
                stream.write([0])
            }
            stream.onInputEnded = { received.deliver(input) }
        }

        #expect(try await received.value == [1, 2, 3])
        loop.stop()
    }

    @Test("A stream that has ended cannot be shut down")
    func afterTheEnd() async throws {
        let loop = EventLoop(name: "half close")
        try loop.start()
        let isShutDown = Outcome<Bool>()
        let address = try await listen(on: loop) { socket in
            guard let stream = try? TCPStream.adopt(socket, on: loop) else { return }
            stream.close()
            isShutDown.deliver(stream.shutDownSending())
        }
        let peer = try SocketClient(connectedTo: address)

        #expect(try await !isShutDown.value)
        #expect(peer.receiveUntilEnd() == [])
        loop.stop()
    }
}
