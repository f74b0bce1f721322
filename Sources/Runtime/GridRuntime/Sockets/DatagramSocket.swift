private import CGridSystem
private import CUV
package import GridIdentity

/// A UDP socket, which any thread may use; it is closed when its last reference goes.
package final class DatagramSocket: Sendable {
    /// What was received at once: datagrams of one sender.
    package struct Arrival {
        package let byteCount: Int
        /// How long each is, but for the last, which may be shorter.
        package let segmentByteCount: Int
        package let remote: SocketAddress?
        /// The address at which the sender reached this socket; `nil` when it has a peer.
        package let local: SocketAddress?

        /// Lends each of the datagrams; `memory` is what they were received into.
        package func forEachDatagram(
            in memory: UnsafeMutableRawBufferPointer, _ body: (Span<UInt8>) -> Void
        ) {
            for start in stride(from: 0, to: byteCount, by: max(1, segmentByteCount)) {
                let end = min(start + segmentByteCount, byteCount)
                // That many bytes were received.
                let datagram = unsafe UnsafeRawBufferPointer(rebasing: memory[start..<end])
                unsafe body(datagram.assumingMemoryBound(to: UInt8.self).span)
            }
        }
    }

    /// What became of output.
    package enum Delivery: Hashable, Sendable {
        case sent
        /// There is no room at the moment.
        case blocked
        /// No way leads to the peer at the moment, or a firewall is in it.
        case lost
        case failed(SocketError)
    }

    /// For ``SocketWatch``; it is valid as long as this object.
    package let descriptor: Int32
    /// Where strangers reach the socket; `nil` when it has a peer, all of whose datagrams come the same way.
    private let openAddress: SocketAddress?

    private init(owning descriptor: Int32, openAt address: SocketAddress?) {
        self.descriptor = descriptor
        openAddress = address
    }

    deinit { cgrid_descriptor_close(descriptor) }

    /// Claims a port for strangers, whose own sockets share it.
    ///
    /// - Throws: ``SocketError`` when another process has the port, or the system refuses.
    package static func listening(at address: NodeAddress) throws(SocketError) -> DatagramSocket {
        var refusal = SocketError.cannotResolve(host: address.host)
        for candidate in try SocketAddress.resolveWaiting(address) {
            do throws(SocketError) {
                // Nobody else can have a port that is not shared.
                let claim = try open(at: candidate, isShared: false, hasPeer: false)
                guard let claimed = claim.localAddress else { throw .closed }
                _ = consume claim
                return try open(at: claimed, isShared: true, hasPeer: false)
            } catch {
                refusal = error
            }
        }
        throw refusal
    }

    /// Makes a socket that talks to one peer only.
    ///
    /// - Parameters:
    ///   - remote: the peer.
    ///   - local: the address of this side, for a stranger who has used it; otherwise the system picks one.
    /// - Returns: the socket.
    /// - Throws: ``SocketError`` when the system refuses.
    package static func connected(
        to remote: SocketAddress, from local: SocketAddress? = nil
    ) throws(SocketError) -> DatagramSocket {
        guard let anywhere = remote.anyLocalAddress else { throw .closed }
        let socket = try open(at: local ?? anywhere, isShared: local != nil, hasPeer: true)
        let status = unsafe remote.withPointer { pointer, byteCount in
            // The address is lent for the call.
            unsafe cgrid_datagram_connect(socket.descriptor, pointer, socklen_t(byteCount))
        }
        if let code = SystemErrorCode(returned: status) {
            throw remote.nodeAddress.map { SocketError(code, at: $0) } ?? SocketError(code)
        }
        return socket
    }

    /// The longest datagram that leaves this machine for `remote` in one packet; 0 if that is not known.
    package static func limit(to remote: SocketAddress) -> Int {
        unsafe remote.withPointer { pointer, byteCount in
            // The address is lent for the call.
            unsafe cgrid_datagram_limit(pointer, socklen_t(byteCount))
        }
    }

    private static func open(
        at address: SocketAddress, isShared: Bool, hasPeer: Bool
    ) throws(SocketError) -> DatagramSocket {
        let descriptor = unsafe address.withPointer { pointer, byteCount in
            // As above.
            unsafe cgrid_datagram_open(pointer, socklen_t(byteCount), isShared ? 1 : 0)
        }
        guard let code = SystemErrorCode(returned: descriptor) else {
            return DatagramSocket(owning: descriptor, openAt: hasPeer ? nil : address)
        }
        throw address.nodeAddress.map { SocketError(code, at: $0) } ?? SocketError(code)
    }

    /// The address that the socket is bound to.
    package var localAddress: SocketAddress? { SocketAddress(localEndOf: descriptor) }

    /// Receives into `memory`; returns `nil` when nothing waits.
    ///
    /// - Throws: ``SocketError``, for example when the peer's machine says that nobody listens there.
    package func receive(into memory: UnsafeMutableRawBufferPointer) throws(SocketError) -> Arrival? {
        var remote = sockaddr_storage()
        var local = openAddress?.storage ?? sockaddr_storage()
        var segmentByteCount = 0
        // Both addresses have room for any family, and the memory is as large as it says.
        let count = unsafe cgrid_datagram_receive(
            descriptor, memory.baseAddress, memory.count, &segmentByteCount, &remote, &local)
        guard count >= 0 else {
            let code = SystemErrorCode(rawValue: Int32(count))
            if code == .wouldBlock { return nil }
            throw code == .connectionRefused ? .connectionReset : SocketError(code)
        }
        return Arrival(
            byteCount: count, segmentByteCount: segmentByteCount, remote: SocketAddress(remote),
            local: SocketAddress(local))
    }

    /// Sends datagrams of equal size, of which the last may be shorter.
    ///
    /// A socket without a peer replies to the `remote` of an ``Arrival`` from its `local`.
    package func send(
        _ bytes: UnsafeRawBufferPointer, segmentByteCount: Int, to remote: SocketAddress? = nil,
        from local: SocketAddress? = nil
    ) -> Delivery {
        let count: Int
        if let remote {
            // An address without a family leaves the source to the system.
            var source = local?.storage ?? sockaddr_storage()
            count = unsafe remote.withPointer { pointer, byteCount in
                // The bytes and the addresses are lent for the call.
                unsafe cgrid_datagram_send(
                    descriptor, bytes.baseAddress, bytes.count, segmentByteCount, pointer,
                    socklen_t(byteCount), &source)
            }
        } else {
            // As above.
            count = unsafe cgrid_datagram_send(
                descriptor, bytes.baseAddress, bytes.count, segmentByteCount, nil, 0, nil)
        }
        guard count < 0 else { return .sent }
        let code = SystemErrorCode(rawValue: Int32(count))
        switch code {
        case .wouldBlock: return .blocked
        case .hostUnreachable, .networkUnreachable, .networkDown, .noBuffer, .operationNotPermitted:
            return .lost
        case .connectionRefused: return .failed(.connectionReset)
        default: return .failed(SocketError(code))
        }
    }
}
