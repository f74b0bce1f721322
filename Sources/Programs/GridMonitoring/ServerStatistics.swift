/// What the port for Redis clients has done since it was opened.
package struct ServerStatistics: Hashable, Sendable {
    /// Clients that are connected.
    package var connectedClientCount = 0
    /// Clients that were ever accepted.
    package var acceptedClientCount: UInt64 = 0
    /// Clients that were turned away, because too many were connected.
    package var rejectedClientCount: UInt64 = 0
    /// Clients that were disconnected because they left too many replies unread.
    package var backlogOverflowCount: UInt64 = 0
    /// Commands received, those with errors included.
    package var commandCount: UInt64 = 0
    package var receivedByteCount: UInt64 = 0
    package var sentByteCount: UInt64 = 0

    package init() {}
}
