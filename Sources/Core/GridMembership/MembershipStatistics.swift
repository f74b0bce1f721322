/// The counters of a ``Membership`` since it was created, which only increase.
package struct MembershipStatistics: Hashable, Sendable {
    /// Messages sent, of all kinds.
    package internal(set) var sentMessageCount: UInt64 = 0
    /// Bytes in those messages.
    package internal(set) var sentByteCount: UInt64 = 0
    /// Messages that were understood.
    package internal(set) var receivedMessageCount: UInt64 = 0
    /// Messages that were refused because they are damaged.
    package internal(set) var malformedMessageCount: UInt64 = 0
    /// Messages of a kind that only a newer version knows.
    package internal(set) var unknownMessageCount: UInt64 = 0
    /// Probes begun.
    package internal(set) var probeCount: UInt64 = 0
    /// Probes for which other members were asked to try.
    package internal(set) var indirectProbeCount: UInt64 = 0
    /// Probes without any answer.
    package internal(set) var failedProbeCount: UInt64 = 0
    /// Requests to probe for another member that were refused because too many were pending.
    package internal(set) var refusedRelayCount: UInt64 = 0
    /// Times the local node raised its incarnation because others believed it to be failing.
    package internal(set) var refutationCount: UInt64 = 0
    /// Times the local node took an epoch above that of a former process, whose clock was ahead.
    package internal(set) var renewalCount: UInt64 = 0
    /// Members that this node declared dead because their suspicion timed out.
    package internal(set) var declaredDeathCount: UInt64 = 0
    /// Times this node stalled for so long that it extended its probe and suspicion timeouts.
    package internal(set) var stallCount: UInt64 = 0
    /// Times this node held itself down after it was declared dead.
    package internal(set) var holdDownCount: UInt64 = 0
    /// Push-pull exchanges that this node started.
    package internal(set) var comparisonCount: UInt64 = 0
    /// Messages and claims that showed two processes using the same name or address.
    package internal(set) var nameConflictCount: UInt64 = 0
    /// Claims refused because a newer node has the address.
    package internal(set) var addressConflictCount: UInt64 = 0
    /// Claims rejected for an implausibly high incarnation, and messages rejected because the peer may not use the sender's name.
    package internal(set) var implausibleClaimCount: UInt64 = 0
    /// Members refused because the list is full.
    package internal(set) var refusedMemberCount: UInt64 = 0

    package init() {}
}

/// The current status of a ``Membership``.
package struct MembershipCondition: Hashable, Sendable {
    /// The node's local health, from 0 (healthy) to ``LocalHealth/worstScore``.
    package var healthScore = 0
    /// The number of members with an update waiting to be gossiped.
    package var rumorCount = 0
    /// How many members are suspected.
    package var suspicionCount = 0
    /// Whether the node is held down: it was declared dead, and rejoins only after its probes have succeeded for a while.
    package var isHeldDown = false
    /// Whether the node is quarantined and owns no slots, because processes of its name keep crashing.
    package var isOnTrial = false

    package init(
        healthScore: Int = 0, rumorCount: Int = 0, suspicionCount: Int = 0, isHeldDown: Bool = false,
        isOnTrial: Bool = false
    ) {
        self.healthScore = healthScore
        self.rumorCount = rumorCount
        self.suspicionCount = suspicionCount
        self.isHeldDown = isHeldDown
        self.isOnTrial = isOnTrial
    }
}
