import Foundation
import GridDeterminism
import GridIdentity
import GridTLS
import Testing

@Suite("TLS sessions")
struct TLSSessionTests {
    private func pair() throws -> SessionPair {
        let certificates = try TestCertificates()
        return SessionPair(
            from: try certificates.credentials(of: "alpha"), to: try certificates.credentials(of: "beta"))
    }

    @Test(
        "Two members prove their names to each other, however the bytes are cut",
        arguments: [1, 7, 500, 65_536])
    func names(pieceByteCount: Int) throws {
        var pair = try pair()
        pair.pieceByteCount = pieceByteCount

        pair.shakeHands()

        #expect(pair.connecting.session.isEstablished)
        #expect(pair.accepting.session.isEstablished)
        #expect(pair.connecting.session.provenNames == [member("beta")])
        #expect(pair.accepting.session.provenNames == [member("alpha")])
    }

    @Test(
        "What is said arrives, in records of up to 16,384 bytes",
        arguments: [1, 100, 16_384, 16_385, 200_000])
    func content(byteCount: Int) throws {
        var pair = try pair()
        pair.shakeHands()
        let bytes = (0..<byteCount).map { UInt8(truncatingIfNeeded: $0 ^ ($0 >> 8)) }

        let sealedByteCount = pair.say(bytes)
        pair.exchange()

        #expect(pair.accepting.received == bytes)
        let recordCount = (byteCount + 16_383) / 16_384
        #expect(sealedByteCount == byteCount + 22 * recordCount)
        #expect(sealedByteCount <= TLSSession.sealedByteCount(byteCount))
    }

    @Test("A flipped bit anywhere in what is said breaks the connection, and nothing of it is heard")
    func bitFlips() throws {
        let certificates = try TestCertificates()
        let (alpha, beta) = (
            try certificates.credentials(of: "alpha"), try certificates.credentials(of: "beta")
        )
        for byte in stride(from: 0, to: 42, by: 3) {
            var pair = SessionPair(from: alpha, to: beta)
            pair.shakeHands()
            let sealedByteCount = pair.say([UInt8](repeating: 1, count: 20))
            #expect(sealedByteCount == 42)
            pair.accepting.incoming[byte] ^= 1 << UInt8(byte % 8)
            // A longer record is waited for.
            pair.accepting.incoming += [UInt8](repeating: 0, count: 70_000)

            pair.exchange()

            #expect(pair.accepting.failure?.problem == .damaged, "byte \(byte)")
            #expect(pair.accepting.received.isEmpty)
        }
    }

    @Test("What was said once cannot be said again by somebody else")
    func replay() throws {
        var pair = try pair()
        pair.shakeHands()
        _ = pair.say([1, 2, 3])
        let overheard = pair.accepting.incoming
        pair.exchange()

        pair.accepting.incoming = overheard
        pair.exchange()

        #expect(pair.accepting.received == [1, 2, 3])
        #expect(pair.accepting.failure?.problem == .damaged)
    }

    @Test("Text that is not encrypted is told from a broken connection")
    func plaintext() throws {
        var pair = try pair()
        pair.accepting.incoming = Array("GET / HTTP/1.1\r\n\r\n".utf8)
        pair.exchange()
        #expect(pair.accepting.failure?.problem == .unencrypted)
        #expect(pair.accepting.failure?.isVerdictOfPeer == false)
    }

    /// How many forgeries are tried; more than a test has time for with `GRID_FORGERY_COUNT`.
    private static let forgeryCount =
        ProcessInfo.processInfo.environment["GRID_FORGERY_COUNT"].flatMap { Int($0) } ?? 300

    @Test("First words that are forged, damaged or cut short let nobody in")
    func forgeries() throws {
        let certificates = try TestCertificates()
        let (alpha, beta) = (
            try certificates.credentials(of: "alpha"), try certificates.credentials(of: "beta")
        )
        let genuine = SessionPair(from: alpha, to: beta).firstWords
        var random = SeededRandom(seed: 7)
        var failureCount = 0

        for number in 0..<Self.forgeryCount {
            var words = genuine
            switch number % 3 {
            case 0: words = words.map { _ in UInt8(random.next(below: 256)) }
            case 1: words[random.next(below: words.count)] ^= 1 << UInt8(random.next(below: 8))
            default: words.removeLast(1 + random.next(below: words.count))
            }
            var pair = SessionPair(from: alpha, to: beta)
            pair.accepting.incoming = words
            pair.exchange()
            #expect(!pair.accepting.session.isEstablished)
            #expect(pair.accepting.received.isEmpty)
            if pair.accepting.failure != nil { failureCount += 1 }
        }

        #expect(failureCount > Self.forgeryCount / 3)
    }

    @Test("Records that are forged, repeated, damaged or cut short are not heard, and end the connection")
    func forgedRecords() throws {
        let folder = try TestCertificates()
        let path = try folder.write([String(repeating: "s", count: 32)], to: "secret")
        let credentials = try TLSCredentials(.secrets(path), for: member("alpha"))
        var random = SeededRandom(seed: 7)

        // Each takes a handshake of its own.
        for number in 0..<max(100, Self.forgeryCount / 10) {
            var pair = SessionPair(from: credentials, to: credentials)
            pair.shakeHands()
            _ = pair.say([1, 2, 3])
            let genuine = pair.accepting.incoming
            var record = genuine
            switch number % 4 {
            case 0:
                // Behind a header that is right.
                for index in 5..<record.count { record[index] = UInt8(random.next(below: 256)) }
            case 1: record += genuine
            case 2: record[random.next(below: record.count)] ^= 1 << UInt8(random.next(below: 8))
            default:
                record.removeLast(1 + random.next(below: record.count - 1))
                // What follows is not by chance what was there.
                record.append(~genuine[record.count])
            }
            // What is cut short or promises more is waited for.
            pair.accepting.incoming = record + [UInt8](repeating: 0, count: 70_000)
            pair.exchange()

            #expect(pair.accepting.received == (number % 4 == 1 ? [1, 2, 3] : []), "forgery \(number)")
            #expect(pair.accepting.failure?.problem == .damaged, "forgery \(number)")
        }
    }

    @Test(
        "Credentials expire with their certificate or its authority, whichever is first",
        arguments: [3_600, 90_000])
    func expiry(secondsLeft: Int) throws {
        let certificates = try TestCertificates()
        let valid = TestCertificates.times(from: -60, to: Double(secondsLeft))
        let credentials = try TLSCredentials(
            certificates.issue(to: "alpha", valid: valid), for: member("alpha"))

        let expiry = try #require(credentials.certificateExpiry).milliseconds / 1_000

        // The authority expires two hours after it was made.
        let end = valid.upperBound.milliseconds / 1_000
        #expect(secondsLeft < 7_200 ? expiry == end : expiry <= end - 82_800)
    }
}
