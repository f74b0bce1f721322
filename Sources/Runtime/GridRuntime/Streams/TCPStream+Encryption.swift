package import GridIdentity
internal import GridTLS

extension TCPStream {
    /// The nodes that the peer's certificate names; `nil` if it has no certificate, or the handshake is not complete.
    package var provenNames: [MemberURI]? { encryption?.session.provenNames }

    /// Decrypts received bytes, advances the handshake if necessary, and delivers the plaintext.
    func decrypt(_ received: Span<UInt8>, with encryption: StreamEncryption) {
        let wasEstablished = encryption.session.isEstablished
        let (byteCount, outcome) = encryption.open(received)
        if encryption.waitingByteCount > 0 { actAtIterationEnd() }
        if !wasEstablished, encryption.session.isEstablished {
            // What was written before can be sent now.
            actAtIterationEnd()
            if encryption.session.side == .connecting { onConnected?() }
        }
        // `onConnected` may have closed the stream.
        if byteCount > 0, case .open = phase {
            // Safe because `open` has just written `byteCount` bytes there.
            let plaintext = unsafe UnsafeRawBufferPointer(rebasing: loop.plaintextBuffer[..<byteCount])
            unsafe deliver(plaintext.assumingMemoryBound(to: UInt8.self).span)
        }
        switch outcome {
        case .done, .needsRoom: break
        case .ended: inputEnded(.endOfFile)
        case .failed(let failure): inputEnded(by: .untrusted(failure))
        }
    }

    /// Encrypts and sends as much as the operating system takes, and stops once `limit` is reached.
    ///
    /// The rest stays unencrypted in the queue, so a peer that does not read costs no work.
    func sendOutput(through socket: TCPSocket, upTo limit: Int, with encryption: StreamEncryption) {
        let isLast = if case .flushing = phase { true } else { false }
        var turnByteCount = 0
        while !socket.isWaitingForRoom, turnByteCount < limit {
            let (buffer, outcome) = encryption.takeWire(&output, isLast: isLast)
            if case .failed(let failure) = outcome { outputFailed(by: .untrusted(failure)) }
            guard let buffer else { return }
            let (sentByteCount, code) = buffer.withUnsent { TCPSocket.send($0, through: socket.descriptor) }
            turnByteCount += sentByteCount
            buffer.markSent(byteCount: sentByteCount)
            if buffer.unsentByteCount == 0 || code != nil {
                loop.outputBuffers.giveBack(buffer)
                if let code { return fail(code) }
            } else {
                encryption.remainder = buffer
                socket.waitForRoom()
            }
        }
    }
}
