/// Limits on the resources that clients of the HTTP port may use.
package struct HTTPLimits: Hashable, Sendable {
    /// At this many connections, idle ones are closed and the others close after a response, to make room for waiting clients.
    ///
    /// Their descriptors are among those that the process keeps free beside its Redis clients.
    package var maximumConnectionCount = 64
    /// While so many connections of one address have sent no request for a second, its new ones are closed at once.
    package var maximumUnusedCountPerAddress = 32
    /// The memory of each connection for the request line and the header.
    package var headerByteCount = 64 << 10
    /// The limit on the kernel's buffers for each connection and direction; `nil` lets the kernel size them.
    package var socketBufferByteCount: Int?
    /// The longest body of a request.
    package var maximumBodyByteCount = 16 << 20
    /// The limit on the total size of the request bodies that are held at the same time.
    package var maximumHeldByteCount: Int { max(64 << 20, 2 * maximumBodyByteCount) }

    /// How long the header of the first request may take, even if bytes keep arriving.
    package var headerTimeout = Duration.seconds(10)
    /// How long a request body may take to arrive, and a response to be sent.
    package var transferTimeout = Duration.seconds(60)
    /// How long the server may take to produce a response; that to a snapshot's save waits for the save.
    package var responseTimeout = Duration.seconds(86_400)
    /// How long a connection waits for another request, until its header is complete.
    package var idleTimeout = Duration.seconds(60)

    package init() {}

    /// The error response for a request whose `Content-Length` exceeds the limit; `nil` for any other request.
    func refusal(of request: HTTPRequest) -> HTTPResponse? {
        request.announcedByteCount > maximumBodyByteCount
            ? .tooLarge(maximumByteCount: maximumBodyByteCount) : nil
    }
}
