import Foundation
import GridCollections
import Testing

/// The socket at which systemd hears how a service is doing.
final class NotifySocket: Sendable {
    let path = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString).path
    private let descriptor: Int32
    private let waiting = Locked<[String]>([])

    init() throws {
        descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue) | Int32(SOCK_NONBLOCK.rawValue), 0)
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: path.utf8) }
        let status = withUnsafePointer(to: &address) { address in
            address.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(descriptor, $0, socklen_t(MemoryLayout<sockaddr_un>.size))
            }
        }
        try #require(status == 0, "cannot listen at \(path)")
    }

    deinit {
        close(descriptor)
        try? FileManager.default.removeItem(atPath: path)
    }

    /// Waits until a line has come that begins with `start`, and returns all until then that nobody has taken before.
    func lines(until start: String) async throws -> [String] {
        var taken: [String] = []
        let hasCome = await eventually(within: .seconds(20)) {
            receive()
            taken = waiting.withLock { waiting in
                guard let index = waiting.firstIndex(where: { $0.hasPrefix(start) }) else { return [] }
                defer { waiting.removeFirst(index + 1) }
                return Array(waiting[...index])
            }
            return !taken.isEmpty
        }
        try #require(hasCome, "no \(start) in \(waiting.withLock { $0 })")
        return taken
    }

    private func receive() {
        var buffer = [UInt8](repeating: 0, count: 4_096)
        while true {
            let count = recv(descriptor, &buffer, buffer.count, 0)
            guard count > 0 else { return }
            let lines = String(decoding: buffer[..<count], as: UTF8.self).split(separator: "\n")
            waiting.withLock { $0 += lines.map(String.init) }
        }
    }
}
