import GridIdentity
import GridRuntime
import GridTestSupport
import Testing

@Suite("Allowance of connections")
struct ConnectionAllowanceTests {
    @Test("An address has as many places as are allowed, whatever the ports, and others have their own")
    func limit() throws {
        let allowance = ConnectionAllowance(maximumCount: 2)
        func claim(_ text: String) throws -> ConnectionAllowance.Place? {
            allowance.claim(for: try #require(NodeAddress(text)))
        }

        var first = try claim("10.0.0.1:1")
        let second = try claim("10.0.0.1:2")

        #expect(first != nil)
        #expect(second != nil)
        #expect(try claim("10.0.0.1:3") == nil)
        #expect(try claim("10.0.0.2:1") != nil)
        first = nil
        #expect(try claim("10.0.0.1:3") != nil)
        withExtendedLifetime(second) {}
    }

    @Test("A place belongs to a connection until it ends, on whichever loop it is", .timeLimit(.minutes(1)))
    func lifetime() async throws {
        let loop = EventLoop(name: "allowance")
        try loop.start()
        let allowance = ConnectionAllowance(maximumCount: 1)
        let (isTaken, isFree) = (Outcome<Bool>(), Outcome<Bool>())
        let address = try await listen(on: loop) { socket in
            guard let remote = socket.remoteAddress, let stream = try? TCPStream.adopt(socket, on: loop)
            else {
                return
            }
            stream.place = allowance.claim(for: remote)
            stream.onRead = { _ in
                guard let socket = try? stream.detach(), let next = try? TCPStream.adopt(socket, on: loop)
                else {
                    return
                }
                isTaken.deliver(allowance.claim(for: remote) == nil)
                next.onClosed = { _ in isFree.deliver(allowance.claim(for: remote) != nil) }
            }
        }
        let client = try SocketClient(connectedTo: address)
        try client.send([1])

        #expect(try await isTaken.value)
        client.finishSending()
        #expect(try await isFree.value)
        loop.stop()
    }
}
