/// Limits on the resources that HTTP/3 clients may use.
package struct HTTP3Limits: Hashable, Sendable {
    /// At this many connections, the datagrams of new clients are ignored.
    package var maximumConnectionCount = 32
    /// The connection limit for one client address.
    package var maximumConnectionCountPerAddress = 16
    /// How many requests may be under way; further ones are refused.
    ///
    /// A client that cancels its requests can send others at once, so there can be more requests in progress than streams.
    package var maximumCallCount = 512
    /// The longest body of a request.
    package var maximumBodyByteCount = 16 << 20
    /// The limit on the memory of all buffered requests and responses.
    ///
    /// A response that does not fit is replaced by a 503. If requests exceed the limit, the connection that holds the most is closed.
    package var maximumHeldByteCount: Int { max(64 << 20, 4 * maximumBodyByteCount) }

    /// How long a client may take to connect and to send the header of a request that is not refused.
    package var headerTimeout = Duration.seconds(10)
    /// How long a request may take to arrive after its header, and an answer to be delivered.
    package var transferTimeout = Duration.seconds(60)
    /// How long the server may take to produce an answer.
    package var responseTimeout = Duration.seconds(86_400)
    /// How long a client keeps its connection after the last request that was not refused.
    package var idleTimeout = Duration.seconds(60)

    package init() {}
}
