import GridIdentity
import GridLink
import Testing

@Suite("Names that a transport has proved")
struct ProvenNameTests {
    private static let unsuitable: [[MemberURI]] = [
        [],
        [MemberURI(cluster: clusterName("grid"), nodeName: "node-3")],
        [MemberURI(cluster: clusterName("other"), nodeName: "node-2")],
    ]
    private static let suitable = MemberURI(cluster: clusterName("grid"), nodeName: "node-2")

    @Test("A stranger who calls himself what his certificate says is accepted")
    func accepted() {
        var handshake = InboundHandshake(local: identity(1))
        handshake.provenNames = Self.unsuitable[1] + [Self.suitable]
        guard case .accepted = handshake.receive(helloBytes().span) else {
            Issue.record("the hello was not accepted")
            return
        }
    }

    @Test("A stranger who calls himself anything else is refused", arguments: unsuitable)
    func refused(names: [MemberURI]) {
        var handshake = InboundHandshake(local: identity(1))
        handshake.provenNames = names
        let reply = Frame(kind: HandshakeKind.refusal, payload: [6, 0, 1, 0, 2]).bytes

        #expect(handshake.receive(helloBytes().span) == .refused(.otherCertificate, reply: reply))
        #expect(handshake.claimedIdentity == identity(2))
    }

    @Test("A member of another cluster of the same authority is told from an impostor")
    func otherCluster() {
        var handshake = InboundHandshake(local: identity(1))
        handshake.provenNames = Self.unsuitable[2]
        guard case .refused(.otherCluster, _) = handshake.receive(helloBytes(cluster: "other").span) else {
            Issue.record("the hello was not refused for its cluster")
            return
        }
    }

    @Test("A peer that was connected to must be who its certificate says, too", arguments: unsuitable)
    func welcomedByImpostor(names: [MemberURI]) throws {
        let endpoint = Endpoint()
        let link = try #require(endpoint.send("x", to: 2, at: 0))
        endpoint.table.peerProved(names, on: link)
        endpoint.opened(link, at: 0)
        _ = endpoint.takeEffects()

        endpoint.receive(welcome(from: 2), on: link, at: 1)

        let report = LinkReport(
            .refusedPeer(.otherCertificate), address: address(2), cluster: clusterName("grid"))
        #expect(endpoint.takeEffects() == [.report(report), .close(link)])
        #expect(!endpoint.isConnected(to: address(2)))
    }

    @Test("A peer with the right certificate is welcome")
    func welcomed() throws {
        let endpoint = Endpoint()
        let link = try #require(endpoint.send("x", to: 2, at: 0))
        endpoint.table.peerProved([Self.suitable], on: link)
        endpoint.opened(link, at: 0)

        endpoint.receive(welcome(from: 2), on: link, at: 1)

        #expect(endpoint.isConnected(to: address(2)))
    }
}
