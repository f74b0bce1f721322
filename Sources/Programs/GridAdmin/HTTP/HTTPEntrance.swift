import GridDeterminism
import GridIdentity
import GridRuntime

/// Accepts the connections of the HTTP port up to its limit, and keeps an ``HTTPRelay`` for each.
///
/// Confined to the thread of its loop.
final class HTTPEntrance: @unchecked Sendable {
    // `@unchecked Sendable`: a reference may be kept anywhere, but every use happens on the loop's thread, as the listener checks.

    private static let reviewInterval = Duration.milliseconds(500)
    /// At the limit, a connection that has been stuck for so long makes room for one that waits, which may be a probe.
    private static let longestStuckTime = Duration.milliseconds(1_500)
    /// The limit on the input of all relays that is in quarantine.
    private static let maximumHeldByteCount = 16 << 20

    let library: HTTPLibrary
    private let listener: TCPListener
    private let loop: EventLoop
    private let maximumCount: Int
    private var relays: [HTTPRelay] = []
    private var reviewedAt = Instant.zero
    private weak var stalls: StallAlarm?

    init(_ listener: TCPListener, to library: HTTPLibrary, on loop: EventLoop, maximumCount: Int) {
        self.library = library
        (self.listener, self.loop, self.maximumCount) = (listener, loop, maximumCount)
    }

    /// Begins to accept clients.
    func open() throws(SocketError) {
        try library.start { [weak self] in
            for relay in self?.relays ?? [] { relay.passEndOn() }
        }
        let alarm = StallAlarm(on: loop) { [self] stall in
            for relay in relays { relay.doubtInput(after: stall) }
        }
        stalls = alarm
        let timer = LoopTimer(on: loop)
        timer.onFire = { [self, unowned timer] in
            for relay in relays { relay.review(at: loop.now) }
            reviewedAt = loop.now
            makeRoom()
            // The library has to learn of the connections that were shut down at their deadline.
            library.wake()
            timer.arm(at: loop.now + Self.reviewInterval)
        }
        timer.onFire?()
        try listener.start(on: loop) { [self] in accept($0) }
    }

    /// Frees the port and stops the library; the relays last until the loop stops.
    func close() {
        listener.close()
        library.stop()
    }

    /// Whether the client behind a descriptor of the library will send nothing more.
    func hasClientClosed(at descriptor: Int32) -> Bool {
        relays.last { $0.descriptor == descriptor }?.hasClientClosed ?? true
    }

    var holdsMuchInput: Bool { relays.reduce(0) { $0 + $1.heldInput.count } > Self.maximumHeldByteCount }

    func checkForStall() { stalls?.check() }

    func remove(_ relay: HTTPRelay) {
        relays.removeAll { $0 === relay }
        library.wake()
        listener.isPaused = relays.count >= maximumCount
    }

    private func accept(_ socket: AcceptedSocket) {
        // Without descriptors the connection is closed, which is all that the client could be told.
        guard let client = try? TCPStream.adopt(socket, on: loop) else { return }
        guard let (near, far) = try? AcceptedSocket.makePair() else { return client.close() }
        library.add(far, from: socket.remoteAddress?.host ?? "")
        guard let server = try? TCPStream.adopt(near, on: loop) else { return client.close() }
        let relay = HTTPRelay(between: client, and: server, far, at: self)
        if stalls?.findsOldInput(inAccepted: client) == true { relay.beginQuarantine() }
        relays.append(relay)
        listener.isPaused = relays.count >= maximumCount
        makeRoom()
    }

    private func makeRoom() {
        guard listener.isPaused, let stuck = relays.min(by: { $0.stuckSince < $1.stuckSince }),
            stuck.stuckSince + Self.longestStuckTime <= reviewedAt, listener.hasWaitingConnection
        else { return }
        stuck.close()
    }
}
