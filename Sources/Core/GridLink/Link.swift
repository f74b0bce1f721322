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

    /// What a message is for; it decides how much may wait before it.
    enum Purpose: Equatable {
        /// To tell or to ask the peer something.
        case message
        /// The same, if other messages may overtake it; so many bytes of its fragments may be unacknowledged.
        case bulk(window: Int)
        /// To answer what the peer asked.
        case answer
        /// The same, if the answer may wait for other output.
        case delayedAnswer
        /// To ask whether the peer is there, or to acknowledge fragments. Few are under way, so they are never refused.
        case signOfLife
    }

    /// How often a peer is told that its bytes are arriving, while they keep ending in the middle of a frame.
    private static let progressInterval = Duration.milliseconds(10)

    let address: NodeAddress
    var phase: Phase
    let openedAt: Instant
    /// Whether this node made the connection, and so knows where it leads.
    let isDialled: Bool
    /// The nodes that the peer may be, where the transport has found out.
    var provenNames: [MemberURI]?
    /// What the peer understands; nothing before the handshake is done.
    var capabilities: Capabilities = []
    /// Absent while received bytes are being read.
    var decoder: FrameDecoder?
    var fragments = FragmentReceiver()
    var bulk = BulkQueue()
    /// What was sent since the last flush.
    var output = WireWriter()
    /// Whether the next flush writes it.
    var isDue = false
    /// How many bytes were flushed that have not left the driver.
    var unsentByteCount = 0
    /// When the first message was sent after the last sign of life.
    var unansweredSince: Instant?
    /// Whether a sign of life was asked for since then.
    var isPinged = false
    /// Since when a probe has been without a sign of life.
    var probedAt: Instant?
    /// When the peer is next told that its bytes are arriving; `nil` while no frame is incomplete.
    var progressDueAt: Instant?
    /// Whether the table looks after the connection.
    var isWatched = false
    /// The largest datagram that the connection carries beside its stream; 0 when it carries none.
    var maximumDatagramByteCount = 0

    init(address: NodeAddress, phase: Phase, openedAt: Instant) {
        self.address = address
        self.phase = phase
        self.openedAt = openedAt
        isDialled = !phase.isEstablished
    }

    /// When something has to be done about the connection if nothing happens; `nil` when it waits for nothing.
    func deadline(_ configuration: LinkConfiguration) -> Instant? {
        guard phase.isEstablished else { return openedAt + configuration.connectTimeout }
        guard let since = unansweredSince else { return nil }
        return since + (isPinged ? configuration.silenceLimit : configuration.silenceLimit / 2)
    }

    /// Why the connection cannot be counted on any more, if it cannot.
    func reasonToGiveUp(at now: Instant, _ configuration: LinkConfiguration) -> LostLink.Reason? {
        guard phase.isEstablished else {
            return now >= openedAt + configuration.connectTimeout ? .handshakeTimedOut : nil
        }
        guard let since = unansweredSince else { return nil }
        return now >= since + configuration.silenceLimit ? .silent : nil
    }

    /// Since when the peer has been silent, if a connection that ends now has found its port closed, or has waited for a second or more.
    func silence(endingFor reason: LostLink.Reason, at now: Instant) -> Instant? {
        let since = probedAt ?? (phase.isEstablished ? unansweredSince : openedAt)
        return switch reason {
        case .silent, .handshakeTimedOut, .disconnected: since.flatMap { $0 + .seconds(1) <= now ? $0 : nil }
        // Hosts limit their ICMP messages, so the next attempt over UDP may get no answer at all.
        case .reset: since
        case .refused, .damaged: nil
        }
    }

    /// A message was sent: from now on the peer has to show that it lives.
    mutating func noteMessage(at now: Instant) {
        // What waits for the handshake counts from its end on.
        if phase.isEstablished, unansweredSince == nil { unansweredSince = now }
    }

    /// Something arrived from the peer.
    mutating func noteSignOfLife() {
        unansweredSince = nil
        isPinged = false
        probedAt = nil
    }

    /// All complete frames were read; returns whether to send a sign of life, because the peer's ping may be far behind the next one.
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

    /// How many bytes wait until the peer, or the way to it, takes them, without those in the bulk queue.
    var waitingByteCount: Int { output.count + unsentByteCount }
}

extension LinkID {
    init(_ key: GenerationalTable<Link>.Key) {
        rawValue = key.rawValue
    }

    var key: GenerationalTable<Link>.Key { .init(rawValue: rawValue) }
}
