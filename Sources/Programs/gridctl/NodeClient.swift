import GridCommandLine
import GridDocument
import GridHTTPClient
import GridYAML

/// Asks a node by its HTTP port.
struct NodeClient: Equatable {
    /// Where the node listens, such as `http://127.0.0.1:7980`.
    let address: String
    /// What the node wants to be shown; `nil` for nothing.
    let token: String?

    /// Has the node answer a request.
    ///
    /// - Throws: what to do about it, when there is no answer or the node refuses.
    @discardableResult
    func ask(_ path: String, by method: String = "GET", body: String? = nil) throws(CommandProblem) -> [UInt8]
    {
        let fields = token.map { ["Authorization: Bearer \($0)"] } ?? []
        let answer: HTTPCall.Answer
        do throws(HTTPCall.Failure) {
            answer = try HTTPCall(method, address + path, fields: fields, body: body.map { Array($0.utf8) })
                .answer()
        } catch {
            throw CommandProblem(
                message:
                    "no reply from \(address): \(error.details); set --address to a node's http.bind_addr"
            )
        }
        guard answer.status != 401 else {
            throw CommandProblem(
                message: "\(address) requires a valid token; set --token-file to its http.token_file")
        }
        guard (200...204).contains(answer.status) else {
            let text =
                String(decoding: answer.body, as: UTF8.self).split(separator: "\n").first ?? "no reason given"
            throw CommandProblem(message: "\(address) replied with HTTP \(answer.status): \(text)")
        }
        return answer.body
    }

    /// Whether anybody answers there, whatever it says.
    var isAnswered: Bool { (try? HTTPCall("GET", address + "/livez").answer()) != nil }

    /// What the node answers at `path`, understood.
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
