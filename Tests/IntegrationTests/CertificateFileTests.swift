import Foundation
import Testing

extension GridcachedTests {
    @Suite("Certificate files")
    struct CertificateFileTests {
        @Test(
            "A certificate that expires soon is logged and measured, until a renewed one is loaded",
            arguments: [Proof.Kind.certificate, .certificateOverQUIC])
        func expiry(kind: Proof.Kind) async throws {
            let proof = try await Proof(kind)
            try await proof.issue("alpha", days: 3)
            let (certificate, key) = ("\(proof.folder)/alpha.pem", "\(proof.folder)/alpha.key")
            let node = try ServerProcess.node(
                "alpha", proving: proof, "--resp-tls-certificate-file", certificate, "--resp-tls-key-file",
                key,
                "--http-h3-bind-addr", "127.0.0.1:0", "--http-h3-certificate-file", certificate,
                "--http-h3-key-file", key)
            func daysLeft() async throws -> [Double] {
                await ask(try node.httpAddress() + "/metrics").text.split(separator: "\n")
                    .filter { $0.hasPrefix("gridcache_certificate_expiry_timestamp_seconds{") }
                    .compactMap { $0.split(separator: " ").last.flatMap { Double($0) } }
                    .map { (($0 - Date().timeIntervalSince1970) / 86_400).rounded() }
            }

            for port in ["peer", "resp", "http3"] {
                try await node.waitFor("certificate.expiring", "port=\(port)")
            }
            try await proof.issue("alpha", days: 100)
            #expect(try await daysLeft() == [3, 3, 3])

            node.send(SIGHUP)
            try await node.waitFor("configuration.reloaded")
            #expect(try await daysLeft() == [100, 100, 100])
        }

        @Test(
            "An intermediate CA alone admits its members, and not those of its root",
            arguments: [Proof.Kind.certificate, .certificateOverQUIC])
        func intermediate(kind: Proof.Kind) async throws {
            let proof = try await Proof(kind)
            let script = """
                set -e; cd "$0"; umask 077; mv ca.pem root.pem; mv ca.key root.key
                openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=intermediate \\
                    -CA root.pem -CAkey root.key -addext basicConstraints=critical,CA:true -out ca.pem -keyout ca.key
                cat root.pem ca.pem > both.pem
                """
            _ = try await ExternalProgram.run("sh", "-c", script, proof.folder)
            for name in ["alpha", "beta"] { try await proof.issue(name) }

            let alpha = try ServerProcess.node("alpha", proving: proof)
            let seeds = [try await alpha.peerAddress()]
            let beta = try ServerProcess.node("beta", seeds: seeds, proving: proof)
            try await beta.waitFor("node.ready", "members=2")

            var flags = proof.flags(of: "gamma")
            flags[1] = "\(proof.folder)/both.pem"
            let gamma = try ServerProcess(
                flags + [
                    "--local-node-id", "gamma", "--local-address", "127.0.0.1:0", "--seed-addrs", seeds[0],
                    "--resp-bind-addr", "off", "--http-bind-addr", "off", "--virtual-nodes", "16",
                ])
            try await alpha.waitFor("link.distrusted")
            #expect(alpha.line("member.joined", ["member=gamma"]) == nil)
            withExtendedLifetime(gamma) {}
        }

        @Test("Clients may speak TLS 1.2 or expect middlebox compatibility, and peers may not speak TLS 1.2")
        func versions() async throws {
            let proof = try await Proof(.certificate)
            let node = try ServerProcess.node(
                "alpha", proving: proof, "--resp-tls-certificate-file", "\(proof.folder)/alpha.pem",
                "--resp-tls-key-file",
                "\(proof.folder)/alpha.key")
            try await node.waitFor("node.ready")
            let script = #"""
                import socket, ssl, sys
                client, peer, folder = int(sys.argv[1]), int(sys.argv[2].split(':')[1]), sys.argv[3]
                def context(ciphers=None):
                    made = ssl.create_default_context(cafile=folder + '/ca.pem')
                    made.check_hostname = False
                    made.verify_flags = ssl.VERIFY_DEFAULT
                    made.load_cert_chain(folder + '/beta.pem', folder + '/beta.key')
                    if ciphers:
                        made.maximum_version = ssl.TLSVersion.TLSv1_2
                        made.set_ciphers(ciphers)
                    return made
                def connect(port): return socket.create_connection(('127.0.0.1', port), 20)
                def fails(port, ciphers):
                    try: context(ciphers).wrap_socket(connect(port))
                    except OSError: return True

                value = b'v' * 1000000
                old = context('AESGCM').wrap_socket(connect(client))
                old.sendall(b'*2\r\n$4\r\nECHO\r\n$1000000\r\n' + value + b'\r\n')
                assert old.makefile('rb').read(1000012) == b'$1000000\r\n' + value + b'\r\n'
                assert fails(client, 'ALL:!AESGCM:!CHACHA20') and fails(peer, 'AESGCM')

                hello = ssl.MemoryBIO()
                try: context().wrap_bio(ssl.MemoryBIO(), hello).do_handshake()
                except ssl.SSLWantReadError: pass
                raw = connect(client)
                raw.sendall(hello.read())
                records = raw.makefile('rb')
                records.read(int.from_bytes(records.read(5)[3:], 'big'))
                assert records.read(1) == bytes([20]), 'no change_cipher_spec follows the hello'
                print('done')
                """#

            let output = try await ExternalProgram.run(
                "python3", "-c", script, "\(try await node.clientPort())", try await node.peerAddress(),
                proof.folder)

            #expect(output == "done\n")
        }
    }
}
