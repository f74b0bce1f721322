private import CGridSystem

/// What the kernel knows about the peer before its input is read; each property takes a system call.
extension TCPStream {
    /// Whether the peer will send nothing more, even if some of its input is unread.
    package var hasPeerClosed: Bool {
        hasInputEnded || phase.socket.map { cgrid_socket_has_peer_closed($0.descriptor) != 0 } ?? true
    }

    /// Whether received bytes wait in the kernel.
    package var hasWaitingInput: Bool {
        phase.socket.map { cgrid_socket_waiting_byte_count($0.descriptor) > 0 } ?? false
    }

    /// How long ago the last byte arrived; `nil` if the kernel does not record that, as for a Unix socket.
    package var silence: Duration? {
        let milliseconds = phase.socket.map { cgrid_socket_silent_milliseconds($0.descriptor) } ?? -1
        return milliseconds < 0 ? nil : .milliseconds(milliseconds)
    }
}
