import GridIdentity
import GridLink
import GridNode
import GridRuntime
import GridTransport
import Testing

@testable import GridCache
@testable import GridDriver

@Suite("Strangers at the door", .timeLimit(.minutes(1)))
struct AcceptorTests {
    /// How many there may be at a time.
    private static let placeCount = 512

    /// Lets strangers come from `hosts`, one after the other, and returns which of them were sent away or not let in.
    private func losers(among hosts: [String]) async throws -> [Int] {
        let strangers = try hosts.map { Stranger(try #require(NodeAddress(host: $0, port: 9))) }
        let loop = GridRuntime.EventLoop(name: "door")
        try loop.start()
        defer { loop.stop() }
        let acceptor = try acceptor(on: loop, handshakeTimeout: .seconds(60))
        return await withCheckedContinuation { continuation in
            loop.submit {
                for stranger in strangers { acceptor.receive(stranger) }
                let losers = strangers.indices.filter { !strangers[$0].isServed }
                acceptor.close()
                continuation.resume(returning: losers)
            }
        }
    }

    private func acceptor(on loop: GridRuntime.EventLoop, handshakeTimeout: Duration) throws -> Acceptor {
        Acceptor(
            local: try quickOptions().runtimeConfiguration().node.identity, on: loop,
            allowance: ConnectionAllowance(maximumCount: 1_024), handshakeTimeout: handshakeTimeout)
    }

    @Test("When all places are taken, the oldest of the address with most makes room for another address")
    func fewAddresses() async throws {
        let crowd = (0..<Self.placeCount).map { $0 < 5 ? "10.0.0.\($0)" : "10.0.1.\($0 % 4)" }

        // 5 is the first from 10.0.1.1, which has as many as 10.0.1.2 and 10.0.1.3, and one more than 10.0.1.0.
        #expect(try await losers(among: crowd + ["10.0.2.1"]) == [5])
        #expect(try await losers(among: crowd + ["10.0.1.1"]) == [Self.placeCount])
    }

    @Test("Many addresses of one IPv6 network take places from each other only")
    func manyAddresses() async throws {
        let crowd = (0..<Self.placeCount + 100).map { "2001:db8::\(String($0 + 1, radix: 16))" }

        let losers = try await losers(among: ["2001:db8:1::1", "10.0.0.1"] + crowd)

        #expect(!losers.contains(0) && !losers.contains(1))
        #expect(losers.count == 102)
    }

    @Test("Within a network, who has one address cannot keep the others out")
    func neighbours() async throws {
        let crowd = Array(repeating: "2001:db8::1", count: Self.placeCount)

        #expect(try await losers(among: crowd + ["2001:db8::2"]) == [0])
    }

    @Test("A refused stranger that does not take the refusal keeps its place no longer than a silent one")
    func refused() async throws {
        let stranger = Stranger(try #require(NodeAddress("10.0.0.1:9")))
        let loop = GridRuntime.EventLoop(name: "door")
        try loop.start()
        defer { loop.stop() }
        let acceptor = try acceptor(on: loop, handshakeTimeout: .milliseconds(20))
        let refusal: LinkRefusal? = await withCheckedContinuation { continuation in
            loop.submit {
                var refusal: LinkRefusal?
                acceptor.onRefusal = { refusal = $0.refusal }
                stranger.onEnd = {
                    acceptor.close()
                    continuation.resume(returning: refusal)
                }
                acceptor.receive(stranger)
                stranger.onRead?([UInt8]("GET / HTTP/1.1\r\n\r\n".utf8).span)
            }
        }

        #expect(refusal == .malformedHello)
    }
}

/// A connection that takes no output.
private final class Stranger: PeerStream, HandedOverStream, @unchecked Sendable {
    // `@unchecked Sendable`: used on the loop's thread only, once that runs.

    let remoteAddress: NodeAddress?
    let provenNames: [MemberURI]? = nil
    let maximumDatagramByteCount = 0
    var place: ConnectionAllowance.Place?
    var onConnected: (() -> Void)?
    var onRead: ((Span<UInt8>) -> Void)?
    var onDatagram: ((Span<UInt8>) -> Void)?
    var onSent: ((Int) -> Void)?
    var onClosed: ((SocketError?) -> Void)?
    /// Called when this side ends the connection at once.
    var onEnd: (() -> Void)?
    private(set) var isServed = false

    init(_ address: NodeAddress) {
        remoteAddress = address
    }

    func adopt(on loop: GridRuntime.EventLoop) -> any PeerStream {
        isServed = true
        return self
    }

    func handoff() -> any HandedOverStream { self }
    func write(_ bytes: [UInt8]) {}
    func writeDatagram(_ bytes: [UInt8]) {}
    func closeAfterFlush() {}

    func close() {
        isServed = false
        place = nil
        onEnd?()
    }
}
