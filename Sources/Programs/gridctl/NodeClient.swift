import GridCommandLine
import GridDocument
import GridHTTPClient
import GridYAML

/// A client of a node's HTTP port.
struct NodeClient: Equatable {
    private static let maximumLineByteCount = 16 << 20

    /// Where the node listens, such as `http://127.0.0.1:7980`.
    let address: String
    /// The bearer token; `nil` if there is none.
    let token: String?
    var timeout = Duration.seconds(10)

    /// Sends a request, and returns the body of the response.
    ///
    /// - Throws: a problem that explains why the node did not answer or returned an error.
    @discardableResult
    func ask(_ path: String, by method: String = "GET", body: String? = nil) throws(CommandProblem) -> [UInt8]
    {
        let answer: HTTPCall.Answer
        do throws(HTTPCall.Failure) {
            var call = HTTPCall(method, address + path, fields: fields, body: body.map { Array($0.utf8) })
            call.timeout = timeout
            answer = try call.answer()
        } catch {
            throw silence(error)
        }
        try requireSuccess(status: answer.status, body: answer.body)
        return answer.body
    }

    /// Passes each line of a streamed response to `receive`, until that returns `false`.
    ///
    /// - Throws: a problem if the stream fails or ends before then.
    func follow(_ path: String, _ receive: ([UInt8]) -> Bool) throws(CommandProblem) {
        var call = HTTPCall("GET", address + path, fields: fields)
        call.timeout = .zero
        var (line, first, isDone) = ([UInt8](), [UInt8]?.none, false)
        let status: Int
        do throws(HTTPCall.Failure) {
            status = try call.answer { bytes in
                for byte in bytes where !isDone {
                    guard byte == UInt8(ascii: "\n") else {
                        line.append(byte)
                        continue
                    }
                    first = first ?? line
                    isDone = !receive(exchange(&line, with: []))
                }
                return !isDone && line.count <= Self.maximumLineByteCount
            }.status
        } catch {
            if isDone { return }
            throw silence(error)
        }
        try requireSuccess(status: status, body: first ?? line)
        throw CommandProblem(message: "\(address) has ended the stream")
    }

    private var fields: [String] { token.map { ["Authorization: Bearer \($0)"] } ?? [] }

    private func silence(_ failure: HTTPCall.Failure) -> CommandProblem {
        CommandProblem(
            message: "no reply from \(address): \(failure.details); set --address to a node's http.bind_addr")
    }

    private func requireSuccess(status: Int, body: [UInt8]) throws(CommandProblem) {
        guard status != 401 else {
            throw CommandProblem(
                message: "\(address) requires a valid token; set --token-file to its http.token_file")
        }
        guard (200...204).contains(status) else {
            let text =
                String(decoding: body, as: UTF8.self).split(separator: "\n").first ?? "no reason given"
            throw CommandProblem(message: "\(address) replied with HTTP \(status): \(text)")
        }
    }

    /// When the process at the address was started, which tells it from a successor.
    func startTime() throws(CommandProblem) -> String { try document("/v1/cluster")["started_at_ms"].text }

    /// Whether the process with this ``startTime()`` has ended: its port is closed, or another process answers there.
    ///
    /// A process that is silent has not ended.
    func hasEnded(processOf startTime: String) -> Bool {
        var probe = HTTPCall("GET", address + "/livez")
        probe.timeout = timeout
        do throws(HTTPCall.Failure) { _ = try probe.answer() } catch { return !error.isTimeout }
        // A request that fails shows nothing, and the caller asks again.
        return (try? self.startTime()).map { $0 != startTime } ?? false
    }

    /// The node's response at `path`, parsed.
    func document(_ path: String, by method: String = "GET") throws(CommandProblem) -> DocumentNode {
        let bytes = try ask(path, by: method)
        do throws(DocumentProblem) {
            return try DocumentReader.read(bytes, fileName: address + path)
        } catch {
            throw CommandProblem(
                message: "the reply from \(address) is not that of a GridCache node: \(error)")
        }
    }
}
