import GridCollections
import GridDeterminism
import GridRuntime

/// Passes the bytes of one connection between the client and libmicrohttpd.
///
/// The library discards a connection's requests when it reads the end of the input or cannot send a response. Behind the relay every
/// response can be sent, and the input ends only when no complete request is left.
///
/// Confined to the thread of the streams' loop. It lives until the client's stream is closed.
final class HTTPRelay {
    /// Neither side is read from while more than this is queued for the other.
    private static let windowByteCount = 64 << 10
    /// How long a client may leave the last bytes unread after the server has closed the connection.
    private static let lingerTime = Duration.seconds(10)

    /// A client that has sent something within this time may be within an upload.
    private static let uploadPause = Duration.milliseconds(500)

    private let client: TCPStream
    private let server: TCPStream
    /// The library's end of `server`.
    let descriptor: Int32
    private let entrance: HTTPEntrance
    private var quarantine: InputQuarantine?
    /// What the client has sent during the quarantine.
    private(set) var heldInput: [UInt8] = []
    private var isReceiving = false
    private var hasPassedEndOn = false
    /// How many bytes had been passed on when the server last had nothing left to wait for, and when that was.
    private var progress: (byteCount: Int, at: Instant)
    private var receivedAt = Instant.zero
    private var lingering: LingeringEnd?

    init(between client: TCPStream, and server: TCPStream, _ descriptor: Int32, at entrance: HTTPEntrance) {
        self.descriptor = descriptor
        (self.client, self.server, self.entrance) = (client, server, entrance)
        progress = (0, client.loop.now)
        client.onRead = { [self] in receive($0) }
        client.onInputEnded = { entrance.library.wake() }
        client.onDrained = { server.resumeReading() }
        client.onClosed = { [self] _ in close() }
        server.onRead = { bytes in
            client.write(bytes)
            if client.queuedByteCount > Self.windowByteCount { server.pauseReading() }
            entrance.library.wake()
        }
        server.onSent = { _ in entrance.library.wake() }
        server.onInputEnded = { [self] in endClient() }
        server.onDrained = { [self] in if quarantine == nil, lingering == nil { client.resumeReading() } }
        (client.lowWaterMark, server.lowWaterMark) = (Self.windowByteCount, 0)
    }

    /// Whether the client will send nothing more.
    var hasClientClosed: Bool { client.hasPeerClosed }

    func doubtInput(after stall: Stall) {
        if lingering == nil, isReceiving || client.hasWaitingInput, stall.hasAged(inputAfter: client.silence)
        {
            beginQuarantine()
        }
    }

    func beginQuarantine() {
        quarantine?.cancel()
        quarantine = InputQuarantine(of: client) { [self] verdict in
            quarantine = nil
            guard verdict == .execute else { return close() }
            server.write(exchange(&heldInput, with: []))
            if server.queuedByteCount == 0 { client.resumeReading() }
            entrance.library.wake()
        }
    }

    /// Passes the end of the client's input on, once the library has answered all that came before.
    func passEndOn() {
        guard client.hasInputEnded, !hasPassedEndOn, lingering == nil, quarantine == nil,
            server.queuedByteCount == 0,
            entrance.library.isIdle(descriptor)
        else { return }
        hasPassedEndOn = true
        _ = server.shutDownSending()
    }

    /// Closes the connection if the server has, and the client does not take the rest.
    func review(at now: Instant) {
        if client.dequeuedByteCount != progress.byteCount || client.queuedByteCount == 0 && lingering == nil {
            progress = (client.dequeuedByteCount, now)
        } else if now >= progress.at + Self.lingerTime, lingering == nil, server.hasPeerClosed {
            close()
        }
    }

    /// Since when the client has neither read what waits for it nor closed a connection that is over, as of the last review.
    var stuckSince: Instant { progress.at }

    /// The server closes a connection whose upload it has refused, and a reset would keep the client from reading why.
    private func endClient() {
        let mayUpload = client.hasWaitingInput || client.loop.now < receivedAt + Self.uploadPause
        guard mayUpload, !client.hasInputEnded, quarantine == nil else { return client.closeAfterFlush() }
        server.close()
        lingering = LingeringEnd.begin(client, after: []) { [self] in
            lingering = nil
            close()
        }
    }

    private func receive(_ bytes: Span<UInt8>) {
        (isReceiving, receivedAt) = (true, client.loop.now)
        entrance.checkForStall()
        isReceiving = false
        guard let quarantine else {
            server.write(bytes)
            if server.queuedByteCount > Self.windowByteCount { client.pauseReading() }
            return
        }
        quarantine.noteInput(byteCount: bytes.count)
        heldInput.append(copying: bytes)
        if quarantine.isFull || entrance.holdsMuchInput { client.pauseReading() }
    }

    func close() {
        if let lingering { return lingering.cutOff() }
        quarantine.take()?.cancel()
        client.close()
        server.close()
        entrance.remove(self)
    }
}
