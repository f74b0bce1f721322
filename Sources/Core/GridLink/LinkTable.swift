import GridCollections
package import GridDeterminism
package import GridIdentity
package import GridWire

/// All connections of one lane: made on demand, kept open, supervised, and remade after a loss.
///
/// Messages are sent to addresses. The table finds or opens a connection, introduces itself, frames the messages
/// and gathers them, so that one call of ``flush(into:)`` writes once per connection. A message that cannot be
/// sent is refused at once, never kept for later; the caller decides whether to retry.
///
///     connecting ──opened──► greeting ──welcome──► established
///         │                      │                      │
///         └──────────────────────┴───── lost ◄──────────┘
///
/// A node never stops reading from a slow peer, which could deadlock the two.
package struct LinkTable: ~Copyable, Sendable {
    /// The identity that this node sends in handshakes.
    package private(set) var local: LinkIdentity
    package let lane: Lane
    package let configuration: LinkConfiguration

    var links = GenerationalTable<Link>()
    private(set) var routes = RouteTable()
    private var unflushed: [LinkID] = []
    /// The connections with a delayed answer, and some that have sent it since.
    private var delayed: [LinkID] = []
    /// When ``releaseAnswers(at:)`` is due; all connections share it, so that it costs one wake-up.
    package private(set) var answersAreDueAt = Instant.distantFuture
    /// The connections that wait for their handshake or for a sign of life, and some that no longer do.
    var watched: [LinkID] = []

    /// The earliest time at which ``superviseLinks(at:into:)`` has work to do.
    var supervisableAt: Instant?
    /// When ``superviseLinks(at:into:)`` is due at the latest, or `nil` when there is nothing to supervise.
    package internal(set) var nextDeadline: Instant?

    package init(local: LinkIdentity, lane: Lane, configuration: LinkConfiguration) {
        self.local = local
        self.lane = lane
        self.configuration = configuration
    }

    /// What was refused so far.
    package internal(set) var statistics = LinkStatistics()

    /// How many connections there are, in any phase.
    package var count: Int { links.count }

    /// How many addresses are remembered: those with connections, and those that failed a short while ago.
    package var routeCount: Int { routes.count }

    /// How many bytes wait until the other end of a connection takes them.
    package func waitingByteCount(of link: LinkID) -> Int {
        links.read(link.key) { $0.waitingByteCount + $0.bulk.byteCount } ?? 0
    }

    /// How many of those bytes an answer would wait behind: it overtakes the fragments of bulk messages.
    package func byteCountBeforeAnswer(on link: LinkID) -> Int {
        links.read(link.key) { $0.waitingByteCount } ?? 0
    }

    /// The sum of ``byteCountBeforeAnswer(on:)`` over all connections; it takes time in proportion to their number.
    package var byteCountBeforeAnswers: Int {
        links.keys.reduce(0) { sum, key in sum + (links.read(key) { $0.waitingByteCount } ?? 0) }
    }

    // MARK: Sending

    /// Sends a message to the member at `address`, over whichever connection there is.
    ///
    /// With `expectsAnswer`, the connection counts as broken if nothing arrives on it for too long. Only the requester supervises
    /// the connection; the node that answers does not.
    ///
    /// A message that does not fit into a datagram is framed again for the stream, so `payload` may be called twice.
    ///
    /// A `bulkWindow` makes it a bulk message. Bulk messages keep their order, but others may overtake them: large ones are sent
    /// in fragments, of which `bulkWindow` bytes may be unacknowledged.
    ///
    /// - Returns: the connection, or `nil` when the member cannot be reached now: connecting failed a moment ago,
    ///   or too much waits for the connection already.
    package mutating func send(
        kind: UInt8, to address: NodeAddress, expectsAnswer: Bool = true, bulkWindow: Int? = nil,
        at now: Instant, into effects: inout [LinkEffect], _ payload: (inout WireWriter) -> Void
    ) -> LinkID? {
        guard let link = usableLink(to: address) ?? open(address, at: now, into: &effects) else { return nil }
        let start = expectsAnswer ? now : nil
        if lane.bearsLoss, sendDatagram(kind: kind, on: link, unansweredSince: start, into: &effects, payload)
        {
            return link
        }
        let purpose = bulkWindow.map(Link.Purpose.bulk) ?? .message
        return append(kind: kind, on: link, purpose, unansweredSince: start, payload) ? link : nil
    }

    /// Whether a message to `address` would be taken now.
    package func canSend(to address: NodeAddress, isBulk: Bool = false, at now: Instant) -> Bool {
        guard let usable = usableLink(to: address) else { return routes.mayAttempt(address, at: now) }
        let (configuration, purpose) = (configuration, isBulk ? Link.Purpose.bulk(window: 0) : .message)
        return links.read(usable.key) { $0.waitingByteCount < $0.limit(of: purpose, configuration) } ?? false
    }

    /// Sends an answer on the connection of its request; returns `false` if the connection is gone or has too much unsent output.
    ///
    /// With a `deadline`, the answer waits for other output on the connection, but not beyond that time.
    package mutating func answer(
        kind: UInt8, on link: LinkID, by deadline: Instant? = nil, _ payload: (inout WireWriter) -> Void
    ) -> Bool {
        if let deadline {
            delayed.append(link)
            answersAreDueAt = min(answersAreDueAt, deadline)
        }
        return append(
            kind: kind, on: link, deadline == nil ? .answer : .delayedAnswer, unansweredSince: nil, payload)
    }

    /// Lets the next flush write all delayed answers, if one of them is due.
    package mutating func releaseAnswers(at now: Instant) {
        guard answersAreDueAt <= now else { return }
        unflushed += delayed
        delayed.removeAll(keepingCapacity: true)
        answersAreDueAt = .distantFuture
    }

    /// Frames a message, unless too many bytes are waiting; a non-`nil` `unansweredSince` starts the silence timeout.
    ///
    /// The waiting bytes may exceed the limit by this one message. So even the largest message can be sent, and small ones
    /// cannot starve it.
    mutating func append(
        kind: UInt8, on id: LinkID, _ purpose: Link.Purpose, unansweredSince now: Instant?,
        _ payload: (inout WireWriter) -> Void
    ) -> Bool {
        enum Result { case refused, taken(becameDue: Bool, needsWatching: Bool) }
        let configuration = configuration
        let result = links.update(id.key) { link -> Result in
            guard link.waitingByteCount < link.limit(of: purpose, configuration) else { return .refused }
            let becameDue = purpose != .delayedAnswer && !exchange(&link.isDue, with: true)
            let byteCount = link.output.writeFrame(kind: kind, payload)
            if case .bulk(let window) = purpose, link.phase.isEstablished {
                link.bulk.divert(from: &link.output, frameByteCount: byteCount, window: window)
            }
            if let now { link.noteMessage(at: now) }
            return .taken(becameDue: becameDue, needsWatching: now != nil && !link.isWatched)
        }
        switch result {
        case .taken(let becameDue, let needsWatching):
            if becameDue { unflushed.append(id) }
            if needsWatching { watch(id) }
            return true
        case .refused:
            statistics.refusedMessageCount += 1
            return false
        case nil:
            return false
        }
    }

    /// The connection for messages to `address`, preferring an established one to one that is being made.
    func usableLink(to address: NodeAddress) -> LinkID? {
        routes.link(to: address) { isEstablished($0) }
    }

    /// Discards the messages that wait for a handshake; returns `false` and does nothing if the connection is established or gone.
    package mutating func withdrawMessages(on link: LinkID) -> Bool {
        links.update(link.key) { link in
            guard !link.phase.isEstablished else { return false }
            link.output = LinkOutput()
            return true
        } ?? false
    }

    /// Turns what was sent since the last call into writes, as a rule one per connection.
    package mutating func flush(into effects: inout [LinkEffect]) {
        guard !unflushed.isEmpty else { return }
        for id in unflushed {
            _ = links.update(id.key) { link in
                link.isDue = false
                if !link.bulk.isEmpty { link.bulk.writeFragments(into: &link.output) }
                guard link.phase.isEstablished else { return }
                link.unsentByteCount += link.output.byteCount
                link.output.flush { effects.append(.write(id, $0)) }
            }
        }
        unflushed.removeAll(keepingCapacity: true)
    }

    /// Writes a greeting at once, ahead of the messages that wait for the link to be established.
    private mutating func greet(kind: UInt8, on link: LinkID, into effects: inout [LinkEffect]) {
        let bytes = greeting(kind: kind)
        _ = links.update(link.key) { $0.unsentByteCount += bytes.count }
        effects.append(.write(link, bytes))
    }

    // MARK: What the driver reports

    /// Takes over a connection whose hello was accepted, and answers the hello.
    package mutating func accept(_ peer: AcceptedPeer, at now: Instant, into effects: inout [LinkEffect])
        -> LinkID
    {
        let address = peer.hello.identity.address
        var link = Link(address: address, phase: .established(peer.hello.identity.node), openedAt: now)
        link.capabilities = peer.hello.identity.capabilities
        link.decoder = FrameDecoder(maximumPayloadByteCount: configuration.maximumPayloadByteCount)
        let id = LinkID(links.insert(link))
        routes.add(id, to: address, at: now)
        routes[silenceAt: address] = nil
        greet(kind: HandshakeKind.welcome, on: id, into: &effects)
        return id
    }

    /// The connection was made: introduces this node.
    package mutating func opened(_ link: LinkID, at now: Instant, into effects: inout [LinkEffect]) {
        let isExpected = links.update(link.key) { link -> Bool in
            guard case .connecting = link.phase else { return false }
            link.phase = .greeting
            return true
        }
        guard isExpected == true else { return }
        greet(kind: HandshakeKind.hello, on: link, into: &effects)
    }

    /// Records the names that the transport has authenticated for the peer; the driver calls this before `opened`.
    package mutating func peerProved(_ names: [MemberURI], on link: LinkID) {
        _ = links.update(link.key) { $0.provenNames = names }
    }

    /// The next `byteCount` bytes of what was to be written have left the driver, so there is room for others.
    ///
    /// This only limits the unsent output; it does not show that the peer has received the bytes.
    package mutating func outputLeft(_ link: LinkID, byteCount: Int) {
        _ = links.update(link.key) { $0.unsentByteCount = max(0, $0.unsentByteCount - byteCount) }
    }

    /// Handles the end of a connection; returns the loss, or `nil` if the table has already removed the link.
    package mutating func closed(
        _ link: LinkID, reason: LostLink.Reason, at now: Instant
    ) -> LostLink? {
        guard let lost = links.remove(link.key) else { return nil }
        if !lost.phase.isEstablished || reason == .silent {
            routes.removeFailed(link, to: lost.address, at: now, configuration)
            routes[silenceAt: lost.address] = lost.silence(endingFor: reason, at: now)
        } else {
            routes.remove(link, to: lost.address)
        }
        // What has arrived on another connection meanwhile does not show that the peer hears this node.
        if let start = lost.probedAt { probeLinks(to: lost.address, since: start, at: now) }
        // Without a probe, the peer may just have had nothing to say.
        return LostLink(
            link: link, address: lost.address, reason: reason, wasEstablished: lost.phase.isEstablished,
            isDialled: lost.isDialled,
            silentSince: lost.unansweredSince.map { lost.probedAt == nil ? now : $0 })
    }

    /// Uses the identity `node` from now on; closes and returns the connections that were made under the previous one.
    package mutating func introduce(as node: NodeID, into effects: inout [LinkEffect]) -> [LinkID] {
        guard node != local.node else { return [] }
        local = local.renewed(as: node)
        return routes.addresses.flatMap { drop($0, into: &effects) }
    }

    /// Sends over this connection from now on, where several lead to the same peer.
    ///
    /// Call it for the connection that last received a message. Another one may have been broken for a long time, which goes
    /// unnoticed while this node only sends answers over it.
    package mutating func prefer(_ link: LinkID) {
        guard let address = address(of: link), let used = usableLink(to: address), used != link,
            let peer = peer(of: link), self.peer(of: used) == peer
        else { return }
        routes.prefer(link, to: address)
    }

    /// Stops sending to `address` over inbound connections, whose peers only claim that address; another node may really have it.
    package mutating func distrust(_ address: NodeAddress) {
        for link in routes.links(to: address) where links.read(link.key, { $0.isDialled }) == false {
            routes.remove(link, to: address)
        }
    }

    /// Lets the next message to `address` connect at once, even if the last attempt has just failed.
    package mutating func skipBackoff(of address: NodeAddress) { routes.skipBackoff(of: address) }

    /// Closes every connection to `address`, for example because its member died.
    package mutating func drop(_ address: NodeAddress, into effects: inout [LinkEffect]) -> [LinkID] {
        let dropped = routes.removeAll(to: address)
        for link in dropped { close(link, into: &effects) }
        return dropped
    }

    /// Closes the connections to `address` that lead to another process than `node`, which runs there now.
    ///
    /// The other process has exited: messages to it are lost, and its resets or silence say nothing about `node`.
    package mutating func drop(
        _ address: NodeAddress, except node: NodeID, into effects: inout [LinkEffect]
    ) -> [LinkID] {
        let dropped = routes.links(to: address).filter { peer(of: $0).map { $0 != node } ?? false }
        for link in dropped {
            routes.remove(link, to: address)
            close(link, into: &effects)
        }
        routes[silenceAt: address] = nil
        for link in routes.links(to: address) { _ = links.update(link.key) { $0.probedAt = nil } }
        return dropped
    }

    private mutating func close(_ link: LinkID, into effects: inout [LinkEffect]) {
        links.remove(link.key)
        effects.append(.close(link))
    }

    /// Begins reading received bytes: lends out the link's decoder with the bytes added.
    ///
    /// The caller takes frames from the decoder and returns it with ``finishReceiving(_:on:at:)``. Between the two
    /// calls the table may be used freely, so handling a frame may send.
    package mutating func beginReceiving(_ bytes: Span<UInt8>, on link: LinkID, at now: Instant)
        -> FrameDecoder?
    {
        var decoder: FrameDecoder?
        _ = links.update(link.key) { link in
            link.noteSignOfLife()
            link.bulk.noteOtherTraffic(byteCount: bytes.count)
            decoder = link.decoder.take()
        }
        decoder?.append(bytes)
        return decoder
    }

    // These two are asked for every frame. They are mutating, because generic code would copy the table to borrow from it.

    /// Whether the frames so far have left the link open.
    package mutating func goesOnReceiving(on link: LinkID) -> Bool { contains(link) }

    package mutating func takesMessages(on link: LinkID) -> Bool { isEstablished(link) }

    /// Ends what ``beginReceiving(_:on:at:)`` began; a link that was closed in between stays closed.
    package mutating func finishReceiving(_ decoder: consuming FrameDecoder, on link: LinkID, at now: Instant)
    {
        let isInFrame = decoder.bufferedByteCount > 0
        var returned = Optional(decoder)
        let due = links.update(link.key) {
            $0.decoder = returned.take()
            return (pong: $0.noteProgress(isInFrame: isInFrame, at: now), fragments: !$0.bulk.isEmpty)
        }
        if due?.pong == true { pong(on: link) }
        if due?.fragments == true { unflushed.append(link) }
    }

    /// Acknowledges a fragment, and lends out the decoder for fragments with its payload added.
    ///
    /// The caller takes frames from the decoder and returns it with ``finishFragment(_:on:)``.
    package mutating func beginFragment(_ payload: Span<UInt8>, on link: LinkID) -> FrameDecoder {
        var decoder = FrameDecoder(maximumPayloadByteCount: configuration.maximumPayloadByteCount)
        let byteCount = payload.count
        let acknowledgementCount = links.update(link.key) { link in
            if let kept = link.fragments.lendDecoder() { decoder = kept }
            // These bytes were credited as other traffic on arrival; undo that, or the two bulk queues would widen each other's windows.
            link.bulk.noteOtherTraffic(byteCount: -byteCount)
            return link.fragments.noteFragment(byteCount: byteCount)
        }
        for _ in 0..<(acknowledgementCount ?? 0) {
            let kind = HandshakeKind.fragmentAcknowledgement
            _ = append(kind: kind, on: link, .signOfLife, unansweredSince: nil) { _ in }
        }
        decoder.append(payload)
        return decoder
    }

    /// Ends what ``beginFragment(_:on:)`` began.
    package mutating func finishFragment(_ decoder: consuming FrameDecoder, on link: LinkID) {
        var returned = Optional(decoder)
        _ = links.update(link.key) { $0.fragments.takeBack(returned.take()) }
    }

    /// Handles any other frame whose kind is below ``HandshakeKind/firstUpperKind``.
    ///
    /// - Returns: the loss of the link, when the peer turned this node down or broke the handshake.
    package mutating func receiveHandshake(
        kind: UInt8, payload: Span<UInt8>, on link: LinkID, at now: Instant, into effects: inout [LinkEffect]
    ) -> LostLink? {
        switch kind {
        case HandshakeKind.welcome:
            var peerSettings: SharedSettings?
            do throws(LinkRefusal) {
                let hello = try Hello.decode(payload)
                peerSettings = hello.identity.settings
                try hello.check(for: local, provenNames: provenNames(on: link))
                try welcome(hello, on: link, at: now)
                return nil
            } catch {
                let conflicting = error == .otherSettings ? peerSettings : nil
                report(.refusedPeer(error), of: link, conflicting, into: &effects)
                return lose(link, reason: .refused(error), at: now, into: &effects)
            }
        case HandshakeKind.refusal:
            let notice = RefusalNotice.decode(payload)
            statistics.refusedAttemptCount += 1
            report(.refusedByPeer(notice), of: link, notice.settings, into: &effects)
            return lose(link, reason: .refused(notice.refusal), at: now, into: &effects)
        case HandshakeKind.ping where isEstablished(link):
            pong(on: link)
            return nil
        case HandshakeKind.pong where isEstablished(link):
            return nil
        case HandshakeKind.fragmentAcknowledgement where isEstablished(link):
            _ = links.update(link.key) { $0.bulk.noteAcknowledgement() }
            return nil
        default:
            return lose(link, reason: .damaged, at: now, into: &effects)
        }
    }

    /// Removes a failed link, and tells the driver to close it.
    package mutating func lose(
        _ link: LinkID, reason: LostLink.Reason, at now: Instant, into effects: inout [LinkEffect]
    ) -> LostLink? {
        if reason == .damaged { report(.damaged, of: link, into: &effects) }
        guard let lost = closed(link, reason: reason, at: now) else { return nil }
        if reason == .damaged { statistics.damagedLinkCount += 1 }
        effects.append(.close(link))
        return lost
    }

    // MARK: Private

    /// Sends a pong, which expects no answer, because idle peers would otherwise ping each other for ever.
    private mutating func pong(on link: LinkID) {
        _ = append(kind: HandshakeKind.pong, on: link, .message, unansweredSince: nil) { _ in }
    }

    private func provenNames(on link: LinkID) -> [MemberURI]? {
        links.read(link.key) { $0.provenNames } ?? nil
    }

    mutating func open(
        _ address: NodeAddress, at now: Instant, into effects: inout [LinkEffect]
    ) -> LinkID? {
        guard routes.mayAttempt(address, at: now) else { return nil }
        var link = Link(address: address, phase: .connecting, openedAt: now)
        // The silence carries over, or each new attempt would make requests wait again for a member that is cut off.
        link.probedAt = routes[silenceAt: address]
        link.decoder = FrameDecoder(maximumPayloadByteCount: configuration.maximumPayloadByteCount)
        let id = LinkID(links.insert(link))
        routes.add(id, to: address, at: now)
        effects.append(.open(id, address))
        watch(id)
        return id
    }

    private mutating func welcome(_ hello: Hello, on link: LinkID, at now: Instant) throws(LinkRefusal) {
        let isExpected = links.update(link.key) { link -> Bool in
            guard case .greeting = link.phase else { return false }
            link.phase = .established(hello.identity.node)
            link.capabilities = hello.identity.capabilities
            link.unansweredSince = link.output.byteCount == 0 ? nil : now
            return true
        }
        guard isExpected == true, let address = address(of: link) else { throw .malformedHello }
        watch(link)
        routes.succeeded(address)
        unflushed.append(link)
    }

    private func report(
        _ trouble: LinkReport.Trouble, of link: LinkID, _ peerSettings: SharedSettings? = nil,
        into effects: inout [LinkEffect]
    ) {
        guard let address = address(of: link) else { return }
        let conflict = peerSettings.flatMap { SettingsConflict(local: local.settings, peer: $0) }
        let report = LinkReport(trouble, address: address, cluster: local.cluster, conflict: conflict)
        effects.append(.report(report))
    }

    private func greeting(kind: UInt8) -> [UInt8] {
        var writer = WireWriter()
        writer.writeFrame(kind: kind) { Hello(identity: local, lane: lane).encode(into: &$0) }
        return writer.takeBytes()
    }
}
