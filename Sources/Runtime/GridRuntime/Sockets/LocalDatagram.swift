#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// Sends a datagram to another program on this machine.
///
/// Memory safety: the system calls below get the address and the bytes with their lengths, and keep no pointer.
package enum LocalDatagram {
    /// Sends `text` to the Unix socket at `path`; a leading `@` marks a name in Linux's abstract namespace.
    ///
    /// - Returns: whether the system accepted the datagram, which requires a socket that is bound there.
    @discardableResult
    package static func send(_ text: String, to path: String) -> Bool {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        var name = Array(path.utf8)
        guard !name.isEmpty, name.count < MemoryLayout.size(ofValue: address.sun_path) else { return false }
        if name[0] == UInt8(ascii: "@") { name[0] = 0 }
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: name) }
        guard let pathOffset = MemoryLayout<sockaddr_un>.offset(of: \.sun_path) else { return false }
        // A path ends with a zero byte; an abstract name has no terminator.
        let length = socklen_t(pathOffset + name.count + (name[0] == 0 ? 0 : 1))

        #if canImport(Glibc)
            let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
        #else
            let descriptor = socket(AF_UNIX, SOCK_DGRAM, 0)
        #endif
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        let bytes = Array(text.utf8)
        let sentCount = unsafe withUnsafePointer(to: &address) { address in
            unsafe address.withMemoryRebound(to: sockaddr.self, capacity: 1) { address in
                unsafe sendto(descriptor, bytes, bytes.count, 0, address, length)
            }
        }
        return sentCount == bytes.count
    }
}
