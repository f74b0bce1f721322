import GridCommandLine

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// A connection to a server on loopback, which is closed with this value.
struct ClientSocket: ~Copyable {
    /// How long a server may stay silent, or take no bytes, before that is an error.
    static let timeoutInSeconds = 10

    let descriptor: Int32

    init(port: UInt16, timeoutInSeconds: Int = timeoutInSeconds) throws(CommandProblem) {
        descriptor = Self.open()
        var address = Self.loopback(port: port)
        // The address outlives the call, and is as long as it says.
        let status = unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { pointer in
                unsafe connect(descriptor, pointer, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
        guard status == 0 else { throw CommandProblem(message: "port \(port) does not accept a connection") }
        var isOn: Int32 = 1
        // Without it small requests may wait for each other; the value outlives the call.
        unsafe setsockopt(
            descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &isOn, socklen_t(MemoryLayout<Int32>.size))
        var timeout = timeval(tv_sec: timeoutInSeconds, tv_usec: 0)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            // The value outlives the call.
            unsafe setsockopt(descriptor, SOL_SOCKET, option, &timeout, socklen_t(MemoryLayout<timeval>.size))
        }
    }

    deinit { close(descriptor) }

    /// Returns when the system has taken all bytes.
    func send(_ bytes: [UInt8]) throws(CommandProblem) {
        var sentCount = 0
        while sentCount < bytes.count {
            // The bytes outlive the call.
            let count = unsafe bytes.withUnsafeBytes { bytes in
                unsafe write(descriptor, bytes.baseAddress?.advanced(by: sentCount), bytes.count - sentCount)
            }
            if Self.wasInterrupted(count) { continue }
            guard count > 0 else { throw Self.brokenConnection }
            sentCount += count
        }
    }

    /// Waits for bytes, and returns how many came, at most as many as fit into `buffer`.
    func receive(into buffer: inout [UInt8]) throws(CommandProblem) -> Int {
        var count: Int
        repeat {
            // The buffer outlives the call.
            count = unsafe buffer.withUnsafeMutableBytes { unsafe read(descriptor, $0.baseAddress, $0.count) }
        } while Self.wasInterrupted(count)
        guard count > 0 else { throw Self.brokenConnection }
        return count
    }

    /// A call with a timeout is not restarted after a signal, such as the SIGCHLD of a server that has ended.
    private static func wasInterrupted(_ result: Int) -> Bool { result < 0 && errno == EINTR }

    /// Binds a free port, which the kernel assigns to no other socket until the caller closes the descriptor.
    ///
    /// A server with `SO_REUSEADDR` can listen on it meanwhile.
    static func reservePort() throws(CommandProblem) -> (port: UInt16, descriptor: Int32) {
        let descriptor = open()
        var isOn: Int32 = 1
        // The value outlives the call.
        let optionStatus = unsafe setsockopt(
            descriptor, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<Int32>.size))
        var address = loopback(port: 0)
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        // The address outlives both calls, and is as long as they are told.
        let status = unsafe withUnsafeMutablePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { pointer in
                unsafe bind(descriptor, pointer, length) + getsockname(descriptor, pointer, &length)
            }
        }
        guard optionStatus == 0, status == 0 else {
            close(descriptor)
            throw CommandProblem(message: "the system has no free port")
        }
        return (UInt16(bigEndian: address.sin_port), descriptor)
    }

    private static let brokenConnection = CommandProblem(
        message: "the server closed a connection, or stalled for \(timeoutInSeconds) seconds")

    private static func open() -> Int32 { socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0) }

    private static func loopback(port: UInt16) -> sockaddr_in {
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_port = port.bigEndian
        address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        return address
    }
}
