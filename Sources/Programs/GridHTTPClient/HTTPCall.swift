/// A request to a server somewhere else, for which the caller waits.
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
        /// How long the server wants to be left alone, if it says so.
        package let pause: Duration?
    }

    /// There is no answer; whether the server has done something nobody knows.
    package struct Failure: Error, Hashable, Sendable {
        /// Why, in the words of the library.
        package let details: String
        /// Whether the server's certificate is the cause, or the CA certificates are; a repetition would fail too.
        package var isDistrusted = false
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

    /// Answers of this length are cut off: nobody here asks for that much.
    private static let maximumAnswerByteCount = 256 << 20

    package let method: String
    package let url: String
    /// Lines of the header, such as `Accept: text/plain`.
    package let fields: [String]
    /// `nil` for a request without one.
    package let body: [UInt8]?
    /// For the whole call; zero for none, and then ``silence`` ends it.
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

    /// The same, but the body goes to `receive` as it arrives, which ends the call with a failure by returning `false`.
    package func answer(_ receive: ([UInt8]) -> Bool) throws(Failure) -> Answer {
        let pool = try TransferPool.shared(for: self)
        let transfer = try pool.take()
        defer { pool.give(transfer) }
        return try transfer.perform(self, trusting: pool.authorities, receive)
    }
}
