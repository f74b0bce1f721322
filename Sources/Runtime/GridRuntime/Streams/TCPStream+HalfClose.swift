extension TCPStream {
    /// Shuts down the sending side of the connection; input is still received.
    ///
    /// Closing a stream with unread input resets the connection, and the peer may lose the last bytes sent to it. So after a final reply,
    /// shut down the sending side first, and keep reading until the peer has closed too.
    ///
    /// - Precondition: no output is queued.
    /// - Returns: whether the stream is open and the system did so.
    package func shutDownSending() -> Bool {
        loop.assertCurrent()
        guard case .open(let socket) = phase else { return false }
        precondition(queuedByteCount == 0, "\(queuedByteCount) bytes of output would be lost")
        return socket.shutDownSending()
    }
}
