import GridIdentity
import GridLink
import GridWire
import Testing

@Suite("Link table: silent peers")
struct LinkSilenceTests {
    @Test("A peer whose large message takes long to arrive gets a sign of life every 10 ms meanwhile")
    func slowMessage() {
        let endpoint = Endpoint()
        let link = endpoint.accept(from: 2, at: 0)
        _ = endpoint.takeEffects()
        let message = Frame(kind: 40, payload: Array(repeating: 7, count: 1_000)).bytes

        let answered = message.indices.filter { millisecond in
            endpoint.receive([message[millisecond]], on: link, at: UInt64(millisecond))
            return frames(writtenTo: link, in: endpoint.takeEffects()).map(\.kind) == [HandshakeKind.pong]
        }

        #expect(answered == Array(stride(from: 10, to: message.count - 1, by: 10)))
        #expect(endpoint.received.count == 1)
    }

    @Test("A peer from which nothing comes back for too long is given up, and not tried again at once")
    func silence() throws {
        let endpoint = Endpoint { $0.silenceLimit = .seconds(5) }
        let link = try #require(endpoint.establish(to: 2, at: 0))
        _ = endpoint.takeEffects()
        endpoint.receive(Frame(kind: 40, payload: []).bytes, on: link, at: 500)
        _ = endpoint.send("anyone?", to: 2, at: 1_000)

        for time in stride(from: UInt64(1_250), to: 6_000, by: 250) { endpoint.supervise(at: time) }
        #expect(endpoint.lost.isEmpty)
        endpoint.supervise(at: 6_250)

        #expect(endpoint.lost.map(\.reason) == [.silent])
        #expect(endpoint.takeEffects().last == .close(link))
        #expect(endpoint.send("x", to: 2, at: 6_250) == nil)
    }

    @Test("A peer whose connection has timed out counts as silent while the next one is being made")
    func lastingSilence() throws {
        let endpoint = Endpoint { $0.silenceLimit = .seconds(5) }
        let link = try #require(endpoint.establish(to: 2, at: 0))
        endpoint.receive(Frame(kind: 40, payload: []).bytes, on: link, at: 500)
        _ = endpoint.send("anyone?", to: 2, at: 1_000)
        for time in stride(from: UInt64(1_250), through: 6_250, by: 250) { endpoint.supervise(at: time) }

        _ = endpoint.send("again", to: 2, at: 7_000)

        #expect(endpoint.table.probeStart(at: address(2)) == instant(1_000))
    }

    @Test("A peer that has refused a connection counts as silent while the next one is being made")
    func silenceAfterReset() throws {
        let endpoint = Endpoint()
        let link = try #require(endpoint.send("anyone?", to: 2, at: 1_000))
        _ = endpoint.table.closed(link, reason: .reset, at: instant(1_100))

        _ = endpoint.send("again", to: 2, at: 2_000)

        #expect(endpoint.table.probeStart(at: address(2)) == instant(1_000))
    }

    @Test(
        "A restarted peer does not inherit the silence of its former process",
        arguments: [LostLink.Reason.reset, .handshakeTimedOut], [false, true])
    func silenceAfterRestart(reason: LostLink.Reason, isConnecting: Bool) throws {
        let endpoint = Endpoint()
        let link = try #require(endpoint.send("anyone?", to: 2, at: 0))
        _ = endpoint.table.closed(link, reason: reason, at: instant(2_000))
        if isConnecting { _ = try #require(endpoint.send("again", to: 2, at: 3_000)) }

        _ = endpoint.drop(2, except: identity(2, epoch: 2).node)
        _ = try #require(endpoint.send("hello", to: 2, at: 3_100))

        #expect(endpoint.table.probeStart(at: address(2)) == nil)
    }

    @Test("What was queued before the handshake counts as sent when it is over")
    func silenceAfterHandshake() throws {
        let endpoint = Endpoint { $0.silenceLimit = .seconds(5) }
        _ = try #require(endpoint.establish(to: 2, at: 0))
        _ = endpoint.takeEffects()

        for time in stride(from: UInt64(250), through: 6_000, by: 250) { endpoint.supervise(at: time) }

        #expect(endpoint.lost.map(\.reason) == [.silent])
    }

    @Test("A connection on which nothing is sent may be silent for ever")
    func idle() throws {
        let endpoint = Endpoint()
        let link = try #require(endpoint.establish(to: 2, at: 0))
        _ = endpoint.takeEffects()
        endpoint.receive(Frame(kind: 40, payload: []).bytes, on: link, at: 1)

        for time in stride(from: UInt64(250), to: 60_000, by: 250) { endpoint.supervise(at: time) }

        #expect(endpoint.lost.isEmpty)
        #expect(endpoint.table.nextDeadline == nil, "nobody needs to look after it")
    }

    @Test("A peer that has nothing to answer proves that it is there all the same")
    func nothingToAnswer() throws {
        let left = Endpoint(1)
        let right = Endpoint(2)
        let outbound = try #require(left.establish(to: 2, at: 0))
        let inbound = right.accept(from: 1, at: 0)
        _ = left.takeEffects()
        _ = right.takeEffects()
        _ = left.send("news that need no answer", to: 2, at: 0)

        for time in stride(from: UInt64(0), to: 60_000, by: 250) {
            left.supervise(at: time)
            right.supervise(at: time)
            for case .write(outbound, let bytes) in left.takeEffects() {
                right.receive(bytes, on: inbound, at: time)
            }
            for case .write(inbound, let bytes) in right.takeEffects() {
                left.receive(bytes, on: outbound, at: time)
            }
        }

        #expect(left.lost.isEmpty && right.lost.isEmpty)
        #expect(right.received.count == 1)
        #expect(left.received.isEmpty)
    }

    @Test("Of two connections to one peer, a dead one is noticed although the other one lives")
    func deadTwin() throws {
        let endpoint = Endpoint { $0.silenceLimit = .seconds(5) }
        let dead = try #require(endpoint.establish(to: 2, at: 0))
        let alive = endpoint.accept(from: 2, at: 0)

        for time in stride(from: UInt64(0), to: 10_000, by: 250) {
            endpoint.supervise(at: time)
            endpoint.receive(Frame(kind: 40, payload: []).bytes, on: alive, at: time)
            _ = endpoint.send("x", to: 2, at: time)
            _ = endpoint.takeEffects()
        }

        #expect(endpoint.lost.map(\.link) == [dead])
        #expect(endpoint.table.count == 1)
    }

    @Test("A peer is answered over the connection by which it spoke last, and nobody who only poses as it")
    func preference() throws {
        let endpoint = Endpoint()
        let first = try #require(endpoint.establish(to: 2, at: 0))
        let second = endpoint.accept(from: 2, at: 0)
        #expect(endpoint.send("one", to: 2, at: 1) == first)

        endpoint.table.prefer(second)
        #expect(endpoint.send("two", to: 2, at: 2) == second)

        let stranger = endpoint.accept(from: 2, epoch: 2, at: 2)
        endpoint.table.prefer(stranger)
        #expect(endpoint.send("three", to: 2, at: 3) == second)
    }

    @Test("A peer stays silent when one of two connections to it is given up")
    func secondSilentLink() {
        let endpoint = Endpoint()
        let first = endpoint.accept(from: 2, epoch: 1, at: 0)
        _ = endpoint.accept(from: 2, epoch: 1, at: 0)
        endpoint.table.probe(address(2), at: instant(1), into: &endpoint.effects)

        _ = endpoint.table.closed(first, reason: .silent, at: instant(5_001))

        #expect(endpoint.table.probeStart(at: address(2)) == instant(1))
    }

    @Test(
        "A peer that does not hear this node stays silent, although it has spoken on the connection that remains"
    )
    func deafPeer() {
        let endpoint = Endpoint()
        let first = endpoint.accept(from: 2, at: 0)
        let second = endpoint.accept(from: 2, at: 0)
        let ping = Frame(kind: HandshakeKind.ping, payload: []).bytes
        endpoint.table.probe(address(2), at: instant(1), into: &endpoint.effects)
        endpoint.receive(ping, on: second, at: 2_500)

        _ = endpoint.table.closed(first, reason: .silent, at: instant(5_001))
        #expect(endpoint.table.probeStart(at: address(2)) == instant(1))

        endpoint.receive(ping, on: second, at: 5_002)
        #expect(endpoint.table.probeStart(at: address(2)) == nil)
    }
}
