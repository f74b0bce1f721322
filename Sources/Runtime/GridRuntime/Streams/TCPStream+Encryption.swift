package import GridIdentity
internal import GridTLS

extension TCPStream {
    /// The nodes that the peer's certificate is for; `nil` when it has none, or has not been looked at.
    package var provenNames: [MemberURI]? { encryption?.session.provenNames }

    /// Passes on what the peer said, after what it takes to hear it.
    func decrypt(_ received: Span<UInt8>, with encryption: StreamEncryption) {
        let wasEstablished = encryption.session.isEstablished
        let (byteCount, outcome) = encryption.open(received)
        if encryption.waitingByteCount > 0 { actAtIterationEnd() }
        if !wasEstablished, encryption.session.isEstablished {
            // What was written before can be sent now.
            actAtIterationEnd()
            if encryption.session.side == .connecting { onConnected?() }
        }
        // Somebody may have closed the stream in the meantime.
        if byteCount > 0, case .open = phase {
            // `open` has just written that many bytes there.
            let plaintext = unsafe UnsafeRawBufferPointer(rebasing: loop.plaintextBuffer[..<byteCount])
            unsafe deliver(plaintext.assumingMemoryBound(to: UInt8.self).span)
        }
        switch outcome {
        case .done, .needsRoom: break
        case .ended: inputEnded(.endOfFile)
        case .failed(let failure): end(.untrusted(failure))
        }
    }

    /// Encrypts and sends as much as the operating system takes, but hardly more than `limit`.
    ///
    /// The rest stays as it was written, so a peer that takes nothing costs no work.
    func sendOutput(through socket: TCPSocket, upTo limit: Int, with encryption: StreamEncryption) {
        let isLast = if case .flushing = phase { true } else { false }
        var turnByteCount = 0
        while !socket.isWaitingForRoom, turnByteCount < limit {
            let (buffer, outcome) = encryption.takeWire(&output, isLast: isLast)
            if case .failed(let failure) = outcome { end(.untrusted(failure)) }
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
