private import CCURL

/// A request to a server somewhere else, for which the caller waits.
///
/// It goes through the proxy that the environment names, unless the server is on this machine.
///
/// This is the one file that touches libcurl.
///
/// Memory safety: every pointer is valid for the one call to which it is handed; the library passes back the pointer to the
/// receiver during that call only, with the length of what it has received.
package struct HTTPCall: Sendable {
    /// What the server answered.
    package struct Answer: Hashable, Sendable {
        package let status: Int
        package let body: [UInt8]
        /// How long the server wants to be left alone, if it says so.
        package let pause: Duration?
    }

    /// There is no answer; whether the server has done something nobody knows.
    package struct Failure: Error, Hashable, Sendable {
        /// Why, in the words of the library.
        package let details: String
    }

    /// What a request is signed with, by AWS Signature Version 4.
    package struct Signer: Sendable {
        fileprivate let scope: String
        fileprivate let keyID: String
        fileprivate let secret: String

        package init(service: String, region: String, keyID: String, secret: String) {
            scope = "aws:amz:\(region):\(service)"
            self.keyID = keyID
            self.secret = secret
        }
    }

    private struct Receiver {
        let receive: ([UInt8]) -> Bool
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

    package init(_ method: String, _ url: String, fields: [String] = [], body: [UInt8]? = nil) {
        self.method = method
        self.url = url
        self.fields = fields
        self.body = body
    }

    /// Sends the request and waits for the answer, on the calling thread.
    package func answer() throws(Failure) -> Answer {
        var received: [UInt8] = []
        let answer = try answer { bytes in
            guard received.count + bytes.count <= Self.maximumAnswerByteCount else { return false }
            received += bytes
            return true
        }
        return Answer(status: answer.status, body: received, pause: answer.pause)
    }

    /// The same, but the body goes to `receive` as it arrives, which ends the call with a failure by returning `false`.
    package func answer(_ receive: ([UInt8]) -> Bool) throws(Failure) -> Answer {
        var lines: UnsafeMutablePointer<curl_slist>?
        for field in fields { unsafe lines = curl_slist_append(lines, field) }
        defer { unsafe curl_slist_free_all(lines) }
        var answer = cgrid_curl_answer()
        let patience = cgrid_curl_patience(
            timeout: Int(timeout / .milliseconds(1)), silence: Int(silence / .seconds(1)))
        let result = withoutActuallyEscaping(receive) { receive in
            var receiver = Receiver(receive: receive)
            return unsafe withUnsafeMutablePointer(to: &receiver) { receiver in
                unsafe (body ?? []).withUnsafeBytes { bytes in
                    // Even an empty body has an address, so that the request says that it is empty.
                    let start = unsafe bytes.baseAddress ?? UnsafeRawPointer(receiver)
                    return unsafe cgrid_curl_exchange(
                        method, url, lines, body == nil ? nil : start, bytes.count, patience,
                        signer?.scope ?? "", signer?.keyID ?? "", signer?.secret ?? "",
                        { bytes, size, count, context in
                            let part = unsafe [UInt8](
                                UnsafeRawBufferPointer(start: bytes, count: size * count))
                            return unsafe context?.assumingMemoryBound(to: Receiver.self).pointee.receive(
                                part) == true ? part.count : 0
                        }, receiver, &answer)
                }
            }
        }
        guard result == CURLE_OK else {
            let details = unsafe withUnsafeBytes(of: &answer.problem) { bytes in
                unsafe String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
            }
            throw Failure(details: details.isEmpty ? "libcurl error \(result.rawValue)" : details)
        }
        return Answer(
            status: answer.status, body: [],
            pause: answer.retry_after > 0 ? .seconds(answer.retry_after) : nil)
    }
}
