internal import CGridQUIC
package import GridDeterminism
package import GridIdentity
package import GridTLS

/// One end of a QUIC connection, without I/O: it takes datagrams and the current time, and produces datagrams.
///
/// It carries one byte stream in each direction, plus unreliable datagrams. After each call that takes a time, check ``state``, take the
/// input, and send until there is no more output. A time earlier than that of a previous call is treated as that call's time.
///
/// Belongs to one thread at a time.
@safe package final class QUICSession: @unchecked Sendable {
    // Memory safety: the C shim keeps no buffer after a call, and respects the lengths that it is given. The buffers that it returns are
    // valid until the next call that takes a time, and no such call is made before `body` returns.
    //
    // Proof of `@unchecked Sendable`: a session moves between threads together with its socket, and only the socket's owner uses it.

    /// The state of the connection.
    package enum State: Hashable, Sendable {
        case shakingHands
        /// Both ends have authenticated each other, and both know it.
        case established
        /// The peer has ended the connection, or has forgotten it.
        case ended
        case failed(TLSFailure)
    }

    /// The room to reserve for the closing packet that ``end(at:into:)`` writes.
    package static let minimumOutputByteCount = 2_048

    private let context: QUICContext
    /// The C session, for a multi-stream protocol such as HTTP/3; valid as long as this object.
    package let pointer: OpaquePointer

    /// Makes a client session; `packetLimit` is the largest packet that the path's first hop takes.
    init(connectingWith context: QUICContext, packetLimit: Int, at now: Instant) {
        guard let pointer = unsafe cgrid_quic_connect(context.pointer, packetLimit, now.nanoseconds) else {
            preconditionFailure("there is no memory for a QUIC session")
        }
        self.context = context
        unsafe self.pointer = pointer
    }

    /// Takes ownership of a session that the C shim made for an inbound connection.
    init(_ pointer: OpaquePointer, of context: QUICContext) {
        self.context = context
        unsafe self.pointer = pointer
    }

    deinit { unsafe cgrid_quic_free(pointer) }

    package var state: State {
        switch Int(unsafe cgrid_quic_state(pointer)) {
        case CGRID_QUIC_SHAKING_HANDS: return .shakingHands
        case CGRID_QUIC_ESTABLISHED: return .established
        case CGRID_QUIC_ENDED: return .ended
        default: break
        }
        var isVerdictOfPeer: Int32 = 0
        var details: UnsafePointer<CChar>?
        let code = unsafe cgrid_quic_problem(pointer, &isVerdictOfPeer, &details)
        return .failed(unsafe TLSFailure(code: code, isVerdictOfPeer: isVerdictOfPeer != 0, details: details))
    }

    /// The nodes that the peer's certificate names: empty until the peer is authenticated, and `nil` with shared secrets.
    package var provenNames: [MemberURI]? {
        var byteCount = 0
        guard let bytes = unsafe cgrid_quic_certificate(pointer, &byteCount) else { return nil }
        guard byteCount > 0 else { return [] }
        return unsafe MemberURI.names(inCertificate: UnsafeRawBufferPointer(start: bytes, count: byteCount))
    }

    // MARK: Receiving

    /// Processes one received datagram.
    package func receive(_ datagram: Span<UInt8>, at now: Instant) {
        unsafe datagram.withUnsafeBytes { bytes in
            unsafe cgrid_quic_receive(pointer, bytes.baseAddress, bytes.count, now.nanoseconds)
        }
    }

    /// Calls `body` with the stream bytes received since the last call, if any, and extends the peer's flow control credit by as much.
    package func takeInput(_ body: (Span<UInt8>) -> Void) {
        var byteCount = 0
        guard let bytes = unsafe cgrid_quic_take_input(pointer, &byteCount) else { return }
        unsafe lend(bytes, byteCount, to: body)
    }

    /// Calls `body` with each unreliable datagram that has arrived.
    package func takeDatagrams(_ body: (Span<UInt8>) -> Void) {
        var byteCount = 0
        while let bytes = unsafe cgrid_quic_take_datagram(pointer, &byteCount) {
            unsafe lend(bytes, byteCount, to: body)
        }
    }

    private func lend(_ bytes: UnsafeRawPointer, _ byteCount: Int, to body: (Span<UInt8>) -> Void) {
        let buffer = unsafe UnsafeRawBufferPointer(start: bytes, count: byteCount)
        unsafe body(buffer.assumingMemoryBound(to: UInt8.self).span)
    }

    // MARK: Sending

    /// Queues bytes to be sent on the stream.
    package func write(_ bytes: Span<UInt8>) {
        unsafe bytes.withUnsafeBytes { unsafe cgrid_quic_write(pointer, $0.baseAddress, $0.count) }
    }

    /// Queues an unreliable datagram, which may be dropped.
    package func writeDatagram(_ bytes: Span<UInt8>) {
        unsafe bytes.withUnsafeBytes { unsafe cgrid_quic_write_datagram(pointer, $0.baseAddress, $0.count) }
    }

    /// How many bytes of the stream the peer has not acknowledged.
    package var waitingByteCount: Int { unsafe cgrid_quic_waiting(pointer) }

    /// The current maximum size of an unreliable datagram; 0 if none can be sent.
    package var maximumDatagramByteCount: Int { unsafe cgrid_quic_datagram_limit(pointer) }

    /// Writes the next packets to `output`; all have the length that is returned, but for the last, which may be shorter.
    package func send(at now: Instant, into output: inout OutputRawSpan) -> Int {
        var segmentByteCount = 0
        unsafe output.withUnsafeMutableBytes { (memory, count) in
            let room = unsafe UnsafeMutableRawBufferPointer(rebasing: memory[count...])
            count += unsafe cgrid_quic_send(
                pointer, now.nanoseconds, room.baseAddress?.assumingMemoryBound(to: UInt8.self), room.count,
                &segmentByteCount)
        }
        return segmentByteCount
    }

    /// Writes the last packet, which tells the peer that the connection ends, and why if it failed.
    package func end(at now: Instant, into output: inout OutputRawSpan) {
        unsafe output.withUnsafeMutableBytes { (memory, count) in
            let room = unsafe UnsafeMutableRawBufferPointer(rebasing: memory[count...])
            count += unsafe cgrid_quic_end(
                pointer, now.nanoseconds, room.baseAddress?.assumingMemoryBound(to: UInt8.self), room.count)
        }
    }

    // MARK: Time

    /// When ``wake(at:)`` has to be called if nothing happens before; `nil` for never.
    package var deadline: Instant? {
        let deadline = unsafe cgrid_quic_deadline(pointer)
        return deadline == .max ? nil : Instant(nanoseconds: deadline)
    }

    /// Handles the expiry of ``deadline``.
    package func wake(at now: Instant) { unsafe cgrid_quic_wake(pointer, now.nanoseconds) }
}
