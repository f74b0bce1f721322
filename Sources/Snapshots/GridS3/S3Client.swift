private import GridCollections
private import GridHTTPClient
import GridSnapshotFormat

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// Sends signed requests to one bucket, and retries those that fail transiently; all requests are idempotent.
///
/// The pauses between the retries of a request add up to less than four seconds. The caller has to handle longer outages.
final class S3Client: Sendable {
    struct Request {
        let method: String
        /// The path below the bucket, and the query.
        let target: String
        var fields: [String] = []
        var body: [UInt8]?
    }

    private struct Failure: Error {
        let reason: String
        let isLasting: Bool
    }

    private static let maximumAttemptCount = 7
    /// The range of the random backoff, which doubles with each failed attempt.
    private static let pauseInMicroseconds: ClosedRange<UInt32> = 15_000...30_000
    /// The timeout after which a request is no longer retried, and also the longest time that a server may be silent.
    private static let requestTimeout = Duration.seconds(10)
    private static let maximumAnswerByteCount = 1 << 30 + 16 << 20

    /// The name of the store in error messages.
    private let name: String
    private let location: Locked<BucketLocation>
    private let authoritiesFile: String?
    private let source: CredentialSource
    private let cache = CredentialCache()

    /// Validates the settings without contacting a server.
    ///
    /// - Throws: ``SnapshotError`` if the endpoint, the region, the CA certificates or the credentials are unusable.
    init(of bucket: String, named name: String, _ access: BucketAccess, _ environment: AWSEnvironment)
        throws(SnapshotError)
    {
        let location = try BucketLocation(of: bucket, access, environment)
        if !access.authoritiesFile.isEmpty { _ = try [UInt8](contentsOf: access.authoritiesFile) }
        authoritiesFile =
            access.authoritiesFile.isEmpty ? environment.authoritiesFile : access.authoritiesFile
        source = try CredentialSource(file: access.credentialsFile, region: location.region, environment)
        self.name = name
        self.location = Locked(location)
    }

    var url: String { location.withLock { $0.url } }

    /// Sends the request with retries, and returns the last response, whatever its status.
    ///
    /// - Throws: ``SnapshotError`` with `.unavailable` if the last attempt got no response.
    func send(_ request: Request) throws(SnapshotError) -> S3Answer {
        let end = ContinuousClock.now + Self.requestTimeout
        var (place, hasMoved, attemptCount) = (location.withLock { $0 }, false, 0)
        while true {
            attemptCount += 1
            let result = Result { () throws(Failure) in try attempt(request, at: place) }
            let isLast = attemptCount >= Self.maximumAttemptCount || ContinuousClock.now >= end
            switch result {
            case .success(let answer):
                if !hasMoved, let region = answer.rightRegion, region != place.region {
                    (place, hasMoved) = (place.moved(to: region), true)
                    location.withLock { [place] in $0 = place }
                    continue
                }
                if isLast || answer.remedy == .none || answer.remedy == .otherKey && attemptCount > 1 {
                    return answer
                }
            case .failure(let failure):
                if isLast || failure.isLasting { throw SnapshotError(.unavailable, failure.reason) }
            }
            usleep(UInt32.random(in: Self.pauseInMicroseconds) << attemptCount)
        }
    }

    private func attempt(_ request: Request, at place: BucketLocation) throws(Failure) -> S3Answer {
        let credentials = try credentials()
        let signed =
            ["x-amz-content-sha256: UNSIGNED-PAYLOAD"]
            + (credentials.token.map { ["x-amz-security-token: \($0)"] } ?? [])
        var call = HTTPCall(
            request.method, place.url + request.target, fields: request.fields + signed, body: request.body)
        (call.timeout, call.silence, call.authoritiesFile) = (.zero, Self.requestTimeout, authoritiesFile)
        call.signer = HTTPCall.Signer(
            service: "s3", region: place.region, keyID: credentials.keyID, secret: credentials.secret)
        var received: [UInt8] = []
        do throws(HTTPCall.Failure) {
            let head = try call.answer { bytes in
                received += bytes
                return received.count <= Self.maximumAnswerByteCount
            }
            let answer = S3Answer(
                status: head.status, fields: head.fields, body: received, region: place.region,
                secrets: [credentials.secret, credentials.token].compactMap { $0 })
            if [.renewal, .otherKey].contains(answer.remedy) { cache.noteRefusal(of: credentials) }
            return answer
        } catch {
            throw Failure(
                reason: "cannot reach \(name) at \(place.url): \(error.steadyDetails)",
                isLasting: error.isDistrusted)
        }
    }

    private func credentials() throws(Failure) -> S3Credentials {
        do throws(SnapshotError) {
            return try source.credentials(through: cache, authoritiesFile: authoritiesFile)
        } catch {
            throw Failure(reason: error.description, isLasting: false)
        }
    }
}
