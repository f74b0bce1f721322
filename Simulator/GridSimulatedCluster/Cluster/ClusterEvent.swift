package import GridDeterminism
package import GridIdentity
package import GridNode
package import GridReplication

/// Something that happens in the simulation at an instant.
package enum ClusterEvent {
    /// A state machine asked to be woken.
    case wake(MemberLife, Machine, at: Instant)
    /// Another thread of the process tells a data plane something.
    case mail(MemberLife, plane: Int, PlaneMail)
    /// A request to connect reaches the other node.
    case connectRequest(Connection)
    /// The client learns that its connection stands.
    case connected(Connection)
    /// Bytes arrive at the end of a stream.
    case arrival(Connection, stream: Int)
    /// A copy of a datagram arrives.
    case datagram(Datagram, damagedBit: Int?)
    /// One end learns that the connection is broken.
    case reset(Connection, Connection.Side)
    /// A client issues its next request.
    case request(client: Int)
    /// Anything else, such as the next step of a client, a fault or an inspection.
    case step(() -> Void)
    /// The ways of a flap go down or come up again.
    case turn(flap: Int, isDown: Bool)
    /// A member starts a new life.
    case start(member: Int)
    /// A suspended process goes on.
    case resume(member: Int)
    /// A slow machine has done what it was at, and turns to the next event.
    case proceed(member: Int, Machine)
    /// A process that leaves looks whether it may end.
    case departure(MemberLife, timesOutAt: Instant)
    /// The host name of a seed was looked up.
    case lookedUp(MemberLife, NodeAddress)
    /// A data plane tells the control plane of a member that places the slots otherwise.
    case dissent(MemberLife, NodeAddress)
    /// A store looks for expired entries.
    case sweep(MemberLife)
    /// The thread for background work takes a step.
    case upkeep(MemberLife)
}

/// What a data plane is told by other threads of its process.
package enum PlaneMail {
    case ownership(Ownership)
    case wokenOutbox(Outbox)
    case compared(ComparisonResult)
    case wokenWaiter(LockWaiter)
    /// The iteration of its loop ends.
    case requestBatches
}
