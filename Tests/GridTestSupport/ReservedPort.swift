import Foundation

/// Loopback ports for tests that name a port while nobody listens on it.
///
/// Binding port 0 and closing the socket is not enough: the kernel can give that port to the next socket.
package enum ReservedPort {
    /// Below Linux's default ephemeral range, so that no UDP socket is assigned one either.
    private static let candidates: Range<UInt16> = 20_000..<32_768

    /// Reserves a port until this process ends.
    ///
    /// A server with `SO_REUSEADDR` can listen on it. While none does, connections are refused.
    package static func take() throws -> UInt16 {
        let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var isOn: Int32 = 1
        // Set before the bind, the option would let two reservations share a port.
        guard let port = candidates.first(where: { binds(descriptor, to: $0) }),
            setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<Int32>.size)) == 0
        else {
            defer { close(descriptor) }
            throw SocketClient.Failure("reserving a port", code: errno)
        }
        return port
    }

    /// Reserves a port like ``take()``, and returns `127.0.0.1:PORT`.
    package static func takeAddress() throws -> String { "127.0.0.1:\(try take())" }

    private static func binds(_ descriptor: Int32, to port: UInt16) -> Bool {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
        address.sin_port = port.bigEndian
        return withUnsafePointer(to: &address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
            }
        }
    }
}
