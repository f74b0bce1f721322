package import GridIdentity

/// What the driver must do for a ``Membership``.
package enum MembershipEffect: Hashable, Sendable {
    /// Send a message to an address; delivery is not guaranteed.
    case send([UInt8], to: NodeAddress)
    /// Stop sending over inbound connections that claim this address, because their peer may not be the process that listens there.
    case distrust(NodeAddress)
    /// Look up the host name of a seed, and report with ``Membership/found(_:at:now:into:)``.
    case lookUp(NodeAddress)
    /// The view of the cluster changed.
    indirect case changed(MemberChange)
}

/// The effects of one or more calls, in order: a buffer that the driver owns and reuses.
package struct MembershipEffects: ~Copyable, Sendable {
    /// The effects that have not been performed.
    package private(set) var pending: [MembershipEffect] = []

    package init() {}

    /// Performs and forgets all effects.
    package mutating func drain(_ perform: (MembershipEffect) -> Void) {
        for effect in pending { perform(effect) }
        pending.removeAll(keepingCapacity: true)
    }

    mutating func append(_ effect: MembershipEffect) {
        pending.append(effect)
    }
}
