private import CMicroHTTPD
private import GridCollections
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
        listener = try TCPListener(binding: address, bufferByteCount: limits.socketBufferByteCount)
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
    ///   - onEviction: called with the host of a client that is disconnected for holding the most buffers, and with their limit.
    ///   - response: the response to an accepted request.
    /// - Throws: ``SocketError`` when the system refuses a thread or a descriptor.
    package func run(
        within budget: BufferBudget = BufferBudget(memoryLimitInBytes: 0),
        refusal: @escaping @Sendable (HTTPRequest) -> HTTPResponse? = { _ in nil },
        onRefusal: @escaping @Sendable (HTTPRequest, HTTPResponse) -> Void = { _, _ in },
        onEviction: @escaping @Sendable (_ host: String, _ limitInBytes: Int) -> Void = { _, _ in },
        response: @escaping @Sendable (HTTPRequest) async -> HTTPResponse
    ) async throws(SocketError) {
        // The stream is bounded in practice, because each connection has at most one request waiting in it.
        let (receptions, incoming) = AsyncStream.makeStream(of: Reception.self)
        // The relays run on an event loop. So do periodic timers, because a task must not sleep repeatedly; see `EventLoop.sleep(for:)`.
        let inspector = EventLoop(name: "grid-http")
        let library = HTTPLibrary(on: inspector)
        let entrance = HTTPEntrance(
            listener, to: library, on: inspector, maximumCount: limits.maximumConnectionCount)
        let uploads = UploadTurns(on: inspector, within: budget)
        library.service = Service(
            limits: limits, deadlines: deadlines, uploads: uploads, refusal: refusal, onRefusal: onRefusal,
            incoming: incoming, wake: { library.wake() }
        ) { [deadlines] descriptor in
            ClientBuffers.Account(in: budget.clients) { limitInBytes in
                if let host = deadlines.cut(descriptor) { onEviction(host, limitInBytes) }
                library.wake()
            }
        }
        try inspector.start()
        defer { inspector.stop() }
        let failure = await inspector.perform { () throws(SocketError) in try entrance.open() }
        if failure != nil { incoming.finish() }
        inspector.submit { [deadlines] in deadlines.enforce(on: inspector, every: Self.inspectionInterval) }
        await withDiscardingTaskGroup { group in
            for await reception in receptions {
                group.addTask { [limits, deadlines] in
                    let answer = await response(reception.request)
                    let descriptor = reception.descriptor
                    let grantTransfer: @Sendable (Int32) -> Void = {
                        deadlines.grant(
                            limits.transferTimeout, to: $0, isIdle: false, at: SystemClock().monotonic)
                    }
                    grantTransfer(descriptor)
                    guard let stream = answer.stream else { return reception.answer(answer) }
                    let buffer = StreamBuffer()
                    reception.answer(answer, from: buffer, onProgress: grantTransfer)
                    await Self.feed(buffer, from: stream, timedBy: inspector) {
                        if entrance.hasClientClosed(at: descriptor) { buffer.end() }
                    }
                }
            }
        }
        uploads.close()
        _ = await inspector.perform { entrance.close() }
        if let failure { throw failure }
    }

    /// Returns when the stream has ended, the client is gone, or the task is cancelled.
    ///
    /// `checkClient` runs on the loop from time to time, and ends the buffer if the client has closed the connection.
    private static func feed(
        _ buffer: StreamBuffer, from stream: HTTPStream, timedBy loop: EventLoop,
        checkClient: @escaping @Sendable () -> Void
    ) async {
        await withTaskGroup { group in
            group.addTask { await stream.produce(buffer) }
            group.addTask {
                while await loop.sleep(for: fillerInterval), buffer.keepAlive(with: stream.filler) {
                    loop.submit(checkClient)
                }
            }
            await group.next()
            group.cancelAll()
        }
        buffer.end()
    }
}

extension EventLoop {
    /// Runs `job` on the loop, and returns its error.
    fileprivate func perform(_ job: @escaping @Sendable () throws(SocketError) -> Void) async -> SocketError?
    {
        await withCheckedContinuation { continuation in
            let isTaken = submit {
                do throws(SocketError) {
                    try job()
                    continuation.resume(returning: nil)
                } catch {
                    continuation.resume(returning: error)
                }
            }
            if !isTaken { continuation.resume(returning: .loopStopped) }
        }
    }
}

/// Runs libmicrohttpd on an event loop, so that between two runs it is known what the library has done with its input.
///
/// It watches no descriptor: the relays own the other end of each, and wake it. Confined to the loop's thread, except for ``wake()``.
@safe final class HTTPLibrary: @unchecked Sendable {
    // `@unchecked Sendable`: `isDue` is atomic, and every other use happens on the loop's thread.

    /// Far above the limit that the entrance enforces, to leave room for connections that the library has yet to clean up.
    private static let connectionCount: UInt32 = 1_024

    private let loop: EventLoop
    /// Set before the start, and released at the stop.
    fileprivate var service: Service?
    private var daemon: OpaquePointer?
    private var onRun: () -> Void = {}
    private let isDue = Atomic(false)

    fileprivate init(on loop: EventLoop) { self.loop = loop }

    /// `onRun` is called after each run.
    func start(onRun: @escaping () -> Void) throws(SocketError) {
        guard let service else { throw .closed }
        self.onRun = onRun
        unsafe daemon = cgrid_http_start(
            Self.connectionCount, service.limits.headerByteCount,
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
            }, Unmanaged.passUnretained(service).toOpaque())
        if unsafe daemon == nil { throw .descriptorLimitReached }
    }

    /// Takes over a connected socket.
    func add(_ descriptor: Int32, from host: String) {
        guard let daemon = unsafe daemon else { preconditionFailure("the library is not running") }
        service?.deadlines.admit(descriptor, from: host, at: SystemClock().monotonic)
        if unsafe cgrid_http_add(daemon, descriptor) == 0 { service?.deadlines.remove(descriptor) }
        wake()
    }

    /// Whether a connection has no complete request, neither in progress nor unread.
    func isIdle(_ descriptor: Int32) -> Bool {
        service?.isBusy(descriptor) != true && cgrid_http_has_input(descriptor) == 0
    }

    /// Schedules a run; from any thread.
    func wake() {
        guard !isDue.exchange(true, ordering: .acquiringAndReleasing) else { return }
        if loop.isCurrent { loop.runAtIterationEnd(run) } else { loop.submit { self.run() } }
    }

    /// Sends the responses that are ready, and closes all connections.
    func stop() {
        run()
        if let daemon = unsafe daemon.take() { unsafe MHD_stop_daemon(daemon) }
        service = nil
    }

    private func run() {
        _ = isDue.exchange(false, ordering: .acquiringAndReleasing)
        guard let daemon = unsafe daemon else { return }
        if unsafe cgrid_http_run(daemon) != 0 { wake() }
        onRun()
    }
}

/// The state that the libmicrohttpd callbacks use, on the server's thread.
private final class Service: Sendable {
    /// An upload makes progress with each such amount, so that sending single bytes does not keep a connection open.
    private static var progressByteCount: Int { BufferBudget.smallByteCount }

    let limits: HTTPLimits
    let deadlines: ConnectionDeadlines
    private let uploads: UploadTurns
    private let refusal: @Sendable (HTTPRequest) -> HTTPResponse?
    private let onRefusal: @Sendable (HTTPRequest, HTTPResponse) -> Void
    private let incoming: AsyncStream<Reception>.Continuation
    private let makeAccount: @Sendable (_ descriptor: Int32) -> ClientBuffers.Account
    private let wake: @Sendable () -> Void
    private let heldByteCount = Atomic<Int>(0)
    /// The connections whose request is complete, or whose upload is suspended.
    private let busy = Locked<Set<Int32>>([])

    init(
        limits: HTTPLimits, deadlines: ConnectionDeadlines, uploads: UploadTurns,
        refusal: @escaping @Sendable (HTTPRequest) -> HTTPResponse?,
        onRefusal: @escaping @Sendable (HTTPRequest, HTTPResponse) -> Void,
        incoming: AsyncStream<Reception>.Continuation, wake: @escaping @Sendable () -> Void,
        makeAccount: @escaping @Sendable (Int32) -> ClientBuffers.Account
    ) {
        (self.wake, self.makeAccount) = (wake, makeAccount)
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

    func isBusy(_ descriptor: Int32) -> Bool { busy.withLock { $0.contains(descriptor) } }

    private func setBusy(_ isBusy: Bool, _ descriptor: Int32) {
        busy.withLock { if isBusy { $0.insert(descriptor) } else { $0.remove(descriptor) } }
    }

    /// Called when a connection has been opened or is about to be closed.
    func notice(_ notification: MHD_ConnectionNotificationCode, of connection: OpaquePointer?) {
        guard notification != .CONNECTION_NOTIFY_STARTED else { return }
        deadlines.remove(unsafe cgrid_http_descriptor(connection))
    }

    /// Called when the request line has arrived; returns the retained `Reception` for the request.
    func begin(_ target: UnsafePointer<CChar>?, _ connection: OpaquePointer?) -> UnsafeMutableRawPointer? {
        guard let target = unsafe target, let connection = unsafe connection else { return nil }
        let account = makeAccount(unsafe cgrid_http_descriptor(connection))
        let reception = unsafe Reception(target: String(cString: target), on: connection, account, wake: wake)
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
            let isSuspended =
                queuesUpload(of: reception, beforePartOf: part.count) || lacksRoom(for: reception)
            let newByteCount = reception.request.body.count % Self.progressByteCount + part.count
            if newByteCount >= Self.progressByteCount, reception.mayUpload {
                deadlines.noteUpload(on: descriptor, isSuspended: isSuspended, at: SystemClock().monotonic)
            }
            // The library keeps a part that is not taken, and offers it again when the upload is resumed.
            setBusy(isSuspended, descriptor)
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
        setBusy(true, descriptor)
        if let refusal = reception.refusal {
            onRefusal(reception.request, refusal)
            return reception.queue(refusal)
        }
        if let upload = reception.upload {
            uploads.noteProgress(of: upload, byteCount: reception.request.body.count, isComplete: true)
            reception.recordBody(isServed: true)
        }
        deadlines.awaitResponse(on: descriptor, at: SystemClock().monotonic)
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

    /// Suspends a large upload while the requests of other clients leave no room for it; returns whether it has.
    private func lacksRoom(for reception: Reception) -> Bool {
        guard let upload = reception.upload, reception.refusal == nil else { return false }
        guard reception.recordBody(isServed: false).hasLargeInput, !reception.account.admitsInput() else {
            return false
        }
        reception.recordBody(isServed: true)
        uploads.awaitRoom(for: upload, suspend: reception.suspend) { reception.resume() }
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
        setBusy(false, reception.descriptor)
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
    /// Where a large body of the request or the response is counted.
    let account: ClientBuffers.Account
    private var isRecorded = false
    /// The body of a large response, which the library reads piece by piece.
    private var largeBody: [UInt8] = []
    private var stream: (buffer: StreamBuffer, onProgress: @Sendable (Int32) -> Void)?
    private let target: String
    private let wake: @Sendable () -> Void
    private let connection: OpaquePointer

    init(
        target: String, on connection: OpaquePointer, _ account: ClientBuffers.Account,
        wake: @escaping @Sendable () -> Void
    ) {
        (self.account, self.wake) = (account, wake)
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

    var descriptor: Int32 { unsafe cgrid_http_descriptor(connection) }

    @discardableResult
    func recordBody(isServed: Bool) -> BufferHolding {
        var holding = BufferHolding(input: request.body.count, moved: request.body.count, isServed: isServed)
        holding.missingByteCount = max(0, request.announcedByteCount - request.body.count)
        record(holding)
        return holding
    }

    private func record(_ holding: BufferHolding) {
        var holding = holding
        holding.messageByteCount = holding.byteCount
        isRecorded = true
        account.record(holding)
    }

    /// Frees the body and returns its length.
    func dropBody() -> Int {
        if exchange(&isRecorded, with: false) { account.clear() }
        defer { request.body = [] }
        return request.body.count
    }

    /// Has the library leave the connection alone until ``resume()`` or ``answer(_:)``.
    func suspend() { unsafe MHD_suspend_connection(connection) }

    func resume() {
        unsafe MHD_resume_connection(connection)
        wake()
    }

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
            -1,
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
        guard response.body.count < BufferHolding.largeByteCount else { return queueLarge(response) }
        let message = unsafe response.body.withUnsafeBytes { bytes in
            unsafe cgrid_http_response(bytes.baseAddress, bytes.count)
        }
        return unsafe queue(response, as: message)
    }

    /// Queues a response without copying its body, and counts the body until it is sent.
    private func queueLarge(_ response: HTTPResponse) -> MHD_Result {
        largeBody = response.body
        record(BufferHolding(output: largeBody.count, moved: request.body.count))
        let context = unsafe Unmanaged.passRetained(self)
        let message = unsafe cgrid_http_stream(
            Int64(largeBody.count),
            { context, offset, room, byteCount in
                unsafe Reception.from(context: context).takeUnretainedValue()
                    .readBody(
                        from: Int(offset), into: UnsafeMutableRawBufferPointer(start: room, count: byteCount))
            }, { context in unsafe Reception.from(context: context).release() }, context.toOpaque())
        if unsafe message == nil { unsafe context.release() }
        return unsafe queue(response, as: message)
    }

    /// On the thread of the server; returns how many bytes were written.
    private func readBody(from offset: Int, into room: UnsafeMutableRawBufferPointer) -> Int {
        record(BufferHolding(output: largeBody.count, moved: request.body.count + offset))
        let part = largeBody[offset...].prefix(room.count)
        unsafe part.withUnsafeBytes { unsafe room.copyMemory(from: $0) }
        return part.count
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
