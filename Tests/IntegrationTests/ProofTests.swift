import Foundation
import GridTestSupport
import Testing

extension GridcachedTests {
    @Suite("What nodes prove to one another")
    struct ProofTests {
        @Test(
            "A node with a certificate of another authority stays outside, and both logs say why",
            arguments: [Proof.Kind.certificate, .certificateOverQUIC])
        func otherAuthority(kind: Proof.Kind) async throws {
            let (ours, theirs) = (try await Proof(kind), try await Proof(kind))
            let node = try ServerProcess.node("alpha", proving: ours)
            let rogue = try ServerProcess.node("beta", seeds: [try await node.peerAddress()], proving: theirs)

            try await rogue.waitFor("link.distrusted", "reason=unknown_authority", "by=this_node")
            try await node.waitFor("link.distrusted", "reason=unknown_authority", "by=peer")
            try await rogue.waitFor("node.refused", within: .seconds(30))
            #expect(rogue.line("node.ready", []) == nil)
            #expect(node.line("member.joined", []) == nil)
        }

        @Test("Nodes that are set to different transports say so, each with the address of the other")
        func otherTransport() async throws {
            let proofs = (try await Proof(.certificateOverQUIC), try await Proof(.certificate))
            let (first, second) = (try ReservedPort.takeAddress(), try ReservedPort.takeAddress())

            let quic = try ServerProcess.node("alpha", at: first, seeds: [second], proving: proofs.0)
            let tcp = try ServerProcess.node("beta", at: second, seeds: [first], proving: proofs.1)

            try await quic.waitFor(
                "link.other_transport", "address=\(second)", "transport=quic", "peer_transport=tcp")
            try await tcp.waitFor(
                "link.other_transport", "address=\(first)", "transport=tcp", "peer_transport=quic")
            for node in [quic, tcp] {
                try await node.waitFor("node.refused", within: .seconds(30))
                #expect(node.log.split(separator: "\n").count { $0.contains("link.") } == 1, "\(node.log)")
            }
        }

        @Test(
            "The shipped files for three nodes with certificates make a cluster, as the README says",
            arguments: ["three-nodes-tls", "three-nodes-quic"])
        func shippedFiles(name: String) async throws {
            let names = ["a", "b", "c"]
            let folder = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
            defer { try? FileManager.default.removeItem(atPath: folder) }
            let certificates = "\(folder)/.build/certificates"
            try FileManager.default.createDirectory(atPath: certificates, withIntermediateDirectories: true)
            for command in [["init"]] + names.map({ ["issue", "--node", $0] }) {
                _ = try await ExternalProgram(
                    Built.program("gridctl").path,
                    ["pki"] + command + ["--directory", certificates, "--cluster", "three-nodes"]
                ).finish()
            }
            // The ports of the files may be taken.
            let addresses = try names.map { _ in try ReservedPort.takeAddress() }
            let nodes = try zip(names, addresses).map { node, address in
                let file = Built.repository.appendingPathComponent("configs/sidecar/\(name)/\(node).yaml")
                    .path
                return try ServerProcess(
                    [
                        "--config", file, "--local-address", address, "--seed-addrs",
                        addresses.joined(separator: ","), "--resp-bind-addr", "127.0.0.1:0",
                        "--http-bind-addr", "off",
                    ], in: folder)
            }

            for (name, node) in zip(names, nodes) {
                for other in names where other != name {
                    try await node.waitFor("member.joined", "member=\(other)", within: .seconds(40))
                }
            }
        }

        @Test("Whoever shows no certificate is refused")
        func noCertificate() async throws {
            let proof = try await Proof(.certificate)
            let node = try ServerProcess.node("alpha", proving: proof)
            let address = try await node.peerAddress()

            // Its exit status depends on whether it has seen the refusal before it ended.
            let client = try ExternalProgram(
                "sh",
                [
                    "-c",
                    "openssl s_client -CAfile \(proof.folder)/ca.pem -connect \(address) </dev/null; true",
                ])
            _ = try await client.finish()

            try await node.waitFor("link.distrusted", "reason=no_certificate", "by=this_node")
        }

        @Test("A node does not start with the certificate of another one, and says which it needs")
        func otherNode() async throws {
            let proof = try await Proof(.certificate)
            let node = try ServerProcess(
                [
                    "--local-node-id", "delta", "--local-address", "127.0.0.1:0", "--resp-bind-addr", "off",
                    "--http-bind-addr", "off",
                ]
                    + proof.flags(of: "alpha"), proving: proof)

            #expect(try await node.waitForExit() == 2)
            #expect(
                node.log.contains(
                    "is for gridcache://gridcache/alpha, but this node is gridcache://gridcache/delta"))
        }

        @Test("After SIGHUP a node shows its new certificate, and no connection is lost")
        func reload() async throws {
            let proof = try await Proof(.certificate)
            let nodes = [try ServerProcess.node("alpha", proving: proof)]
            let seed = try await nodes[0].peerAddress()
            let other = try ServerProcess.node("beta", seeds: [seed], proving: proof)
            try await other.waitFor("node.ready", "members=2", within: .seconds(30))

            try await proof.issue("alpha")
            nodes[0].send(SIGHUP)
            try await nodes[0].waitFor("node.credentials_reloaded")
            try Data().write(to: URL(fileURLWithPath: "\(proof.folder)/alpha.pem"))
            nodes[0].send(SIGHUP)
            try await nodes[0].waitFor("node.credentials_refused")

            let latecomer = try ServerProcess.node("gamma", seeds: [seed], proving: proof)
            try await latecomer.waitFor("node.ready", "members=3", within: .seconds(30))
            for node in [nodes[0], other] {
                #expect(node.line("member.suspected", []) == nil)
                #expect(node.line("link.distrusted", []) == nil)
            }
        }
    }
}
