/// A blocking HTTP request to another server.
///
/// It goes through the proxy that the environment names, unless the server is on this machine.
/// Calls from all threads share the open connections and the CA certificates; see ``TransferPool``.
package struct HTTPCall: Sendable {
    /// What the server answered.
    package struct Answer: Hashable, Sendable {
        package let status: Int
        /// The header, by names in lower case.
        package let fields: [String: String]
        package var body: [UInt8] = []
        /// The server's `Retry-After` delay, if it sent one.
        package let pause: Duration?
    }

    /// The call got no response; it is unknown whether the server executed the request.
    package struct Failure: Error, Hashable, Sendable {
        /// libcurl's error message.
        package let details: String
        /// Whether certificate verification failed or the CA certificates are unusable; a retry would fail too.
        package var isDistrusted = false
        /// Whether the time ran out, so that the server may still be there.
        package var isTimeout = false
    }

    /// What a request is signed with, by AWS Signature Version 4.
    package struct Signer: Sendable {
        let scope: String
        let keyID: String
        let secret: String

        package init(service: String, region: String, keyID: String, secret: String) {
            scope = "aws:amz:\(region):\(service)"
            self.keyID = keyID
            self.secret = secret
        }
    }

    /// A response body longer than this fails the call; no caller needs that much.
    private static let maximumAnswerByteCount = 256 << 20

    package let method: String
    package let url: String
    /// Lines of the header, such as `Accept: text/plain`.
    package let fields: [String]
    /// The request body; `nil` for a request without one.
    package let body: [UInt8]?
    /// The timeout of the whole call; with zero, only the inactivity timeout ``silence`` applies.
    package var timeout = Duration.seconds(10)
    package var silence = Duration.seconds(60)
    package var signer: Signer?
    /// The CA certificates in PEM that replace the system's.
    package var authoritiesFile: String?
    /// Whether the proxy of the environment is avoided, wherever the server is.
    package var isDirect = false

    package init(_ method: String, _ url: String, fields: [String] = [], body: [UInt8]? = nil) {
        self.method = method
        self.url = url
        self.fields = fields
        self.body = body
    }

    /// Sends the request and waits for the answer, on the calling thread.
    package func answer() throws(Failure) -> Answer {
        var received: [UInt8] = []
        var answer = try answer { bytes in
            guard received.count + bytes.count <= Self.maximumAnswerByteCount else { return false }
            received += bytes
            return true
        }
        answer.body = received
        return answer
    }

    /// Sends the request and passes the response body to `receive` as it arrives; the call fails if `receive` returns `false`.
    package func answer(_ receive: ([UInt8]) -> Bool) throws(Failure) -> Answer {
        let pool = try TransferPool.shared(for: self)
        let transfer = try pool.take()
        defer { pool.give(transfer) }
        return try transfer.perform(self, trusting: pool.authorities, receive)
    }
}
