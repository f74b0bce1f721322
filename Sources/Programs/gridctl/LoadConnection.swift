import GridCommandLine
import GridDeterminism

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// A connection to the port for Redis clients that has one request under way at a time.
///
/// Memory safety: every buffer is passed with its length, and no call keeps a pointer.
final class LoadConnection {
    let descriptor: Int32
    var sentAt = Instant.zero
    var isWrite = false
    private var received: [UInt8] = []
    private var buffer = [UInt8](repeating: 0, count: 65_536)

    /// Connects to `host` and `port`.
    ///
    /// - Throws: a problem that names both.
    init(to host: String, _ port: String) throws(CommandProblem) {
        var hints = unsafe addrinfo()
        #if canImport(Glibc)
            unsafe hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
        #else
            unsafe hints.ai_socktype = SOCK_STREAM
        #endif
        var found: UnsafeMutablePointer<addrinfo>?
        guard unsafe getaddrinfo(host, port, &hints, &found) == 0, let first = unsafe found else {
            throw CommandProblem(message: "cannot resolve '\(host)'")
        }
        defer { unsafe freeaddrinfo(first) }
        let address = unsafe first.pointee
        descriptor = unsafe socket(address.ai_family, address.ai_socktype, address.ai_protocol)
        guard descriptor >= 0, unsafe connect(descriptor, address.ai_addr, address.ai_addrlen) == 0 else {
            close(descriptor)
            throw CommandProblem(
                message: "cannot connect to \(host):\(port); set --target to a node's resp.bind_addr")
        }
        var isOn: Int32 = 1
        _ = unsafe setsockopt(
            descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &isOn, socklen_t(MemoryLayout<Int32>.size))
    }

    deinit { close(descriptor) }

    /// Sends a command, as an array of bulk strings.
    func send(_ command: [[UInt8]], at now: Instant) throws(CommandProblem) {
        var request = Array("*\(command.count)\r\n".utf8)
        for argument in command { request += Array("$\(argument.count)\r\n".utf8) + argument + [13, 10] }
        sentAt = now
        var rest = request[...]
        while !rest.isEmpty {
            let count = unsafe rest.withUnsafeBytes { unsafe Self.send(descriptor, $0) }
            guard count > 0 else { throw Self.lost }
            rest = rest.dropFirst(count)
        }
    }

    /// Takes what has arrived, and returns whether the reply is whole.
    ///
    /// - Throws: a problem if the node replies with an error or closes the connection.
    func receive() throws(CommandProblem) -> Bool {
        let count = unsafe recv(descriptor, &buffer, buffer.count, 0)
        guard count > 0 else { throw Self.lost }
        received += buffer[..<count]
        guard let end = received.firstIndex(of: 10), end > 1 else { return false }
        let line = String(decoding: received[1..<(end - 1)], as: UTF8.self)
        // A bulk string follows its length line, and ends with CRLF.
        let isValue = received[0] == UInt8(ascii: "$") && line != "-1"
        guard received.count >= end + 1 + (isValue ? (Int(line) ?? 0) + 2 : 0) else { return false }
        if received[0] == UInt8(ascii: "-") { throw CommandProblem(message: "the node replied: \(line)") }
        received.removeAll(keepingCapacity: true)
        return true
    }

    private static let lost = CommandProblem(message: "the node closed the connection")

    private static func send(_ descriptor: Int32, _ bytes: UnsafeRawBufferPointer) -> Int {
        #if canImport(Glibc)
            unsafe Glibc.send(descriptor, bytes.baseAddress, bytes.count, Int32(MSG_NOSIGNAL))
        #else
            unsafe Darwin.send(descriptor, bytes.baseAddress, bytes.count, 0)
        #endif
    }
}
