/// What to do about a datagram that belongs to no connection.
package enum QUICAnswer {
    case nothing
    /// Send these bytes back to the sender.
    case reply([UInt8])
    /// A peer is connecting; the caller must still pass the datagram to this new session.
    case session(QUICSession)
}
