import GridCollections
package import GridDeterminism
package import GridIdentity

/// Connections that never come about, and peers that fall silent.
extension LinkTable {
    /// How much later than it could be a silent connection is looked at, if nobody is awake before.
    ///
    /// Whoever sends messages is awake often enough, so hardly anybody is woken for this alone.
    private static let patience: Duration = .seconds(1)

    /// Looks for connections that never came about and for peers that fell silent.
    ///
    /// A peer may have nothing to say to what it was sent. Halfway to the limit it is asked for a sign of life, so
    /// only a connection that is really broken counts as silent.
    ///
    /// - Complexity: O(connections that wait for something), and idle ones cost nothing.
    package mutating func superviseLinks(at now: Instant, into effects: inout [LinkEffect]) -> [LostLink] {
        guard let due = supervisableAt, due <= now else { return [] }
        supervisableAt = nil
        nextDeadline = nil
        var lost: [LostLink] = []
        let (candidates, configuration) = (watched, configuration)
        watched.removeAll(keepingCapacity: true)
        for link in candidates {
            if let reason = links.read(link.key, { $0.reasonToGiveUp(at: now, configuration) }) ?? nil {
                if let loss = lose(link, reason: reason, at: now, into: &effects) { lost.append(loss) }
                continue
            }
            pingIfSilent(link, at: now)
            if keepWatching(link) { watched.append(link) }
        }
        // Connections that become due one after the other are looked at together.
        supervisableAt = supervisableAt.map { max($0, now + .milliseconds(250)) }
        nextDeadline = nextDeadline.map { max($0, now + .milliseconds(250)) }
        return lost
    }

    /// Asks the member at `address` for a sign of life, unless that question is open.
    ///
    /// While the connection is being made, its handshake is the question. All connections to the member are asked: when a silent one
    /// is given up, the next must not count as sound for having been idle. `start` continues an earlier silence.
    package mutating func probe(
        _ address: NodeAddress, since start: Instant? = nil, at now: Instant, into effects: inout [LinkEffect]
    ) {
        guard let link = usableLink(to: address) ?? open(address, at: now, into: &effects),
            links.read(link.key, { $0.probedAt == nil }) == true
        else {
            return
        }
        probeLinks(to: address, since: start ?? now, at: now)
    }

    /// Asks on every connection to `address` that has no open question; the member counts as silent from `start` until it answers.
    mutating func probeLinks(to address: NodeAddress, since start: Instant, at now: Instant) {
        for link in routes.links(to: address) where links.read(link.key, { $0.probedAt == nil }) == true {
            _ = links.update(link.key) { $0.probedAt = start }
            guard isEstablished(link) else { continue }
            _ = append(kind: HandshakeKind.ping, on: link, .signOfLife, unansweredSince: now) { _ in }
        }
    }

    /// Since when the member at `address` has left a ``probe(_:at:)`` without any sign of life.
    package func probeStart(at address: NodeAddress) -> Instant? {
        usableLink(to: address).flatMap { links.read($0.key) { $0.probedAt } ?? nil }
    }

    private mutating func pingIfSilent(_ link: LinkID, at now: Instant) {
        let configuration = configuration
        let isSilent = links.update(link.key) { link -> Bool in
            guard link.phase.isEstablished, !link.isPinged, let deadline = link.deadline(configuration) else {
                return false
            }
            link.isPinged = deadline <= now
            return link.isPinged
        }
        guard isSilent == true else { return }
        _ = append(kind: HandshakeKind.ping, on: link, .signOfLife, unansweredSince: nil) { _ in }
    }

    /// Begins to look after a connection that waits for something.
    mutating func watch(_ id: LinkID) {
        guard links.read(id.key, { $0.isWatched }) == false, keepWatching(id) else { return }
        watched.append(id)
    }

    /// Returns whether a connection has to be looked after, and makes sure that it is in time.
    private mutating func keepWatching(_ id: LinkID) -> Bool {
        let configuration = configuration
        let waiting = links.update(id.key) { link -> (deadline: Instant, isEstablished: Bool)? in
            let deadline = link.deadline(configuration)
            link.isWatched = deadline != nil
            return deadline.map { ($0, link.phase.isEstablished) }
        }
        guard let (deadline, isEstablished) = waiting ?? nil else { return false }
        supervisableAt = min(supervisableAt ?? deadline, deadline)
        let latest = isEstablished ? deadline + Self.patience : deadline
        nextDeadline = min(nextDeadline ?? latest, latest)
        return true
    }
}
