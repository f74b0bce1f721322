private import CGridTLS
package import GridIdentity

/// One end of a TLS connection, without I/O: the caller passes in received bytes and sends the output.
///
///     side that connected:  greet ──► open … ──► established ──► open, seal … ──► end
///     side that accepted:            open … ──► established ──► open, seal … ──► end
///
/// Belongs to one thread at a time. If a call runs out of room for its output, the next call continues its work.
@safe package final class TLSSession: @unchecked Sendable {
    // Memory safety: the C shim keeps no buffer after a call, and respects the lengths that it is given.
    //
    // Proof of `@unchecked Sendable`: a session moves between threads together with its socket, and only the socket's owner uses it.

    /// The role in the handshake: client or server.
    package enum Side: Hashable, Sendable {
        case connecting
        case accepting
    }

    /// The result of a call.
    package enum Outcome: Hashable, Sendable {
        /// The call succeeded, and the session continues.
        case done
        /// There was too little room: call again with more.
        case needsRoom
        /// The peer has closed the session with `close_notify`.
        case ended
        /// The session is unusable, but the output may hold an alert that should still be sent to the peer.
        case failed(TLSFailure)
    }

    /// The longest content of a record.
    package static let maximumRecordByteCount = 16_384

    package let side: Side
    /// Whether the peer has proved that it belongs to this node's cluster.
    package private(set) var isEstablished = false
    /// The nodes that the peer's certificate names; `nil` if peers use a shared secret instead of certificates.
    package private(set) var provenNames: [MemberURI]?

    private let context: TLSContext
    private let pointer: OpaquePointer

    init(_ context: TLSContext, _ side: Side) {
        // Safe because the session retains the context, so the context outlives it.
        let made = unsafe cgrid_tls_session_create(context.pointer, side == .accepting ? 1 : 0)
        guard let pointer = unsafe made else { preconditionFailure("there is no memory for a TLS session") }
        self.context = context
        self.side = side
        unsafe self.pointer = pointer
    }

    deinit {
        // Safe because this object holds the only copy of the pointer.
        unsafe cgrid_tls_session_free(pointer)
    }

    /// Writes the ClientHello; for the connecting side only.
    package func greet(into output: inout OutputRawSpan) -> Outcome {
        // Safe because the shim does not keep `wire` after the call.
        unsafe lend(&output) { wire in unsafe cgrid_tls_session_greet(pointer, &wire) }
    }

    /// Decrypts `input` from `offset` on, and advances `offset` past the bytes consumed.
    ///
    /// Application data goes to `plaintext`, which must have room for all input and one record. TLS's own replies go to `output`.
    package func open(
        _ input: Span<UInt8>, from offset: inout Int, to plaintext: inout OutputRawSpan,
        answering output: inout OutputRawSpan
    ) -> Outcome {
        precondition(
            plaintext.freeCapacity > input.count - offset + Self.maximumRecordByteCount,
            "\(plaintext.freeCapacity) bytes are too little room")
        var taken = 0
        let outcome = unsafe input.extracting(offset...).withUnsafeBytes { received in
            unsafe plaintext.withUnsafeMutableBytes { (room, count) in
                // Safe because the shim keeps none of the three buffers after the call.
                unsafe lend(&output) { wire in
                    unsafe wire.input = received.baseAddress
                    unsafe wire.input_count = received.count
                    let free = unsafe UnsafeMutableRawBufferPointer(rebasing: room[count...])
                    var added = 0
                    let result = unsafe cgrid_tls_session_open(
                        pointer, &wire, free.baseAddress, free.count, &added)
                    count += added
                    taken = unsafe wire.taken_count
                    return result
                }
            }
        }
        offset += taken
        if !isEstablished, unsafe cgrid_tls_session_is_established(pointer) != 0 { establish() }
        return outcome
    }

    /// Encrypts `plaintext`; `output` needs room for ``sealedByteCount(_:)`` bytes.
    package func seal(_ plaintext: Span<UInt8>, into output: inout OutputRawSpan) -> Outcome {
        precondition(isEstablished, "nothing is said to a peer that has not proved itself")
        guard !plaintext.isEmpty else { return .done }
        return unsafe plaintext.withUnsafeBytes { bytes in
            // Safe because the shim keeps neither buffer after the call.
            unsafe lend(&output) { wire in
                unsafe cgrid_tls_session_seal(pointer, &wire, bytes.baseAddress, bytes.count)
            }
        }
    }

    /// How many bytes the encrypted form takes at most.
    package static func sealedByteCount(_ plaintextByteCount: Int) -> Int {
        cgrid_tls_sealed_size(plaintextByteCount)
    }

    /// Writes the `close_notify` alert.
    package func end(into output: inout OutputRawSpan) {
        // The outcome is ignored, because the connection ends even if the alert is lost.
        _ = unsafe lend(&output) { wire in unsafe cgrid_tls_session_end(pointer, &wire) }
    }

    private func establish() {
        isEstablished = true
        guard context.hasCertificates else { return }
        provenNames = unsafe memberNames { unsafe cgrid_tls_session_names(pointer, $0, $1) }
    }

    /// Makes a call that writes to the free part of `output`.
    private func lend(
        _ output: inout OutputRawSpan, _ call: (inout cgrid_tls_wire) -> Int32
    ) -> Outcome {
        let result = unsafe output.withUnsafeMutableBytes { (room, count) in
            // Safe because the shim writes at most `output_capacity` bytes.
            let free = unsafe UnsafeMutableRawBufferPointer(rebasing: room[count...])
            var wire = unsafe cgrid_tls_wire()
            unsafe wire.output = free.baseAddress
            unsafe wire.output_capacity = free.count
            let result = unsafe call(&wire)
            count += unsafe wire.output_count
            return result
        }
        switch Int(result) {
        case CGRID_TLS_DONE: return .done
        case CGRID_TLS_NEEDS_ROOM: return .needsRoom
        case CGRID_TLS_ENDED: return .ended
        default: return .failed(failure)
        }
    }

    private var failure: TLSFailure {
        var isVerdictOfPeer: Int32 = 0
        var details: UnsafePointer<CChar>?
        // Safe because the shim only sets the two variables, and `details` is a static string.
        let code = unsafe cgrid_tls_session_problem(pointer, &isVerdictOfPeer, &details)
        return unsafe TLSFailure(code: code, isVerdictOfPeer: isVerdictOfPeer != 0, details: details)
    }
}
