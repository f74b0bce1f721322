private import CGridSystem
private import CUV
package import GridIdentity

/// A UDP socket, which any thread may use; it is closed when its last reference goes.
package final class DatagramSocket: Sendable {
    /// The result of one receive call: one or more datagrams from the same sender.
    package struct Arrival {
        package let byteCount: Int
        /// The size of each datagram except the last, which may be shorter.
        package let segmentByteCount: Int
        package let remote: SocketAddress?
        /// The local address to which the datagrams were sent; `nil` for a connected socket.
        package let local: SocketAddress?

        /// Calls `body` with each datagram; `memory` is the buffer that they were received into.
        package func forEachDatagram(
            in memory: UnsafeMutableRawBufferPointer, _ body: (Span<UInt8>) -> Void
        ) {
            for start in stride(from: 0, to: byteCount, by: max(1, segmentByteCount)) {
                let end = min(start + segmentByteCount, byteCount)
                // Safe because the first `byteCount` bytes of `memory` were received.
                let datagram = unsafe UnsafeRawBufferPointer(rebasing: memory[start..<end])
                unsafe body(datagram.assumingMemoryBound(to: UInt8.self).span)
            }
        }
    }

    /// The result of a send.
    package enum Delivery: Hashable, Sendable {
        case sent
        /// The socket's send buffer is full.
        case blocked
        /// The datagrams were dropped, for example for lack of a route or by a firewall.
        case lost
        case failed(SocketError)
    }

    /// For ``SocketWatch``; it is valid as long as this object.
    package let descriptor: Int32
    /// The address of a listening socket; `nil` for a connected socket, whose datagrams all arrive at the same address.
    private let openAddress: SocketAddress?

    private init(owning descriptor: Int32, openAt address: SocketAddress?) {
        self.descriptor = descriptor
        openAddress = address
    }

    deinit { cgrid_descriptor_close(descriptor) }

    /// Binds a listening port, which the sockets of the accepted connections then share.
    ///
    /// - Throws: ``SocketError`` when another process has the port, or the system refuses.
    package static func listening(at address: NodeAddress) throws(SocketError) -> DatagramSocket {
        var refusal = SocketError.cannotResolve(host: address.host)
        for candidate in try SocketAddress.resolveWaiting(address) {
            do throws(SocketError) {
                // Binding without sharing first proves that no other socket has the port.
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
    ///   - local: the local address that an inbound peer has sent to; with `nil`, the system picks one.
    /// - Returns: the socket.
    /// - Throws: ``SocketError`` when the system refuses.
    package static func connected(
        to remote: SocketAddress, from local: SocketAddress? = nil
    ) throws(SocketError) -> DatagramSocket {
        guard let anywhere = remote.anyLocalAddress else { throw .closed }
        let socket = try open(at: local ?? anywhere, isShared: local != nil, hasPeer: true)
        let status = unsafe remote.withPointer { pointer, byteCount in
            // Safe because the call does not keep the pointer.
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
            // Safe because the call does not keep the pointer.
            unsafe cgrid_datagram_limit(pointer, socklen_t(byteCount))
        }
    }

    private static func open(
        at address: SocketAddress, isShared: Bool, hasPeer: Bool
    ) throws(SocketError) -> DatagramSocket {
        let descriptor = unsafe address.withPointer { pointer, byteCount in
            // Safe because the call does not keep the pointer.
            unsafe cgrid_datagram_open(pointer, socklen_t(byteCount), isShared ? 1 : 0)
        }
        guard let code = SystemErrorCode(returned: descriptor) else {
            return DatagramSocket(owning: descriptor, openAt: hasPeer ? nil : address)
        }
        throw address.nodeAddress.map { SocketError(code, at: $0) } ?? SocketError(code)
    }

    /// The address that the socket is bound to.
    package var localAddress: SocketAddress? { SocketAddress(localEndOf: descriptor) }

    /// Receives into `memory`; returns `nil` if no datagram is waiting.
    ///
    /// - Throws: ``SocketError``, for example when the peer's machine reports that the port is closed.
    package func receive(into memory: UnsafeMutableRawBufferPointer) throws(SocketError) -> Arrival? {
        var remote = sockaddr_storage()
        var local = openAddress?.storage ?? sockaddr_storage()
        var segmentByteCount = 0
        // Safe because both addresses have room for any family, and the buffer is passed with its length.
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
                // Safe because the call keeps none of the pointers.
                unsafe cgrid_datagram_send(
                    descriptor, bytes.baseAddress, bytes.count, segmentByteCount, pointer,
                    socklen_t(byteCount), &source)
            }
        } else {
            // Safe because the call does not keep the pointer.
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
