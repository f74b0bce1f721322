import GridTLS
import Testing

@Suite("Shared secrets")
struct SecretTests {
    private static let secrets = ["a", "b", "c"].map { String(repeating: $0, count: 32) }

    private let folder: TestCertificates

    init() throws {
        folder = try TestCertificates()
    }

    private func credentials(_ lines: [String], _ name: String = "secrets") throws -> TLSCredentials {
        try TLSCredentials(.secrets(folder.write(lines, to: name)), for: member("alpha"))
    }

    private func problem(_ lines: [String]) throws -> String {
        let path = try folder.write(lines, to: "wrong")
        do throws(CredentialProblem) {
            _ = try TLSCredentials(.secrets(path), for: member("alpha"))
            return ""
        } catch {
            return "\(error)".replacing(folder.folder.path + "/", with: "")
        }
    }

    @Test("Whoever knows one of the other's secrets is let in, and proves no name")
    func known() throws {
        let new = try credentials(["# the latest", Self.secrets[1], "", Self.secrets[0]], "new")
        let old = try credentials([Self.secrets[0], Self.secrets[1]], "old")
        for (client, server) in [(new, old), (old, new), (old, old)] {
            var pair = SessionPair(from: client, to: server)
            pair.shakeHands()
            _ = pair.say([1, 2, 3])
            pair.exchange()

            #expect(pair.accepting.received == [1, 2, 3])
            #expect(pair.accepting.session.provenNames == nil)
            #expect(pair.connecting.session.provenNames == nil)
        }
    }

    @Test("A secret can be replaced without a moment in which two nodes do not understand each other")
    func rotation() throws {
        let (old, new) = (Self.secrets[0], Self.secrets[1])
        let steps = try [[old], [old, new], [new, old], [new]].enumerated().map { index, lines in
            try credentials(lines, "step-\(index)")
        }
        // Nodes are told one after the other, so that two neighbouring steps meet.
        for (earlier, later) in zip(steps, steps.dropFirst()) {
            for (client, server) in [(earlier, later), (later, earlier)] {
                var pair = SessionPair(from: client, to: server)
                pair.shakeHands()
                #expect(pair.accepting.session.isEstablished)
            }
        }
    }

    @Test("Whoever does not know the secret is refused, and both sides say so")
    func unknown() throws {
        var pair = SessionPair(
            from: try credentials([Self.secrets[0]], "one"), to: try credentials([Self.secrets[1]], "other"))
        pair.shakeHands()

        #expect(pair.accepting.failure?.problem == .otherSecret)
        #expect(pair.accepting.failure?.isVerdictOfPeer == false)
        #expect(pair.connecting.failure?.problem == .otherSecret)
        #expect(pair.connecting.failure?.isVerdictOfPeer == true)
    }

    @Test("A node with a secret and one with a certificate refuse each other")
    func mixed() throws {
        let (secret, certificate) = (try credentials([Self.secrets[0]]), try folder.credentials(of: "alpha"))
        for (client, server) in [(secret, certificate), (certificate, secret)] {
            var pair = SessionPair(from: client, to: server)
            pair.shakeHands()
            #expect(!pair.connecting.session.isEstablished)
            #expect(!pair.accepting.session.isEstablished)
            #expect(pair.connecting.failure != nil)
            #expect(pair.accepting.failure != nil)
        }
    }

    @Test("A file is refused with the line that is no secret")
    func malformedFiles() throws {
        #expect(try problem([]) == "cannot use 'wrong': the file contains no secret")
        #expect(try problem(["# nothing"]) == "cannot use 'wrong': the file contains no secret")
        #expect(
            try problem([Self.secrets[0], "short"])
                == "cannot use line 2 of 'wrong': a secret must have at least 32 characters")
        #expect(
            try problem([Self.secrets[0] + " " + Self.secrets[1]])
                == "cannot use line 1 of 'wrong': a secret must not contain spaces")
        #expect(
            try problem([String(repeating: "x", count: 5_000)])
                == "cannot use line 1 of 'wrong': the line is too long")
        #expect(
            try problem((0..<17).map { "\($0)" + Self.secrets[0] })
                == "cannot use line 17 of 'wrong': at most 16 secrets are allowed")
    }
}
