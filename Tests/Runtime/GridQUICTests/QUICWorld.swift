import Foundation
import GridDeterminism
import GridIdentity
import GridQUIC
import GridRuntime
import GridTLS

/// Two sessions on a way that loses packets and takes its time, all of it virtual.
struct QUICWorld {
    /// A packet on its way.
    private struct Packet {
        let arrival: Instant
        let isForServer: Bool
        let bytes: [UInt8]
    }

    private(set) var now = Instant(nanoseconds: 1_000_000_000)
    let client: QUICSession
    private(set) var server: QUICSession?
    /// What the server has received over the stream and beside it.
    private(set) var received: [UInt8] = []
    private(set) var datagrams: [[UInt8]] = []
    /// How often the server had to be asked before it took the client in.
    private(set) var replyCount = 0

    var lossPerMille: UInt64 = 0
    /// Longer ones do not get through.
    var maximumPacketByteCount = Int.max
    var mustProveAddress = false
    /// Where the server listens, if that matters.
    var serverAddress: SocketAddress?
    var takesDatagrams = true
    /// How far the time at which packets are received is behind the time at which they are sent.
    var receiverLag = Duration.zero
    var delay = Duration.milliseconds(10)
    /// How long the way is busy with each packet.
    var packetDuration = Duration.zero
    /// The most that the client has sent at once.
    private(set) var longestBatchByteCount = 0
    /// The longest packet that has arrived since this was last set.
    var longestPacketByteCount = 0
    private let carrier: QUICCarrier
    private var random: SeededRandom
    private var packets: [Packet] = []
    /// Those that have said their last word.
    private var silent: [ObjectIdentifier] = []
    /// What takes more events than this is stuck.
    private static let maximumStepCount = 200_000

    init(from clientCarrier: QUICCarrier, to carrier: QUICCarrier, seed: UInt64 = 1) {
        self.carrier = carrier
        random = SeededRandom(seed: seed)
        client = clientCarrier.makeSession(at: now)
    }

    /// What an eavesdropper has of the way to the server.
    private(set) var overheard: [[UInt8]] = []

    /// Has the server receive what nobody sent.
    mutating func inject(_ packet: [UInt8]) { serverReceives(packet) }

    /// The packet with which the client would end the connection now.
    func farewellOfClient() -> [UInt8] {
        [UInt8](unsafeUninitializedCapacity: QUICSession.minimumOutputByteCount) { memory, count in
            let room = UnsafeMutableRawBufferPointer(memory)
            var output = OutputRawSpan(buffer: room, initializedCount: 0)
            client.end(at: now, into: &output)
            count = output.finalize(for: room)
        }
    }

    /// Lets time pass until `isDone`, for two virtual minutes at most; returns whether it is.
    mutating func run(until isDone: (QUICWorld) -> Bool) -> Bool {
        let end = now + .seconds(120)
        flush()
        for _ in 0..<Self.maximumStepCount where now < end {
            if isDone(self) { return true }
            step()
            flush()
        }
        return isDone(self)
    }

    /// Lets the sessions settle, and then so much time pass.
    mutating func idle(for duration: Duration) {
        _ = run { $0.packets.isEmpty && $0.client.waitingByteCount == 0 }
        now = now + duration
    }

    private var laggingNow: Instant {
        Instant(nanoseconds: now.nanoseconds - receiverLag.wholeMilliseconds * 1_000_000)
    }

    /// What happens next: a packet arrives, or a session is due.
    private mutating func step() {
        let deadlines = [client, server].compactMap(\.self).filter { !silent.contains(ObjectIdentifier($0)) }
            .compactMap(\.deadline)
        // They arrive in the order in which they were sent.
        let next = packets.indices.first
        let deadline = deadlines.min() ?? now + .seconds(1)
        if let next, packets[next].arrival <= deadline {
            let packet = packets.remove(at: next)
            now = max(now, packet.arrival)
            if packet.isForServer {
                serverReceives(packet.bytes)
            } else {
                client.receive(packet.bytes.span, at: laggingNow)
            }
        } else {
            now = max(now, deadline)
            client.wake(at: now)
            server?.wake(at: now)
        }
    }

    private mutating func serverReceives(_ bytes: [UInt8]) {
        if server == nil {
            guard let address = NodeAddress("192.0.2.1:1").flatMap(SocketAddress.init(literal:)) else {
                return
            }
            let answer = carrier.consider(
                bytes.span, from: address, to: serverAddress, mustProveAddress: mustProveAddress, at: now)
            switch answer {
            case .nothing: return
            case .session(let session): server = session
            case .reply(let reply):
                replyCount += 1
                return post(reply, toServer: false)
            }
        }
        server?.receive(bytes.span, at: laggingNow)
        var (input, letters) = ([UInt8](), [[UInt8]]())
        server?.takeInput { bytes in for index in bytes.indices { input.append(bytes[index]) } }
        if takesDatagrams {
            server?.takeDatagrams { bytes in letters.append(bytes.indices.map { bytes[$0] }) }
        }
        received += input
        datagrams += letters
    }

    private mutating func flush() {
        send(from: client, toServer: true)
        if let server { send(from: server, toServer: false) }
    }

    private mutating func send(from session: QUICSession, toServer: Bool) {
        guard !silent.contains(ObjectIdentifier(session)) else { return }
        let isOver =
            switch session.state {
            case .shakingHands, .established: false
            case .ended, .failed: true
            }
        if isOver { silent.append(ObjectIdentifier(session)) }
        while true {
            var segmentByteCount = 0
            let now = now
            let batch = [UInt8](unsafeUninitializedCapacity: 64_000) { memory, count in
                let room = UnsafeMutableRawBufferPointer(memory)
                var output = OutputRawSpan(buffer: room, initializedCount: 0)
                if isOver {
                    session.end(at: now, into: &output)
                } else {
                    segmentByteCount = session.send(at: now, into: &output)
                }
                count = output.finalize(for: room)
            }
            guard !batch.isEmpty else { return }
            if isOver {
                return post(batch, toServer: toServer)
            }
            if toServer { longestBatchByteCount = max(longestBatchByteCount, batch.count) }
            for start in stride(from: 0, to: batch.count, by: segmentByteCount)
            where random.next(below: 1_000) >= lossPerMille {
                let bytes = Array(batch[start..<min(start + segmentByteCount, batch.count)])
                if bytes.count > maximumPacketByteCount { continue }
                longestPacketByteCount = max(longestPacketByteCount, bytes.count)
                if toServer, overheard.count < 100 { overheard.append(bytes) }
                post(bytes, toServer: toServer)
            }
        }
    }

    private mutating func post(_ bytes: [UInt8], toServer: Bool) {
        let earliest = packets.last.map { $0.arrival + packetDuration } ?? now
        packets.append(Packet(arrival: max(now + delay, earliest), isForServer: toServer, bytes: bytes))
    }
}
