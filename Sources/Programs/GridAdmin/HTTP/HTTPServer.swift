private import CMicroHTTPD
private import GridDeterminism
package import GridIdentity
package import GridRuntime
private import Synchronization

/// Serves HTTP/1.1 at a port of its own, on a thread of its own.
///
///     let server = try HTTPServer(at: address)        // the port is taken, or an error says why not
///     try await server.run { request in … }           // serves until the task is cancelled
///
/// This is the one file that touches libmicrohttpd.
///
/// Memory safety: the library passes back the pointers that it was given. `Service` is retained until the library has stopped,
/// and a `Reception` from its request line until the library reports the request complete, which it does not do while the
/// connection is suspended. Strings from the library are null-terminated and are copied at once.
@safe package final class HTTPServer: Sendable {
    /// How often slow connections are looked for.
    private static let inspectionInterval = Duration.seconds(1)
    private static let fillerInterval = Duration.seconds(2)

    /// Where the server listens, with the port that the system picked if it was asked to.
    package let boundAddress: NodeAddress

    private let listener: TCPListener
    private let limits: HTTPLimits
    private let deadlines: ConnectionDeadlines

    /// Binds the port without serving requests yet.
    ///
    /// - Throws: ``SocketError`` that names the address.
    package init(at address: NodeAddress, _ limits: HTTPLimits = HTTPLimits()) throws(SocketError) {
        listener = try TCPListener(binding: address)
        boundAddress = listener.boundAddress
        self.limits = limits
        deadlines = ConnectionDeadlines(limits)
    }

    /// How many connections were closed because they were too slow.
    package var cutConnectionCount: UInt64 { deadlines.cutCount }

    /// Serves requests until the task is cancelled; then the port is free.
    ///
    /// - Parameters:
    ///   - budget: what large bodies count against.
    ///   - refusal: the response that rejects a request before its body is read, or `nil` to accept the request.
    ///   - onRefusal: called for each rejected request, including one that is too long.
    ///   - response: the response to an accepted request.
    /// - Throws: ``SocketError`` when the system refuses a thread or a descriptor.
    package func run(
        within budget: BufferBudget = BufferBudget(memoryLimitInBytes: 0),
        refusal: @escaping @Sendable (HTTPRequest) -> HTTPResponse? = { _ in nil },
        onRefusal: @escaping @Sendable (HTTPRequest, HTTPResponse) -> Void = { _, _ in },
        response: @escaping @Sendable (HTTPRequest) async -> HTTPResponse
    ) async throws(SocketError) {
        // The stream is bounded in practice, because each connection has at most one request waiting in it.
        let (receptions, incoming) = AsyncStream.makeStream(of: Reception.self)
        // Periodic timers run on an event loop, because a task must not sleep repeatedly; see `EventLoop.sleep(for:)`.
        let inspector = EventLoop(name: "grid-http-time")
        let uploads = UploadTurns(on: inspector, within: budget)
        let service = Service(
            limits: limits, deadlines: deadlines, uploads: uploads, refusal: refusal, onRefusal: onRefusal,
            incoming: incoming)
        try inspector.start()
        defer { inspector.stop() }
        let daemon = unsafe try start(service)
        inspector.submit { [deadlines] in deadlines.enforce(on: inspector, every: Self.inspectionInterval) }
        await withDiscardingTaskGroup { group in
            for await reception in receptions {
                group.addTask { [limits, deadlines] in
                    let answer = await response(reception.request)
                    guard let stream = answer.stream else { return reception.answer(answer) }
                    let buffer = StreamBuffer()
                    reception.answer(answer, from: buffer) {
                        deadlines.grant(
                            limits.transferTimeout, to: $0, isIdle: false, at: SystemClock().monotonic)
                    }
                    await Self.feed(buffer, from: stream, timedBy: inspector)
                }
            }
        }
        uploads.close()
        unsafe MHD_stop_daemon(daemon)
        unsafe Unmanaged.passUnretained(service).release()
    }

    /// Returns when the stream has ended, the client is gone, or the task is cancelled.
    private static func feed(_ buffer: StreamBuffer, from stream: HTTPStream, timedBy loop: EventLoop) async {
        await withTaskGroup { group in
            group.addTask { await stream.produce(buffer) }
            group.addTask {
                while await loop.sleep(for: fillerInterval), buffer.keepAlive(with: stream.filler) {}
            }
            await group.next()
            group.cancelAll()
        }
        buffer.end()
    }

    private func start(_ service: Service) throws(SocketError) -> OpaquePointer {
        guard let descriptor = listener.takeDescriptor() else { throw .closed }
        let context = unsafe Unmanaged.passRetained(service)
        let daemon = unsafe cgrid_http_start(
            descriptor, UInt32(limits.maximumConnectionCount), limits.headerByteCount,
            { context, target, connection in unsafe Service.from(context).begin(target, connection) },
            { context, connection, _, method, _, bytes, byteCount, reception in
                unsafe Service.from(context).receive(
                    method, bytes, byteCount, connection, Reception.from(reception))
            },
            { context, connection, reception, _ in
                unsafe Service.from(context).complete(connection, reception)
            },
            { context, connection, _, notification in
                unsafe Service.from(context).notice(notification, of: connection)
            }, context.toOpaque())
        guard let daemon = unsafe daemon else {
            unsafe context.release()
            throw .descriptorLimitReached
        }
        return unsafe daemon
    }
}

/// The state that the libmicrohttpd callbacks use, on the server's thread.
private final class Service: Sendable {
    /// An upload makes progress with each such amount, so that sending single bytes does not keep a connection open.
    private static var progressByteCount: Int { BufferBudget.smallByteCount }

    private let limits: HTTPLimits
    private let deadlines: ConnectionDeadlines
    private let uploads: UploadTurns
    private let refusal: @Sendable (HTTPRequest) -> HTTPResponse?
    private let onRefusal: @Sendable (HTTPRequest, HTTPResponse) -> Void
    private let incoming: AsyncStream<Reception>.Continuation
    private let heldByteCount = Atomic<Int>(0)

    init(
        limits: HTTPLimits, deadlines: ConnectionDeadlines, uploads: UploadTurns,
        refusal: @escaping @Sendable (HTTPRequest) -> HTTPResponse?,
        onRefusal: @escaping @Sendable (HTTPRequest, HTTPResponse) -> Void,
        incoming: AsyncStream<Reception>.Continuation
    ) {
        self.limits = limits
        self.deadlines = deadlines
        self.uploads = uploads
        self.refusal = refusal
        self.onRefusal = onRefusal
        self.incoming = incoming
    }

    static func from(_ context: UnsafeMutableRawPointer?) -> Service {
        guard let context = unsafe context else { preconditionFailure("a callback without its context") }
        return unsafe Unmanaged<Service>.fromOpaque(context).takeUnretainedValue()
    }

    /// Called when a connection has been opened or is about to be closed.
    func notice(_ notification: MHD_ConnectionNotificationCode, of connection: OpaquePointer?) {
        let descriptor = unsafe cgrid_http_descriptor(connection)
        if notification == .CONNECTION_NOTIFY_STARTED {
            let host = SocketAddress(remoteEndOf: descriptor)?.nodeAddress?.host ?? ""
            deadlines.admit(descriptor, from: host, at: SystemClock().monotonic)
        } else {
            deadlines.remove(descriptor)
        }
    }

    /// Called when the request line has arrived; returns the retained `Reception` for the request.
    func begin(_ target: UnsafePointer<CChar>?, _ connection: OpaquePointer?) -> UnsafeMutableRawPointer? {
        guard let target = unsafe target, let connection = unsafe connection else { return nil }
        let reception = unsafe Reception(target: String(cString: target), on: connection)
        return unsafe Unmanaged.passRetained(reception).toOpaque()
    }

    /// Called once for the header, then for each part of the body, and once more at the end of the request.
    func receive(
        _ method: UnsafePointer<CChar>?, _ bytes: UnsafePointer<CChar>?,
        _ byteCount: UnsafeMutablePointer<Int>?, _ connection: OpaquePointer?, _ reception: Reception
    ) -> MHD_Result {
        guard let method = unsafe method, let byteCount = unsafe byteCount, !reception.isAnswered else {
            return .NO
        }
        let descriptor = unsafe cgrid_http_descriptor(connection)
        if unsafe byteCount.pointee > 0 {
            let part = unsafe UnsafeRawBufferPointer(start: bytes, count: byteCount.pointee)
            let isSuspended = queuesUpload(of: reception, beforePartOf: part.count)
            let newByteCount = reception.request.body.count % Self.progressByteCount + part.count
            if newByteCount >= Self.progressByteCount, reception.mayUpload {
                deadlines.noteUpload(on: descriptor, isSuspended: isSuspended, at: SystemClock().monotonic)
            }
            // The library keeps a part that is not taken, and offers it again when the upload is resumed.
            if isSuspended { return .YES }
            unsafe byteCount.pointee = 0
            unsafe hold(part, for: reception)
            return .YES
        }
        let isComplete = reception.hasHeader
        if !isComplete { unsafe reception.readHeader(method: String(cString: method)) }
        if isComplete || reception.mayUpload {
            grant(limits.transferTimeout, to: descriptor, isIdle: false)
            if !isComplete { deadlines.noteUpload(on: descriptor, at: SystemClock().monotonic) }
        }
        // At the connection limit, close this connection after the response, so that a waiting client can be accepted.
        reception.endsConnection = deadlines.isFull
        if !isComplete {
            // An answer at this point ends the connection, so that the body need not be read.
            let request = reception.request
            reception.refusal = refusal(request) ?? limits.refusal(of: request)
            if reception.refusal == nil { return .YES }
        }
        if let refusal = reception.refusal {
            onRefusal(reception.request, refusal)
            return reception.queue(refusal)
        }
        if let upload = reception.upload {
            uploads.noteProgress(of: upload, byteCount: reception.request.body.count, isComplete: true)
        }
        reception.suspend()
        if case .terminated = incoming.yield(reception) {
            reception.answer(.text(.serviceUnavailable, "the node is shutting down"))
        }
        return .YES
    }

    /// Stores a part of a body; if that exceeds a limit, drops the whole body and records the refusal.
    private func hold(_ part: UnsafeRawBufferPointer, for reception: Reception) {
        guard reception.refusal == nil else { return }
        let held = heldByteCount.wrappingAdd(part.count, ordering: .relaxed).newValue
        unsafe reception.append(part)
        if reception.request.body.count > limits.maximumBodyByteCount {
            refuse(reception, .tooLarge(maximumByteCount: limits.maximumBodyByteCount))
        } else if held > limits.maximumHeldByteCount {
            refuse(reception, .text(.serviceUnavailable, "too many uploads in progress; try again"))
        } else if let upload = reception.upload {
            uploads.noteProgress(of: upload, byteCount: reception.request.body.count, isComplete: false)
        }
    }

    /// Suspends an upload until it is its turn to be read, if the next part makes its body large; returns whether it has.
    private func queuesUpload(of reception: Reception, beforePartOf partByteCount: Int) -> Bool {
        let byteCount = reception.request.body.count + partByteCount
        guard reception.upload == nil, reception.refusal == nil, byteCount >= BufferBudget.smallByteCount,
            byteCount != reception.request.announcedByteCount
        else { return false }
        let upload = UploadTurns.Upload(announcedByteCount: reception.request.announcedByteCount)
        reception.upload = upload
        uploads.awaitTurn(for: upload, byteCount: byteCount, suspend: reception.suspend) {
            reception.resume()
        }
        return true
    }

    private func refuse(_ reception: Reception, _ response: HTTPResponse) {
        heldByteCount.wrappingSubtract(reception.dropBody(), ordering: .relaxed)
        reception.refusal = response
    }

    /// Called when the response has been sent or the connection is lost.
    func complete(
        _ connection: OpaquePointer?, _ reception: UnsafeMutablePointer<UnsafeMutableRawPointer?>?
    ) {
        guard let pointer = unsafe reception?.pointee else { return }
        unsafe reception?.pointee = nil
        let reception = unsafe Unmanaged<Reception>.fromOpaque(pointer).takeRetainedValue()
        heldByteCount.wrappingSubtract(reception.dropBody(), ordering: .relaxed)
        if let upload = reception.upload { uploads.end(upload) }
        grant(limits.idleTimeout, to: unsafe cgrid_http_descriptor(connection), isIdle: true)
    }

    private func grant(_ time: Duration, to descriptor: Int32, isIdle: Bool) {
        deadlines.grant(time, to: descriptor, isIdle: isIdle, at: SystemClock().monotonic)
    }
}

/// A request on its way in, and the place for its response.
///
/// Confined to the server's thread until the connection is suspended, and then to the code that answers or resumes it, until it
/// is resumed.
@safe private final class Reception: @unchecked Sendable {
    // `@unchecked Sendable`: one thread at a time uses it; the `AsyncStream` and libmicrohttpd's lock order the accesses.

    private(set) var request: HTTPRequest
    private(set) var hasHeader = false
    /// Whether there was a response, sent or not.
    private(set) var isAnswered = false
    /// The error response, if the request is rejected.
    var refusal: HTTPResponse?
    /// Whether the connection is closed after the response.
    var endsConnection = false
    /// The upload's place in the queue for reading; set only for a large body.
    var upload: UploadTurns.Upload?
    private var stream: (buffer: StreamBuffer, onProgress: @Sendable (Int32) -> Void)?
    private let target: String
    private let connection: OpaquePointer

    init(target: String, on connection: OpaquePointer) {
        self.target = target
        unsafe self.connection = connection
        request = HTTPRequest("", target)
    }

    static func from(_ place: UnsafeMutablePointer<UnsafeMutableRawPointer?>?) -> Reception {
        guard let pointer = unsafe place?.pointee else {
            preconditionFailure("a request without a beginning")
        }
        return unsafe Unmanaged<Reception>.fromOpaque(pointer).takeUnretainedValue()
    }

    /// A body for a path that needs no token does not get the time of an upload, or anybody could hold all connections.
    var mayUpload: Bool { !AccessPolicy.openPaths.contains(request.path) }

    func readHeader(method: String) {
        var fields: [HTTPRequest.Field: String] = [:]
        for field in HTTPRequest.Field.allCases {
            let value = unsafe MHD_lookup_connection_value(connection, .HEADER_KIND, field.rawValue)
            fields[field] = unsafe value.map { unsafe String(cString: $0) }
        }
        request = HTTPRequest(method, target, fields)
        hasHeader = true
    }

    func append(_ part: UnsafeRawBufferPointer) {
        // Reserve only once the upload has its turn, because the allocator may return memory that is already resident.
        if let upload { request.body.reserveCapacity(upload.announcedByteCount) }
        unsafe request.body.append(contentsOf: part)
    }

    /// Frees the body and returns its length.
    func dropBody() -> Int {
        defer { request.body = [] }
        return request.body.count
    }

    /// Has the library leave the connection alone until ``resume()`` or ``answer(_:)``.
    func suspend() { unsafe MHD_suspend_connection(connection) }

    func resume() { unsafe MHD_resume_connection(connection) }

    /// Responds to the request of a suspended connection; from any thread, once.
    func answer(_ response: HTTPResponse) {
        _ = queue(response)
        resume()
    }

    /// Responds with a body streamed from `buffer`; `onProgress` gets the descriptor whenever the client has room for more.
    func answer(
        _ response: HTTPResponse, from buffer: StreamBuffer, onProgress: @escaping @Sendable (Int32) -> Void
    ) {
        stream = (buffer, onProgress)
        let context = unsafe Unmanaged.passRetained(self)
        let message = unsafe cgrid_http_stream(
            { context, _, room, byteCount in
                unsafe Reception.from(context: context).takeUnretainedValue()
                    .read(into: UnsafeMutableRawBufferPointer(start: room, count: byteCount))
            },
            { context in unsafe Reception.from(context: context).takeRetainedValue().stream?.buffer.end() },
            context.toOpaque())
        if unsafe message == nil {
            unsafe context.release()
            buffer.end()
        }
        _ = unsafe queue(response, as: message)
        resume()
    }

    private static func from(context: UnsafeMutableRawPointer?) -> Unmanaged<Reception> {
        guard let context = unsafe context else { preconditionFailure("a stream without its context") }
        return unsafe Unmanaged.fromOpaque(context)
    }

    /// On the thread of the server; returns how many bytes were written, or -1 at the end.
    private func read(into room: UnsafeMutableRawBufferPointer) -> Int {
        stream?.onProgress(unsafe cgrid_http_descriptor(connection))
        let bytes = stream?.buffer.read(upTo: room.count) {
            suspend()
            // Safe to resume later, because libmicrohttpd does not close a suspended connection.
            return { [self] in resume() }
        }
        guard let bytes else { return -1 }
        unsafe room.copyBytes(from: bytes)
        return bytes.count
    }

    /// Queues the response for sending; returns `.NO`, which closes the connection, if memory runs out.
    func queue(_ response: HTTPResponse) -> MHD_Result {
        let message = unsafe response.body.withUnsafeBytes { bytes in
            unsafe cgrid_http_response(bytes.baseAddress, bytes.count)
        }
        return unsafe queue(response, as: message)
    }

    private func queue(_ response: HTTPResponse, as message: OpaquePointer?) -> MHD_Result {
        isAnswered = true
        guard let message = unsafe message else { return .NO }
        defer { unsafe MHD_destroy_response(message) }
        for field in response.fields { unsafe MHD_add_response_header(message, field.name, field.value) }
        // Safe because libmicrohttpd copies the strings.
        if endsConnection { unsafe MHD_add_response_header(message, "Connection", "close") }
        return unsafe MHD_queue_response(connection, UInt32(response.status.rawValue), message)
    }
}
