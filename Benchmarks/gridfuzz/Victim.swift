import GridLink
import GridNode
import GridWire

/// A state machine whose peer has got past the handshake, and now sends it anything.
final class Victim<Machine: LinkOwner & ~Copyable> {
    /// After how many failed attempts in a row to connect a machine is said never to rest.
    private static var maximumAttemptCount: Int { 10_000 }

    private var machine: Machine
    private let peer: AcceptedPeer
    private let makeEffects: () -> Machine.Effects

    init(
        _ machine: consuming Machine, talkingTo peer: LinkIdentity, on lane: Lane,
        makeEffects: @escaping () -> Machine.Effects
    ) {
        self.machine = machine
        self.peer = AcceptedPeer(hello: Hello(identity: peer, lane: lane), remainder: [])
        self.makeEffects = makeEffects
    }

    /// Receives one message over a connection of its own: a byte for its kind, then its payload.
    func receive(_ message: Span<UInt8>) {
        guard !message.isEmpty else { return }
        var writer = WireWriter()
        writer.writeFrame(kind: max(message[0], HandshakeKind.firstUpperKind)) {
            $0.writeBytes(message.extracting(1...))
        }
        var effects = makeEffects()
        let link = machine.accept(peer, at: Founder.now, into: &effects)
        machine.receive(writer.span, on: link, at: Founder.now, into: &effects)
        machine.closed(link, reason: .reset, at: Founder.now, into: &effects)
        refuseConnections(effects)
    }

    /// Nobody is where a message says that somebody is.
    private func refuseConnections(_ effects: Machine.Effects) {
        var effects = effects
        for _ in 0..<Self.maximumAttemptCount {
            let opened = effects.links.compactMap { if case .open(let link, _) = $0 { link } else { nil } }
            guard !opened.isEmpty else { return }
            effects = makeEffects()
            for link in opened { machine.closed(link, reason: .reset, at: Founder.now, into: &effects) }
        }
        preconditionFailure("the machine never stops connecting")
    }
}
