package import GridIdentity
import GridWire

/// The accepting side of a handshake, which reads a peer's first frame before any other part of the node sees the connection.
///
/// The driver hands the connection to the state machine of the requested lane only after the peer's hello has been accepted.
package struct InboundHandshake: Sendable {
    /// The state of the handshake after the bytes received so far.
    package enum Outcome: Hashable, Sendable {
        /// The hello has not arrived completely.
        case needsMoreBytes
        /// Hand the connection to the owner of `peer.lane`.
        case accepted(AcceptedPeer)
        /// Write `reply`, then close the connection.
        case refused(LinkRefusal, reply: [UInt8])
    }

    private let local: LinkIdentity
    private var decoder = FrameDecoder(maximumPayloadByteCount: Hello.maximumByteCount)

    /// The names that the transport has authenticated for the peer, if any; set them before the first byte is received.
    package var provenNames: [MemberURI]?

    /// The identity in the peer's hello, once it has been read; it is unverified, and meant for logs.
    package private(set) var claimedIdentity: LinkIdentity?

    /// The settings in which this node and the peer differ, once the peer's hello has been read.
    package var conflict: SettingsConflict? {
        claimedIdentity.flatMap { SettingsConflict(local: local.settings, peer: $0.settings) }
    }

    /// Whether part of a hello has arrived, but not all of it.
    package var isUnderWay: Bool { decoder.bufferedByteCount > 0 }

    package init(local: LinkIdentity) {
        self.local = local
    }

    /// Processes bytes from the peer.
    package mutating func receive(_ bytes: Span<UInt8>) -> Outcome {
        decoder.append(bytes)
        do throws(WireError) {
            let (local, provenNames) = (local, provenNames)
            var claimedIdentity: LinkIdentity?
            let judgement = try decoder.withNextFrame { kind, payload in
                guard kind == HandshakeKind.hello else { return Judgement.failure(.malformedHello) }
                do throws(LinkRefusal) {
                    let hello = try Hello.decode(payload)
                    claimedIdentity = hello.identity
                    try hello.check(for: local, provenNames: provenNames)
                    return .success(hello)
                } catch {
                    return .failure(error)
                }
            }
            self.claimedIdentity = claimedIdentity
            switch judgement {
            case nil: return .needsMoreBytes
            case .success(let hello):
                return .accepted(AcceptedPeer(hello: hello, remainder: decoder.takeRemainder()))
            case .failure(let refusal): return refuse(refusal)
            }
        } catch {
            return refuse(.malformedHello)
        }
    }

    private typealias Judgement = Result<Hello, LinkRefusal>

    private func refuse(_ refusal: LinkRefusal) -> Outcome {
        var writer = WireWriter()
        let notice = RefusalNotice(refusal, from: local)
        writer.writeFrame(kind: HandshakeKind.refusal) { notice.encode(into: &$0) }
        return .refused(refusal, reply: writer.takeBytes())
    }
}

/// A peer whose hello was accepted.
package struct AcceptedPeer: Hashable, Sendable {
    package let hello: Hello
    /// The bytes that arrived after the hello.
    package let remainder: [UInt8]

    package init(hello: Hello, remainder: [UInt8]) {
        self.hello = hello
        self.remainder = remainder
    }

    package var lane: Lane { hello.lane }
}
