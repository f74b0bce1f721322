import GridDeterminism
import GridIdentity

/// Decides which request of a connection a draining node answers with `MOVED`.
///
/// One `MOVED` makes a cluster client refresh its slot map, and it is an error for a plain client. The two cannot be told apart for
/// sure, so a connection is redirected for one slot only, and not at all if it mostly asks for the slots of other nodes.
struct DrainRedirection: Sendable {
    /// How long the slot stays redirected, so that a later request for a key cannot overtake the one that the client resends.
    private static let duration = Duration.milliseconds(250)

    private var redirected: (slot: KeySlot, until: WallTime)?
    /// The requests for slots of this node, minus twice those for others.
    private var evidence = 0
    private var drainNumber = 0

    /// Returns whether to redirect a request for `slot`; `isLast` means that the client has sent nothing after it.
    mutating func redirects(
        _ slot: KeySlot, of drain: ClientRouting.Drain, isLast: Bool, isClusterClient: Bool, at now: WallTime
    ) -> Bool {
        if exchange(&drainNumber, with: drain.number) != drain.number { (redirected, evidence) = (nil, 0) }
        if let redirected { return redirected.slot == slot && now < redirected.until }
        evidence += drain.slots.contains(slot) ? 1 : -2
        guard isLast, isClusterClient || evidence > 0 && drain.slots.contains(slot) else { return false }
        redirected = (slot, now + Self.duration)
        return true
    }
}

extension ClientState {
    /// Writes `MOVED` instead of the reply to a request, if the node drains and the client is to be sent away now.
    mutating func isSentAway(with request: RESPRequest, in table: CommandTable, isLast: Bool) -> Bool {
        guard let drain = facilities.routing.drain, configuration.dialect == .redis, !reply.isMuted,
            transaction.watchedKeys.isEmpty,
            let index = table.specification(of: request)?.keys.indices(in: request).min()
        else { return false }
        let slot = KeySlot(of: request.span(at: index))
        var redirection = drainRedirection
        let isRedirected = redirection.redirects(
            slot, of: drain, isLast: isLast, isClusterClient: isClusterClient || configuration.isReplicaPort,
            at: now)
        guard isRedirected else {
            drainRedirection = redirection
            return false
        }
        guard let master = drain.master(slot) else { return false }
        drainRedirection = redirection
        reply.writeError(ClusterTopology.redirection(of: slot, to: master))
        return true
    }
}
