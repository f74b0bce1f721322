private import GridCollections
import GridDeterminism
import GridIdentity

/// Sends `MONITOR` clients a line for each command; any thread may use it.
package final class CommandMonitor: Sendable {
    /// A callback that takes a line without its CRLF, and is called on any thread.
    package typealias Receiver = @Sendable (String) -> Void

    /// The limit on the reported commands of one script run, because buffering and quoting them is outside the script's own limits.
    static let maximumScriptedByteCount = 256 << 10

    private let receivers = Locked<[Int64: Receiver]>([:])
    private let supervision: Supervision

    init(_ supervision: Supervision) { self.supervision = supervision }

    /// Whether any client runs `MONITOR`.
    var isWatched: Bool { supervision[.monitor] }

    package func insert(_ client: Int64, _ receiver: @escaping Receiver) {
        receivers.withLock { $0[client] = receiver }
        supervision[.monitor] = true
    }

    package func remove(_ client: Int64) {
        receivers.withLock { receivers in
            receivers[client] = nil
            if receivers.isEmpty { supervision[.monitor] = false }
        }
    }

    func tell(_ request: RESPRequest, of client: ClientState, isScripted: Bool = false) {
        let milliseconds = client.now.milliseconds
        let fraction = String(milliseconds % 1_000 + 1_000).dropFirst()
        let arguments = (0..<request.count).map { Self.quoted(request.publicBytes(at: $0)) }
        let line =
            "\(milliseconds / 1_000).\(fraction)000 [\(client.keySpace.number) \(isScripted ? "lua" : client.connection.remoteAddress)] "
            + arguments.joined(separator: " ")
        for receiver in receivers.withLock({ Array($0.values) }) { receiver(line) }
    }

    /// The bytes in quotation marks; what is not printable ASCII is escaped.
    private static func quoted(_ bytes: [UInt8]) -> String {
        var text = "\""
        for byte in bytes {
            switch byte {
            case UInt8(ascii: "\\"), UInt8(ascii: "\""): text += "\\" + String(UnicodeScalar(byte))
            case UInt8(ascii: "\n"): text += "\\n"
            case UInt8(ascii: "\r"): text += "\\r"
            case UInt8(ascii: "\t"): text += "\\t"
            case 7: text += "\\a"
            case 8: text += "\\b"
            case 0x20...0x7E: text.unicodeScalars.append(UnicodeScalar(byte))
            default: text += (byte < 16 ? "\\x0" : "\\x") + String(byte, radix: 16)
            }
        }
        return text + "\""
    }
}
