package import GridIdentity
import Synchronization

#if canImport(Glibc)
    import Glibc
    private let streamType = Int32(SOCK_STREAM.rawValue)
    private let sendFlags = Int32(MSG_NOSIGNAL)
#else
    import Darwin
    private let streamType = SOCK_STREAM
    private let sendFlags: Int32 = 0
#endif

/// A TCP client made of system calls alone, so that the runtime is not only tested against itself.
///
/// It sends whatever a test wants, also what no client library would. Protocols are extensions beside their tests.
/// A receive blocks for at most the timeout; those that are `async` do not block their thread.
package final class SocketClient: Sendable {
    /// The connection failed, ended or fell silent.
    package struct Failure: Error {
        /// What was going on.
        let activity: String
        /// The number of the system's error, or 0 when the peer closed in good order.
        let code: Int32

        package init(_ activity: String, code: Int32) {
            self.activity = activity
            self.code = code
        }
    }

    /// What one look at the socket found.
    private enum Arrival: Equatable {
        case bytes
        case end
        case failure(code: Int32)
    }

    private let descriptor: Int32
    /// What has arrived and has not been taken.
    private let unread = Mutex(ArraySlice<UInt8>())
    private let serverLog: @Sendable () -> String

    /// Connects to an IPv4 address; `serverLog` is quoted when a receive fails.
    package init(
        host: String = "127.0.0.1", port: UInt16, timeoutInSeconds: Int = 10,
        serverLog: @escaping @Sendable () -> String = { "?" }
    ) throws {
        self.serverLog = serverLog
        descriptor = socket(AF_INET, streamType, 0)
        var timeout = timeval(tv_sec: timeoutInSeconds, tv_usec: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
        var name = sockaddr_in()
        name.sin_family = sa_family_t(AF_INET)
        name.sin_port = port.bigEndian
        inet_pton(AF_INET, host, &name.sin_addr)
        // The object is complete, so `deinit` closes the descriptor also when this throws.
        guard associate(with: name) == 0 else { throw Failure("connecting", code: errno) }
    }

    /// Connects to a listener of the test's own process, which competes with all other tests for its threads.
    package convenience init(connectedTo address: NodeAddress) throws {
        try self.init(host: address.host, port: address.port, timeoutInSeconds: 20)
    }

    deinit {
        close(descriptor)
    }

    // MARK: Sending

    /// Sends all of `bytes`; a peer that has just closed is not noticed here.
    package func send(_ bytes: [UInt8]) throws {
        var rest = bytes[...]
        while !rest.isEmpty {
            let count = rest.withUnsafeBytes {
                sendto(descriptor, $0.baseAddress, $0.count, sendFlags, nil, 0)
            }
            guard count > 0 else { throw Failure("sending", code: errno) }
            rest.removeFirst(count)
        }
    }

    package func send(_ text: String) throws { try send(Array(text.utf8)) }

    /// Tells the peer that no more bytes follow; answers can still be received.
    package func finishSending() {
        shutdown(descriptor, Int32(SHUT_WR))
    }

    /// Resets the connection now.
    package func reset() {
        var immediately = linger(l_onoff: 1, l_linger: 0)
        setsockopt(descriptor, SOL_SOCKET, SO_LINGER, &immediately, socklen_t(MemoryLayout<linger>.size))
        // The descriptor stays reserved, without a connection, until `deinit`.
        var nowhere = sockaddr_in()
        nowhere.sin_family = sa_family_t(AF_UNSPEC)
        _ = associate(with: nowhere)
    }

    // MARK: Receiving

    /// The next line, without its CRLF.
    package func receiveLine() throws -> String {
        while true {
            if let count = unread.withLock({ bytes in
                bytes.firstIndex(of: 10).map { $0 + 1 - bytes.startIndex }
            }) {
                return String(decoding: take(count).dropLast(2), as: UTF8.self)
            }
            try require(receiveMore())
        }
    }

    /// The next `byteCount` bytes.
    package func receive(byteCount: Int) throws -> [UInt8] {
        while unreadCount < byteCount { try require(receiveMore()) }
        return take(byteCount)
    }

    /// Everything up to the end of the peer's output, or up to an error.
    package func receiveUntilEnd() -> [UInt8] {
        while receiveMore() == .bytes {}
        return take(unreadCount)
    }

    /// Whether the peer closes or resets the connection within the timeout, whatever it sends before.
    package func isClosedByPeer() -> Bool {
        var arrival = Arrival.bytes
        while arrival == .bytes {
            _ = take(unreadCount)
            arrival = receiveMore()
        }
        return arrival == .end || arrival == .failure(code: ECONNRESET)
    }

    /// Whether the peer ends the connection in good order within the timeout, without another byte.
    package func isEndedByPeer() -> Bool { unreadCount == 0 && receiveMore() == .end }

    /// What has arrived; empty when the connection has ended or failed, `nil` when the time is over.
    package func receive(within limit: Duration) async -> [UInt8]? {
        let deadline = ContinuousClock.now + limit
        while unreadCount == 0, receiveMore(flags: Int32(MSG_DONTWAIT)) == .failure(code: EAGAIN) {
            // A cancelled test ends at its deadline.
            guard ContinuousClock.now < deadline else { return nil }
            try? await Task.sleep(for: .milliseconds(5))
        }
        return take(unreadCount)
    }

    private var unreadCount: Int { unread.withLock { $0.count } }

    private func take(_ count: Int) -> [UInt8] {
        unread.withLock { bytes in
            defer { bytes.removeFirst(count) }
            return Array(bytes.prefix(count))
        }
    }

    private func receiveMore(flags: Int32 = 0) -> Arrival {
        var chunk = [UInt8](repeating: 0, count: 65_536)
        var count: Int
        // A receive with a timeout is not restarted after a signal, such as the SIGCHLD of another test's process.
        repeat { count = recv(descriptor, &chunk, chunk.count, flags) } while count < 0 && errno == EINTR
        guard count > 0 else { return count == 0 ? .end : .failure(code: errno) }
        unread.withLock { $0 += chunk[..<count] }
        return .bytes
    }

    private func require(_ arrival: Arrival) throws {
        guard arrival != .bytes else { return }
        let code: Int32 = if case .failure(let code) = arrival { code } else { 0 }
        throw Failure("receiving from a server that logged: \(serverLog())", code: code)
    }

    private func associate(with name: sockaddr_in) -> Int32 {
        withUnsafePointer(to: name) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
    }
}
