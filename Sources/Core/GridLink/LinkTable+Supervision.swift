import GridCollections
package import GridDeterminism
package import GridIdentity

/// Timeouts for handshakes and for silent peers.
extension LinkTable {
    /// How long the check of a silent connection may be delayed when no other event wakes the driver.
    ///
    /// A thread that sends messages wakes up often anyway, so it is rarely woken for this check alone.
    private static let timerSlack: Duration = .seconds(1)

    /// Closes and returns the connections whose handshake has timed out or whose peer has been silent for too long.
    ///
    /// A healthy peer may have nothing to send. So it is pinged after half of the silence limit, and only a connection that is
    /// really broken counts as silent.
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

    /// Pings the member at `address`, unless a probe of it is pending.
    ///
    /// While the connection is being made, its handshake serves as the probe. All connections to the member are pinged, so that an
    /// idle one does not count as healthy when a silent one is closed. `start` is the beginning of an earlier silence to continue.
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

    /// Probes every connection to `address` that has no pending probe; the member counts as silent from `start` until it answers.
    mutating func probeLinks(to address: NodeAddress, since start: Instant, at now: Instant) {
        for link in routes.links(to: address) where links.read(link.key, { $0.probedAt == nil }) == true {
            _ = links.update(link.key) { $0.probedAt = start }
            guard isEstablished(link) else { continue }
            _ = append(kind: HandshakeKind.ping, on: link, .signOfLife, unansweredSince: now) { _ in }
        }
    }

    /// When the unanswered ``probe(_:at:)`` of the member at `address` began; `nil` if there is none.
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

    /// Starts checking a connection for timeouts, if it waits for a handshake or an answer.
    mutating func watch(_ id: LinkID) {
        guard links.read(id.key, { $0.isWatched }) == false, keepWatching(id) else { return }
        watched.append(id)
    }

    /// Returns whether a connection has a deadline, and schedules the next supervision in time for it.
    private mutating func keepWatching(_ id: LinkID) -> Bool {
        let configuration = configuration
        let waiting = links.update(id.key) { link -> (deadline: Instant, isEstablished: Bool)? in
            let deadline = link.deadline(configuration)
            link.isWatched = deadline != nil
            return deadline.map { ($0, link.phase.isEstablished) }
        }
        guard let (deadline, isEstablished) = waiting ?? nil else { return false }
        supervisableAt = min(supervisableAt ?? deadline, deadline)
        let latest = isEstablished ? deadline + Self.timerSlack : deadline
        nextDeadline = min(nextDeadline ?? latest, latest)
        return true
    }
}
