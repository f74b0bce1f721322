import GridCollections
import GridDeterminism
import GridIdentity
import GridWire

/// One connection of a ``LinkTable``.
struct Link: Sendable {
    enum Phase: Hashable, Sendable {
        case connecting
        case greeting
        case established(NodeID)

        var isEstablished: Bool {
            switch self {
            case .connecting, .greeting: false
            case .established: true
            }
        }
    }

    /// The purpose of a message, which decides how many waiting bytes cause it to be refused.
    enum Purpose: Equatable {
        /// A request or a notification.
        case message
        /// A message that others may overtake; up to `window` bytes of its fragments may be unacknowledged.
        case bulk(window: Int)
        /// A reply to a request of the peer.
        case answer
        /// A reply that may wait to be written together with other output.
        case delayedAnswer
        /// A ping or a fragment acknowledgement, which is never refused because few are in flight.
        case signOfLife
    }

    /// How often this node sends a pong while it is receiving a long frame, to show the peer that its bytes are arriving.
    private static let progressInterval = Duration.milliseconds(10)

    let address: NodeAddress
    var phase: Phase
    let openedAt: Instant
    /// Whether this node made the connection, and so knows where it leads.
    let isDialled: Bool
    /// The names that the transport has authenticated for the peer, if any.
    var provenNames: [MemberURI]?
    /// The peer's capabilities; empty until the handshake is done.
    var capabilities: Capabilities = []
    /// `nil` while the caller of `LinkTable.beginReceiving` holds the decoder.
    var decoder: FrameDecoder?
    var fragments = FragmentReceiver()
    var bulk = BulkQueue()
    /// What was sent since the last flush.
    var output = LinkOutput()
    /// Whether the next flush writes `output`.
    var isDue = false
    /// How many bytes were flushed that have not left the driver.
    var unsentByteCount = 0
    /// When the first message that expects an answer was sent since anything last arrived from the peer.
    var unansweredSince: Instant?
    /// Whether the peer has been pinged since `unansweredSince`.
    var isPinged = false
    /// When the pending probe of the peer began; `nil` once anything has arrived from it.
    var probedAt: Instant?
    /// When the peer is next told that its bytes are arriving; `nil` while no frame is incomplete.
    var progressDueAt: Instant?
    /// Whether the connection is in the table's `watched` list, which is checked for timeouts.
    var isWatched = false
    /// The largest datagram that the connection carries beside its stream; 0 when it carries none.
    var maximumDatagramByteCount = 0

    init(address: NodeAddress, phase: Phase, openedAt: Instant) {
        self.address = address
        self.phase = phase
        self.openedAt = openedAt
        isDialled = !phase.isEstablished
    }

    /// When the connection times out or the peer has to be pinged; `nil` when the connection waits for nothing.
    func deadline(_ configuration: LinkConfiguration) -> Instant? {
        guard phase.isEstablished else { return openedAt + configuration.connectTimeout }
        guard let since = unansweredSince else { return nil }
        return since + (isPinged ? configuration.silenceLimit : configuration.silenceLimit / 2)
    }

    /// The reason to close the connection if it has timed out; otherwise `nil`.
    func reasonToGiveUp(at now: Instant, _ configuration: LinkConfiguration) -> LostLink.Reason? {
        guard phase.isEstablished else {
            return now >= openedAt + configuration.connectTimeout ? .handshakeTimedOut : nil
        }
        guard let since = unansweredSince else { return nil }
        return now >= since + configuration.silenceLimit ? .silent : nil
    }

    /// When the peer's silence began, if the connection ends with a reset or after a wait of a second or more; otherwise `nil`.
    func silence(endingFor reason: LostLink.Reason, at now: Instant) -> Instant? {
        let since = probedAt ?? (phase.isEstablished ? unansweredSince : openedAt)
        return switch reason {
        case .silent, .handshakeTimedOut, .disconnected: since.flatMap { $0 + .seconds(1) <= now ? $0 : nil }
        // Hosts limit their ICMP messages, so the next attempt over UDP may get no answer at all.
        case .reset: since
        case .refused, .damaged: nil
        }
    }

    /// Starts the silence timeout, unless it is running, because a message that expects an answer was sent.
    mutating func noteMessage(at now: Instant) {
        // For messages that wait for the handshake, the timeout starts when the handshake ends.
        if phase.isEstablished, unansweredSince == nil { unansweredSince = now }
    }

    /// Something arrived from the peer.
    mutating func noteSignOfLife() {
        unansweredSince = nil
        isPinged = false
        probedAt = nil
    }

    /// Returns whether to send a pong after a read that ended inside a frame, because the peer's ping may be stuck behind that frame.
    mutating func noteProgress(isInFrame: Bool, at now: Instant) -> Bool {
        guard isInFrame, phase.isEstablished else {
            progressDueAt = nil
            return false
        }
        let isDue = progressDueAt.map { $0 <= now } ?? false
        if isDue || progressDueAt == nil { progressDueAt = now + Self.progressInterval }
        return isDue
    }

    /// At how many waiting bytes further messages are refused.
    func limit(of purpose: Purpose, _ configuration: LinkConfiguration) -> Int {
        switch purpose {
        case .message where phase.isEstablished: configuration.maximumOutputByteCount
        case .bulk where phase.isEstablished: configuration.maximumOutputByteCount - bulk.byteCount
        case .message, .bulk: configuration.maximumQueuedByteCount
        case .answer, .delayedAnswer: configuration.maximumAnswerByteCount
        case .signOfLife: .max
        }
    }

    /// How many bytes have not left this node yet, without those in the bulk queue.
    var waitingByteCount: Int { output.byteCount + unsentByteCount }
}

extension LinkID {
    init(_ key: GenerationalTable<Link>.Key) {
        rawValue = key.rawValue
    }

    var key: GenerationalTable<Link>.Key { .init(rawValue: rawValue) }
}
