internal import CGridQUIC
package import GridDeterminism
package import GridIdentity
package import GridTLS

/// One end of a QUIC connection, without the connection: datagrams in, datagrams out, and the time as an argument.
///
/// It carries one stream of bytes in each direction, and datagrams beside it. After each call that gets a time, look at
/// ``state``, take what has arrived, and send as long as there is something to send. A time before an earlier
/// call's counts as that call's.
///
/// Belongs to one thread at a time.
@safe package final class QUICSession: @unchecked Sendable {
    // Memory safety: the shim uses what it is lent during the call only, and writes no further than it is told. What it lends
    // is valid until it is told the time again, which nobody can do before `body` returns.
    //
    // Proof of `@unchecked Sendable`: a session goes from thread to thread with the socket that it belongs to, and whoever
    // has taken the one has the other.

    /// How a session stands.
    package enum State: Hashable, Sendable {
        case shakingHands
        /// Both sides have proved themselves, and know that of each other.
        case established
        /// The peer has ended the connection, or has forgotten it.
        case ended
        case failed(TLSFailure)
    }

    /// What fits into a datagram of any size that is sent.
    package static let minimumOutputByteCount = 2_048

    private let context: QUICContext
    /// For the protocol that is spoken instead of the one stream; valid as long as this object.
    package let pointer: OpaquePointer

    /// Begins a connection over a way that begins with packets of up to `packetLimit` bytes.
    init(connectingWith context: QUICContext, packetLimit: Int, at now: Instant) {
        guard let pointer = unsafe cgrid_quic_connect(context.pointer, packetLimit, now.nanoseconds) else {
            preconditionFailure("there is no memory for a QUIC session")
        }
        self.context = context
        unsafe self.pointer = pointer
    }

    /// Takes over a session that the shim made for a stranger.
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

    /// The nodes that the peer's certificate is for, none as long as it has proved nothing; `nil` where secrets are used instead.
    package var provenNames: [MemberURI]? {
        var byteCount = 0
        guard let bytes = unsafe cgrid_quic_certificate(pointer, &byteCount) else { return nil }
        guard byteCount > 0 else { return [] }
        return unsafe MemberURI.names(inCertificate: UnsafeRawBufferPointer(start: bytes, count: byteCount))
    }

    // MARK: Receiving

    /// Takes one datagram.
    package func receive(_ datagram: Span<UInt8>, at now: Instant) {
        unsafe datagram.withUnsafeBytes { bytes in
            unsafe cgrid_quic_receive(pointer, bytes.baseAddress, bytes.count, now.nanoseconds)
        }
    }

    /// Lends what has come over the stream since the last call, if there is anything; the peer may send as much again.
    package func takeInput(_ body: (Span<UInt8>) -> Void) {
        var byteCount = 0
        guard let bytes = unsafe cgrid_quic_take_input(pointer, &byteCount) else { return }
        unsafe lend(bytes, byteCount, to: body)
    }

    /// Lends each datagram that has come beside the stream.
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

    /// Puts bytes at the end of what is to be sent over the stream.
    package func write(_ bytes: Span<UInt8>) {
        unsafe bytes.withUnsafeBytes { unsafe cgrid_quic_write(pointer, $0.baseAddress, $0.count) }
    }

    /// Sends a datagram beside the stream, soon or never.
    package func writeDatagram(_ bytes: Span<UInt8>) {
        unsafe bytes.withUnsafeBytes { unsafe cgrid_quic_write_datagram(pointer, $0.baseAddress, $0.count) }
    }

    /// How many bytes of the stream the peer has not confirmed.
    package var waitingByteCount: Int { unsafe cgrid_quic_waiting(pointer) }

    /// The longest datagram that can be sent beside the stream at the moment; 0 for none.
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

    /// The deadline was reached.
    package func wake(at now: Instant) { unsafe cgrid_quic_wake(pointer, now.nanoseconds) }
}
