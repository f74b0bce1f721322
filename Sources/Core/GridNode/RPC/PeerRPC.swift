import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridVersioning
import GridWire

/// The connections of one data plane, and the requests that wait for an answer on them.
///
/// It stamps every message with the hybrid clock, knows what each peer understands, and tells a silent peer from a busy one.
/// The plane's components produce all their output through it, so it also collects the effects for the driver.
struct PeerRPC: ~Copyable {
    enum Alarm: Hashable, Sendable {
        /// Gives up a request.
        case request(PeerRequest.Key)
        /// Closes the connections to the address of a departed member.
        case disconnect(NodeAddress)
        /// Fails the requests that wait for a connection to be made; the connection attempt itself goes on.
        case withdraw(LinkID)
        /// Advances the ``VisibilityBarrier``.
        case visibility
        /// Advances the ``MessageSender``.
        case messages
    }

    /// The number of the data plane.
    let plane: Int
    var links: LinkTable
    /// What the plane has done; its components count here.
    var statistics = DataPlaneStatistics()
    var retries = RetryBudget()
    /// The driver's buffer, which the plane lends for the time of one event.
    var effects = DataPlaneEffects()

    /// The proximity of the latest ownership that the plane was told of.
    var proximity = Proximity.none { didSet { spansZones = proximity.spansZones } }
    /// A copy of `proximity.spansZones`, which every message can read without retaining the object.
    private(set) var spansZones = false

    private let clock: HybridLogicalClock
    private let configuration: DataPlaneConfiguration
    private var requests = GenerationalTable<PeerRequest>()
    private var alarms = Timetable<Alarm>()

    init(
        plane: Int = 0, local: LinkIdentity, clock: HybridLogicalClock, configuration: DataPlaneConfiguration
    ) {
        self.plane = plane
        links = LinkTable(local: local, lane: .data, configuration: configuration.link)
        self.clock = clock
        self.configuration = configuration
    }

    // MARK: Sending

    /// Sends a request; returns `nil` when the member cannot be reached now, or too much waits for it.
    mutating func ask(
        _ address: NodeAddress, kind: UInt8, purpose: PeerRequest.Purpose,
        tracedBy trace: TraceContext? = nil, at now: Moment, _ payload: (inout WireWriter) -> Void
    ) -> PeerRequest.Key? {
        let request = reserve(purpose, at: now)
        if let trace {
            _ = send(kind: DataKind.trace, as: request.rawValue, to: address, at: now) {
                $0.write(trace)
            }
        }
        return ask(address, kind: kind, as: request, at: now, payload) ? request : nil
    }

    /// Allocates the key of a request before its content is known; the caller must `ask` or `take` it later.
    mutating func reserve(_ purpose: PeerRequest.Purpose, at now: Moment) -> PeerRequest.Key {
        requests.insert(PeerRequest(link: LinkID(rawValue: 0), purpose: purpose, sentAt: now.instant))
    }

    /// Sends a request that was reserved; returns `false`, and forgets it, when it cannot be sent.
    mutating func ask(
        _ address: NodeAddress, kind: UInt8, as request: PeerRequest.Key, at now: Moment,
        _ payload: (inout WireWriter) -> Void
    ) -> Bool {
        let isBulk = requests.read(request) { $0.purpose.isBulk } == true
        guard let link = send(kind: kind, as: request.rawValue, to: address, isBulk: isBulk, at: now, payload)
        else {
            requests.remove(request)
            return false
        }
        _ = requests.update(request) { $0.link = link }
        statistics.sentMessageCount += 1
        return true
    }

    /// Sends a message whose answer nobody waits for; it is lost when the member cannot be reached now.
    mutating func tell(
        _ address: NodeAddress, kind: UInt8, isBulk: Bool = false, at now: Moment,
        _ payload: (inout WireWriter) -> Void
    ) {
        guard send(kind: kind, as: 0, to: address, isBulk: isBulk, at: now, payload) != nil else { return }
        statistics.sentMessageCount += 1
    }

    /// Answers a request of a peer; with a `deadline` the answer waits for other output until then.
    mutating func reply(
        kind: UInt8, to request: UInt64, on link: LinkID, by deadline: Instant? = nil, at now: Moment,
        _ payload: (inout WireWriter) -> Void
    ) {
        let header = DataHeader(request: request, clock: clock.stamp(at: now.wall))
        let isSent: Bool
        if _slowPath(spansZones) {
            let (kind, bytes) = encode(
                kind: kind, header, to: links.address(of: link), payload)
            isSent = links.answer(kind: kind, on: link, by: deadline) { $0.writeBytes(bytes.span) }
        } else {
            isSent = links.answer(kind: kind, on: link, by: deadline) { writer in
                writer.write(header)
                payload(&writer)
            }
        }
        if isSent { statistics.sentMessageCount += 1 }
    }

    /// Answers a user.
    mutating func complete(_ operation: OperationID, with answer: consuming CacheAnswer) {
        if case .failed = answer { statistics.failedOperationCount += 1 }
        effects.completed.append(CompletedOperation(operation: operation, answer: answer))
    }

    /// Tells the caller of a request to begin it again, with room for an answer of that size.
    mutating func postpone(_ operation: OperationID, as size: RequestSize) {
        let answer = CacheAnswer.failed(.postponed(size))
        effects.completed.append(CompletedOperation(operation: operation, answer: answer))
    }

    /// Whether the ``RetryBudget`` allows a hedge or a retry of a request that `member` has not served.
    mutating func mayRetry(causedBy member: NodeID?, at now: Moment) -> Bool {
        retries.allowsRetry(causedBy: member, afterRequests: statistics.remoteOperationCount, at: now.instant)
    }

    /// Hands what was written to the connections.
    mutating func flush() { links.flush(into: &effects.links) }

    /// Skips a message that only a newer version understands, and tells its sender if that waits for an answer.
    mutating func decline(kind: UInt8, _ header: DataHeader, on link: LinkID, at now: Moment) {
        statistics.skippedMessageCount += 1
        guard DataKind.isRequest(kind), header.request != 0
        else { return }
        reply(kind: DataKind.unsupported, to: header.request, on: link, at: now) { $0.write(kind) }
    }

    private mutating func send(
        kind: UInt8, as request: UInt64, to address: NodeAddress, isBulk: Bool = false, at now: Moment,
        _ payload: (inout WireWriter) -> Void
    ) -> LinkID? {
        let header = DataHeader(request: request, clock: clock.stamp(at: now.wall))
        let window = isBulk ? window(to: address).batchCount * configuration.batchByteLimit : nil
        if _slowPath(spansZones) {
            guard links.canSend(to: address, isBulk: isBulk, at: now.instant) else { return nil }
            let (kind, bytes) = encode(
                kind: kind, header, to: address, payload)
            return links.send(
                kind: kind, to: address, bulkWindow: window, at: now.instant, into: &effects.links
            ) {
                $0.writeBytes(bytes.span)
            }
        }
        return links.send(kind: kind, to: address, bulkWindow: window, at: now.instant, into: &effects.links)
        { writer in
            writer.write(header)
            payload(&writer)
        }
    }

    /// Writes a message, compresses it if it is for another zone, and counts its bytes.
    @inline(never)
    private func encode(
        kind: UInt8, _ header: DataHeader, to address: NodeAddress?,
        _ payload: (inout WireWriter) -> Void
    ) -> (kind: UInt8, payload: [UInt8]) {
        var writer = WireWriter(reservingByteCount: 256)
        writer.write(header)
        payload(&writer)
        var message = (kind: kind, payload: writer.takeBytes())
        guard let zone = zone(at: address) else { return message }
        if !zone.isLocal,
            let compressed = CompressedMessage.payload(kind: kind, message.payload)
        {
            message = (DataKind.compressed, compressed)
        }
        zone.count(sentByteCount: FrameHeader.byteCount + message.payload.count)
        return message
    }

    /// The zone of the member at an address; `nil` while all are in one.
    @inline(__always)
    func zone(at address: @autoclosure () -> NodeAddress?) -> Zone? {
        guard _slowPath(spansZones) else { return nil }
        return address().flatMap(proximity.member(at:)).map(proximity.zone(of:))
    }

    // MARK: Pending requests

    var pendingCount: Int { requests.count }

    subscript(key: PeerRequest.Key) -> PeerRequest? { requests[key] }

    func isPending(_ key: PeerRequest.Key) -> Bool { requests.contains(key) }

    /// Stops waiting for a request, and returns it if it was still pending.
    @discardableResult
    mutating func take(_ key: PeerRequest.Key) -> PeerRequest? { requests.remove(key) }

    /// The requests that are not answered and meet a condition.
    func requests(where isIncluded: (PeerRequest) -> Bool) -> [PeerRequest.Key] {
        requests.keys.filter { requests[$0].map(isIncluded) ?? false }
    }

    mutating func set(_ alarm: Alarm, at instant: Instant) { alarms.add(alarm, at: instant) }

    var nextAlarm: Instant { alarms.next }

    mutating func takeAlarm(at now: Instant) -> Alarm? { alarms.takeDue(at: now) }

    /// Forgets the next alarms as long as they are for requests that were answered.
    mutating func skipObsoleteAlarms() {
        alarms.skip {
            if case .request(let key) = $0 { !requests.contains(key) } else { false }
        }
    }

    // MARK: Peers

    @inline(__always)
    func window(to address: @autoclosure () -> NodeAddress) -> LinkWindow {
        LinkWindow(configuration, roundTrip: proximity.roundTrip(to: address()))
    }

    /// The outbox of the member at the other end of a connection.
    func outbox(behind link: LinkID, in ownership: Ownership) -> Outbox? {
        links.peer(of: link).flatMap(ownership.outbox)
    }

    /// Whether a member supports `capability`, according to its handshake, or to gossip if there has been no handshake yet.
    func member(_ node: UInt16, of ownership: Ownership, supports capability: Capabilities) -> Bool {
        let known =
            links.capabilities(at: ownership.addresses[Int(node)])
            ?? links.local.capabilities.intersection(ownership.capabilities[Int(node)])
        return known.contains(capability)
    }

    /// Pings a member whose answer is overdue, in order to tell whether it is busy or silent.
    mutating func probe(_ address: NodeAddress, at now: Moment) {
        links.probe(address, at: now.instant, into: &effects.links)
    }

    /// Whether nothing at all has come from a member for too long after it was probed.
    func isSilent(_ address: NodeAddress, at now: Moment) -> Bool {
        guard let start = links.probeStart(at: address), start + configuration.silenceLimit <= now.instant
        else { return false }
        let roundTrip = proximity.roundTrip(to: address)
        let limit = max(configuration.silenceLimit, roundTrip * 2)
        guard let handshakeStart = links.handshakeStart(at: address) else {
            return start + limit <= now.instant
        }
        // A new connection takes two round trips more than a ping. At the first contact with another zone their length is unknown.
        let isUnknown =
            zone(at: address)?.isLocal == false
            && proximity.member(at: address).map(proximity.roundTrip(to:)) == .zero
        let handshakeTime = (isUnknown ? configuration.longestRoundTrip : roundTrip) * 2
        return min(start, handshakeStart) + handshakeTime + limit <= now.instant
    }

    /// Whether a member is silent, or has left a probe unanswered for longer than load or a CPU quota explains.
    func isStalled(_ address: NodeAddress, at now: Moment) -> Bool {
        guard let start = links.probeStart(at: address) else { return false }
        guard links.isConnected(to: address) else { return isSilent(address, at: now) }
        return start + (configuration.probeDelay + proximity.roundTrip(to: address)) * 2 <= now.instant
            || isSilent(address, at: now)
    }

    /// Whether a member is neither silent nor unreachable.
    func mayAnswer(_ address: NodeAddress, at now: Moment) -> Bool {
        !isSilent(address, at: now) && !isUnreachable(address, at: now)
    }

    /// Whether connecting to a member has just failed; a connection that is merely full does not count.
    func isUnreachable(_ address: NodeAddress, at now: Moment) -> Bool {
        !links.hasLink(to: address) && !links.canSend(to: address, at: now.instant)
    }
}
