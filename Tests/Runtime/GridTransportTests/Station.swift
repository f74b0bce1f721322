import GridCollections
import GridIdentity
import GridLink
import GridRuntime
import GridTransport

/// One end of connections: a transport on a loop of its own, and a list of what it reported.
///
/// It must be stopped.
final class Station: Sendable {
    /// What a transport tells a state machine.
    enum Event: Hashable, Sendable {
        case accepted(LinkID, [MemberURI]?)
        case opened(LinkID, [MemberURI]?)
        case received(LinkID, [UInt8])
        case datagram(LinkID, [UInt8])
        case sent(LinkID, Int)
        case closed(LinkID, LostLink.Reason)
        case distrusted(DistrustedPeer)
        case foreign(ForeignPeer)
    }

    let loop: EventLoop
    let events: AsyncStream<Event>
    private let transport: LinkTransport
    private let listener: any PeerListener

    /// Where others reach it.
    var address: NodeAddress { listener.boundAddress }

    init(_ name: String, over carrier: any Carrier) throws {
        loop = EventLoop(name: name)
        let (events, happened) = AsyncStream.makeStream(of: Event.self)
        self.events = events
        guard let loopback = NodeAddress("127.0.0.1:0") else { fatalError("the address is valid") }
        listener = try carrier.listen(at: loopback)
        transport = LinkTransport(
            carrier, on: loop, connectTimeout: .seconds(20), lingerTimeout: .milliseconds(200))
        // Once the loop runs, only its own thread may make a transport.
        try loop.start()
        let (loop, transport, listener) = (loop, transport, listener)
        loop.submit {
            transport.onOpened = { happened.yield(.opened($0, transport.provenNames(on: $0))) }
            transport.onReceived = { happened.yield(.received($0, [UInt8](copying: $1))) }
            transport.onDatagram = { happened.yield(.datagram($0, [UInt8](copying: $1))) }
            transport.onSent = { happened.yield(.sent($0, $1)) }
            transport.onClosed = { happened.yield(.closed($0, $1)) }
            transport.onDistrust = { happened.yield(.distrusted($0)) }
            transport.onForeignPeer = { happened.yield(.foreign($0)) }
            Self.accept(at: listener, for: transport, on: loop, happened)
        }
    }

    /// Serves connections as a node does: once a peer has said something, under a number from 1,000 on.
    private static func accept(
        at listener: any PeerListener, for transport: LinkTransport, on loop: EventLoop,
        _ happened: AsyncStream<Event>.Continuation
    ) {
        var link = LinkID(rawValue: 1_000)
        // On a loop that runs nothing else, an error would end the test by its time limit.
        try? listener.start(on: loop, onRefusal: { _ in }) { connection in
            guard let stranger = try? connection.adopt(on: loop) else { return }
            stranger.onClosed = { error in
                guard case .untrusted(let failure) = error else { return }
                happened.yield(
                    .distrusted(DistrustedPeer(failure: failure, address: nil, hasConnected: true)))
            }
            stranger.onRead = { bytes in
                let first = [UInt8](copying: bytes)
                let names = stranger.provenNames
                guard let connection = try? stranger.handoff(), let stream = try? connection.adopt(on: loop)
                else { return }
                happened.yield(.accepted(link, names))
                happened.yield(.received(link, first))
                transport.serve(stream, as: link)
                link = LinkID(rawValue: link.rawValue + 1)
            }
        }
    }

    /// Does what a link table asks for.
    func perform(_ effects: LinkEffect...) {
        let transport = transport
        loop.submit { transport.perform(effects) }
    }

    /// Writes `piece` so many times, each time because something has left.
    func write(_ piece: [UInt8], to link: LinkID, times count: Int) {
        let transport = transport
        loop.submit {
            var remainingCount = count
            transport.onSent = { _, _ in
                guard remainingCount > 0 else { return }
                remainingCount -= 1
                transport.perform([.write(link, piece)])
            }
        }
    }

    /// Waits for an event that `body` has an answer to.
    func first<Answer>(_ body: (Event) -> Answer?) async -> Answer? {
        for await event in events {
            if let answer = body(event) { return answer }
        }
        return nil
    }

    /// Waits until `count` bytes have come over any connection.
    func receive(_ count: Int) async -> [UInt8] {
        var bytes: [UInt8] = []
        guard count > 0 else { return bytes }
        return await first { event in
            if case .received(_, let more) = event { bytes += more }
            return bytes.count >= count ? bytes : nil
        } ?? bytes
    }

    func stop() {
        let transport = transport
        loop.submit { transport.closeAll() }
        loop.stop()
    }
}
