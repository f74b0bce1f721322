import GridDeterminism
import GridIdentity
import GridRuntime
import GridTLS
import GridTransport

#if QUIC && os(Linux)
    import GridQUIC
#endif

/// Says `words` to a node that knows a secret, which whoever made them up does not.
func greet(_ credentials: TLSCredentials, with words: Span<UInt8>) {
    let session = credentials.makeSession(.accepting)
    var offset = 0
    var outcome = TLSSession.Outcome.needsRoom
    while outcome == .needsRoom {
        let room = words.count + 2 * TLSSession.maximumRecordByteCount
        _ = unsafe [UInt8](unsafeUninitializedCapacity: 2 * room) { memory, count in
            // Both halves are lent for the call, and nobody reads them afterwards.
            let (first, second) = unsafe (
                UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(memory)[..<room]),
                UnsafeMutableRawBufferPointer(rebasing: UnsafeMutableRawBufferPointer(memory)[room...])
            )
            var plaintext = unsafe OutputRawSpan(buffer: first, initializedCount: 0)
            var answer = unsafe OutputRawSpan(buffer: second, initializedCount: 0)
            outcome = session.open(words, from: &offset, to: &plaintext, answering: &answer)
            precondition(plaintext.byteCount == 0, "something was heard of a stranger")
            _ = unsafe (plaintext.finalize(for: first), answer.finalize(for: second))
            count = 0
        }
    }
    precondition(!session.isEstablished, "a stranger was let in")
}

#if QUIC && os(Linux)
    func quicCarrier(credentials: TLSCredentials) throws(CredentialProblem) -> QUICCarrier {
        try QUICCarrier(credentials: credentials)
    }

    /// Sends the first datagram of a stranger, and the same one again if it opens a connection.
    func greet(_ carrier: QUICCarrier, with datagram: Span<UInt8>) {
        guard let address = NodeAddress("10.0.0.1:7946"), let remote = SocketAddress(literal: address) else {
            preconditionFailure("the address is valid")
        }
        let now = Founder.now.instant
        for mustProveAddress in [false, true] {
            let answer = carrier.consider(
                datagram, from: remote, mustProveAddress: mustProveAddress, at: now)
            guard case .session(let session) = answer else { continue }
            for _ in 0..<2 { session.receive(datagram, at: now) }
            precondition(session.state != .established, "a stranger was let in")
        }
    }
#endif
