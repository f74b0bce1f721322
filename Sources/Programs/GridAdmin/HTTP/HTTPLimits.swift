/// What clients of the HTTP port may cost, whoever they are.
package struct HTTPLimits: Hashable, Sendable {
    /// At this many, idle ones are closed and responses end their connections, to make room for those that wait.
    ///
    /// Their descriptors are among those that the process keeps free beside its Redis clients.
    package var maximumConnectionCount = 64
    /// Further connections of one address are closed at once.
    package var maximumConnectionCountPerAddress = 32
    /// For the first line of a request and its header, of each connection.
    package var headerByteCount = 64 << 10
    /// The longest body of a request.
    package var maximumBodyByteCount = 16 << 20
    /// How much the bodies may take that are held at the same time.
    package var maximumHeldByteCount: Int { max(64 << 20, 2 * maximumBodyByteCount) }

    /// How long the header of the first request may take, however busily it dribbles in.
    package var headerTimeout = Duration.seconds(10)
    /// How long a body may take to arrive, and a response to be made and taken.
    package var transferTimeout = Duration.seconds(60)
    /// How long a connection waits for another request, until its header is complete.
    package var idleTimeout = Duration.seconds(60)

    package init() {}

    /// What a request is answered whose header announces too long a body.
    func refusal(of request: HTTPRequest) -> HTTPResponse? {
        request.announcedByteCount > maximumBodyByteCount
            ? .tooLarge(maximumByteCount: maximumBodyByteCount) : nil
    }
}
