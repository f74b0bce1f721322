import GridSnapshotFormat
import Testing

@testable import GridS3

@Suite("Keeping temporary credentials")
final class CredentialCacheTests {
    private let cache = CredentialCache()
    private let start = ContinuousClock.now
    private var fetchCount = 0
    private var lifetime: Duration? = .seconds(3_600)
    private var isFailing = false

    /// Their key is the number of the fetch that has brought them.
    private func credentials(at seconds: Double) throws -> S3Credentials {
        try cache.credentials(now: { start + .seconds(seconds) }) { () throws(SnapshotError) in
            fetchCount += 1
            guard !isFailing else { throw SnapshotError(.unavailable, "no server") }
            return CredentialLease(
                credentials: try S3Credentials(keyID: "\(fetchCount)", secret: "s", token: "t", from: "test"),
                lifetime: lifetime)
        }
    }

    @Test(
        "They are renewed five minutes before their end, or at half of a short life, but not at once",
        arguments: [(3_600, 3_300.0), (60, 30), (-10, 1)])
    func renewal(lifetimeInSeconds: Int, renewedAt: Double) throws {
        lifetime = .seconds(lifetimeInSeconds)

        #expect(
            try [0, renewedAt - 0.5, renewedAt].map { try credentials(at: $0).keyID } == ["1", "1", "2"])
    }

    @Test("Refused ones are replaced once, even if they have no end")
    func refusal() throws {
        lifetime = nil
        let first = try credentials(at: 0)
        #expect(try credentials(at: 100_000) == first)

        cache.noteRefusal(of: first)
        #expect(try credentials(at: 100_001).keyID == "2")

        cache.noteRefusal(of: first)
        #expect(try credentials(at: 100_010).keyID == "2")
    }

    @Test(
        "While the server fails, the old ones serve until S3 refuses them, and it is asked once a second at most"
    )
    func outage() throws {
        let first = try credentials(at: 0)
        isFailing = true

        #expect(try credentials(at: 3_400) == first && credentials(at: 3_429) == first)
        #expect(fetchCount == 2)

        cache.noteRefusal(of: first)
        for seconds in [3_429.1, 3_429.9] {
            #expect(throws: SnapshotError(.unavailable, "no server")) { try self.credentials(at: seconds) }
        }
        isFailing = false
        #expect(try credentials(at: 3_431).keyID == "4")
    }
}
