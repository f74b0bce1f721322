import Foundation
import GridTestSupport

/// HTTP/1.1, without blocking a thread: the server under test answers on the same few threads.
extension SocketClient {
    /// The next response, with a body of the announced length.
    func response() async throws -> String {
        var text = ""
        while true {
            let parts = text.components(separatedBy: "\r\n\r\n")
            let length = parts[0].components(separatedBy: "Content-Length: ").dropFirst().first
                .flatMap { Int($0.prefix(while: \.isNumber)) }
            if parts.count > 1, parts[1].utf8.count >= length ?? 0 { return text }
            guard let more = await receive(within: .seconds(20)), !more.isEmpty else {
                throw Failure("receiving a response", code: 0)
            }
            text += String(decoding: more, as: UTF8.self)
        }
    }

    /// Whether the peer closes the connection in time, without another word.
    func isClosedSilently(within limit: Duration = .seconds(20)) async -> Bool {
        await receive(within: limit) == []
    }
}
