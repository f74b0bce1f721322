import GridDeterminism
import GridIdentity
import GridLink

/// Decides how long the last member to try a silent primary waits, before a stand-in executes a request that depends on its entry.
///
/// A primary that is only paused holds acknowledged changes that no stand-in can see. So it gets two failover timeouts, also when
/// the entry node and this node began to wait at the same time.
struct PrimaryGrace {
    private let timeout: Duration
    /// The time that a request keeps for its stand-in.
    private let reserve: Duration
    /// The unanswered probes of primaries for which some request has waited long enough.
    private var expired: [(address: NodeAddress, probedAt: Instant)] = []

    init(_ configuration: DataPlaneConfiguration) {
        (timeout, reserve) = (configuration.failoverTimeout, configuration.longestRoundTrip * 2)
    }

    /// Whether the request has to wait longer for the primary at `address`.
    mutating func holds(
        _ forwarded: borrowing ForwardedRequest, for address: NodeAddress, over rpc: borrowing PeerRPC,
        at now: Moment
    ) -> Bool {
        guard rpc.isSilent(address, at: now), let probedAt = rpc.links.probeStart(at: address),
            now.instant < probedAt + timeout * 2, !expired.contains(where: { $0 == (address, probedAt) })
        else { return false }
        // A peer has waited for one timeout before it sent the request here.
        guard now.instant < forwarded.beganAt + timeout * (forwarded.isForUser ? 2 : 1) else {
            expired.removeAll { [timeout] in $0.probedAt + timeout * 2 <= now.instant }
            expired.append((address, probedAt))
            return false
        }
        return !forwarded.operation.isBlind && !forwarded.operation.isPlainRead
            && now.instant + reserve < forwarded.endsAt
    }
}
