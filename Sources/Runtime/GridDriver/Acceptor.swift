import GridDeterminism
import GridIdentity
import GridLink
import GridRuntime
import GridTransport

/// Reads the handshake of each inbound connection, and passes on only the connections of members of this cluster.
///
/// A *stranger* is an inbound connection whose handshake has not been accepted. Confined to the thread of its loop.
final class Acceptor: @unchecked Sendable {
    // `@unchecked Sendable`: a reference may be kept anywhere, but every use happens on the loop's thread, as the
    // streams and the loop check.

    /// The maximum number of connections that are in their handshake or are being refused.
    private static let maximumStrangerCount = 512

    private struct Stranger {
        let stream: any PeerStream
        let origin: AddressOrigin
        /// `nil` once the connection has been refused, and only the refusal remains to be sent.
        var handshake: InboundHandshake?
        let deadline: Instant
    }

    /// The loop on which the handshakes run.
    let loop: EventLoop
    private let local: LinkIdentity
    private let handshakeTimeout: Duration
    private let allowance: ConnectionAllowance
    private lazy var timer = makeTimer()
    /// The pending connections by arrival number; change it only through ``insert(_:as:)`` and ``remove(_:)``.
    private var strangers: [UInt64: Stranger] = [:]
    /// How many strangers each network and each address has.
    private var networks: [UInt64: Int] = [:]
    private var addresses: [AddressOrigin: Int] = [:]
    private var arrivalCount: UInt64 = 0

    /// Called with a member's connection, which is detached from its loop.
    var onMember: ((AcceptedPeer, any HandedOverStream) -> Void)?
    /// Called when a connection is refused because of its hello frame.
    var onRefusal: ((RefusedStranger) -> Void)?
    /// Called when a connection fails TLS authentication.
    var onDistrust: ((DistrustedPeer) -> Void)?
    /// Called when a connection is dropped, before or during its handshake, because there are too many.
    var onCrowd: ((NodeAddress?) -> Void)?

    init(
        local: LinkIdentity, on loop: EventLoop, allowance: ConnectionAllowance, handshakeTimeout: Duration
    ) {
        self.local = local
        self.allowance = allowance
        self.loop = loop
        self.handshakeTimeout = handshakeTimeout
    }

    private func makeTimer() -> LoopTimer {
        let timer = LoopTimer(on: loop)
        timer.onFire = { [weak self] in self?.dismissSilentStrangers() }
        return timer
    }

    /// Takes a new connection.
    func receive(_ connection: any HandedOverStream) {
        // A peer that has already disconnected has no address.
        guard let address = connection.remoteAddress, let origin = AddressOrigin(address),
            let place = allowance.claim(for: address), makeRoom(for: origin)
        else {
            onCrowd?(connection.remoteAddress)
            return
        }
        // A connection that broke meanwhile needs no answer.
        guard let stream = try? connection.adopt(on: loop) else { return }
        stream.place = place
        arrivalCount += 1
        let number = arrivalCount
        if strangers.isEmpty { timer.arm(at: loop.now + handshakeTimeout) }
        let stranger = Stranger(
            stream: stream, origin: origin, handshake: InboundHandshake(local: local),
            deadline: loop.now + handshakeTimeout)
        insert(stranger, as: number)
        stream.onRead = { [weak self] bytes in self?.receive(bytes, from: number) }
        stream.onClosed = { [weak self] error in
            guard let self, let stranger = remove(number), stranger.handshake != nil else { return }
            if case .untrusted(let failure) = error {
                let address = stranger.stream.remoteAddress
                onDistrust?(DistrustedPeer(failure: failure, address: address, hasConnected: true))
            } else {
                reportIfUnderWay(stranger)
            }
        }
    }

    /// Makes room for a new connection; returns `false` if no other origin has more pending handshakes than `newcomer`.
    ///
    /// At the limit, it picks the network with the most pending handshakes, then the address with the most in that network, and closes that
    /// address's oldest. So an attacker cannot lock others out, whether from many addresses or from the members' own network.
    private func makeRoom(for newcomer: AddressOrigin) -> Bool {
        guard strangers.count >= Self.maximumStrangerCount else { return true }
        // Fast path: an origin that already has the most is refused without scanning all pending connections.
        let isGreatest =
            networks[newcomer.network, default: 0] == networks.values.max()
            && addresses[newcomer, default: 0] == addresses.values.max()
        if isGreatest { return false }
        func rank(_ origin: AddressOrigin, _ arrival: UInt64) -> (Int, Int, UInt64) {
            (networks[origin.network, default: 0], addresses[origin, default: 0], .max - arrival)
        }
        let last = strangers.max { rank($0.value.origin, $0.key) < rank($1.value.origin, $1.key) }
        guard let (number, stranger) = last, rank(newcomer, 0) < rank(stranger.origin, .max) else {
            return false
        }
        _ = remove(number)
        onCrowd?(stranger.stream.remoteAddress)
        stranger.stream.close()
        return true
    }

    private func insert(_ stranger: Stranger, as number: UInt64) {
        strangers[number] = stranger
        networks[stranger.origin.network, default: 0] += 1
        addresses[stranger.origin, default: 0] += 1
    }

    private func remove(_ number: UInt64) -> Stranger? {
        guard let stranger = strangers.removeValue(forKey: number) else { return nil }
        let origin = stranger.origin
        networks[origin.network] = networks[origin.network].flatMap { $0 > 1 ? $0 - 1 : nil }
        addresses[origin] = addresses[origin].flatMap { $0 > 1 ? $0 - 1 : nil }
        return stranger
    }

    func close() {
        timer.close()
        let open = strangers
        strangers.removeAll()
        networks.removeAll()
        addresses.removeAll()
        for stranger in open.values { stranger.stream.close() }
    }

    private func receive(_ bytes: Span<UInt8>, from number: UInt64) {
        guard let stranger = strangers[number], var handshake = stranger.handshake else { return }
        handshake.provenNames = stranger.stream.provenNames
        let outcome = handshake.receive(bytes)
        switch outcome {
        case .needsMoreBytes:
            strangers[number]?.handshake = handshake
        case .accepted(let peer):
            _ = remove(number)
            // A connection that has just broken is dropped as if it had never been made.
            guard let connection = try? stranger.stream.handoff() else { return }
            onMember?(peer, connection)
        case .refused(let refusal, let reply):
            // The connection still counts toward the limit until the reply has been sent or the handshake times out.
            strangers[number]?.handshake = nil
            stranger.stream.write(reply)
            stranger.stream.closeAfterFlush()
            report(refusal, handshake, over: stranger.stream)
        }
    }

    private func report(
        _ refusal: LinkRefusal, _ handshake: InboundHandshake, over stream: any PeerStream
    ) {
        onRefusal?(
            RefusedStranger(
                refusal: refusal, claimedIdentity: handshake.claimedIdentity,
                remoteAddress: stream.remoteAddress, conflict: handshake.conflict))
    }

    /// Reports an incomplete hello as malformed; a connection that sent nothing may be just a port check, and is not reported.
    private func reportIfUnderWay(_ stranger: Stranger) {
        guard let handshake = stranger.handshake, handshake.isUnderWay else { return }
        report(.malformedHello, handshake, over: stranger.stream)
    }

    private func dismissSilentStrangers() {
        let now = loop.now
        for (number, stranger) in strangers where stranger.deadline <= now {
            _ = remove(number)
            stranger.stream.close()
            reportIfUnderWay(stranger)
        }
        if let next = strangers.values.map(\.deadline).min() { timer.arm(at: next) }
    }
}
