import GridDeterminism
import GridIdentity

/// The probes that this node carries out for members that did not hear from the target themselves.
struct RelayedProbes {
    private struct Relay {
        let target: NodeID
        /// The number that the target's answer will carry.
        let sequence: UInt32
        /// The number by which the requester recognises the answer.
        let requesterSequence: UInt32
        let requester: NodeAddress
        /// When the requester is told that the target is silent.
        var expiresAt: Instant
    }

    private static let maximumCount = 256

    private var relays: [Relay] = []

    var deadline: Instant { relays.reduce(.distantFuture) { min($0, $1.expiresAt) } }

    /// Pings `target` for another member.
    mutating func begin(
        _ target: NodeID, at address: NodeAddress, for requester: NodeAddress, sequence: UInt32,
        nackTimeout: Duration, _ context: inout MembershipContext
    ) {
        guard relays.count < Self.maximumCount else { return context.statistics.refusedRelayCount += 1 }
        let relay = Relay(
            target: target, sequence: context.takeSequence(), requesterSequence: sequence,
            requester: requester, expiresAt: context.now + nackTimeout)
        relays.append(relay)
        let place = context.table.place(named: target.name)
        context.send(.ping(sequence: relay.sequence), to: address, about: place)
    }

    /// Forwards the target's answer to the member that requested the probe, if there is one.
    mutating func receivedAnswer(from target: NodeID, to sequence: UInt32, _ context: inout MembershipContext)
    {
        guard let index = relays.firstIndex(where: { $0.sequence == sequence && $0.target == target })
        else { return }
        let relay = relays.remove(at: index)
        context.send(
            .relayedAcknowledgement(sequence: relay.requesterSequence), to: relay.requester,
            about: context.table.place(named: target.name))
    }

    /// Sends a negative acknowledgement for each relayed probe that has timed out, and removes the probe.
    mutating func expire(_ context: inout MembershipContext) {
        let now = context.now
        for relay in relays where relay.expiresAt <= now && context.configuration.isLifeguardEnabled {
            let place = context.table.place(named: relay.target.name)
            let wasRefused = place.map { context.table[$0].isRefusing(at: now) } ?? false
            context.send(
                .negativeAcknowledgement(sequence: relay.requesterSequence, wasRefused: wasRefused),
                to: relay.requester)
        }
        relays.removeAll { $0.expiresAt <= now }
    }

    /// Times out the probes of `target` at once, because the connection is lost and no answer can arrive.
    mutating func lostConnection(to target: NodeID, at now: Instant) {
        for index in relays.indices where relays[index].target == target { relays[index].expiresAt = now }
    }

    /// Extends the deadlines of all relayed probes, because this node has stalled.
    mutating func postpone(by duration: Duration) {
        for index in relays.indices { relays[index].expiresAt = relays[index].expiresAt + duration }
    }

    func checkInvariants() {
        precondition(relays.count <= Self.maximumCount, "\(relays.count) relays are too many")
    }
}
