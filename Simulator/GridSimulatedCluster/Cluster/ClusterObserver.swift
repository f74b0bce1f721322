package import GridDeterminism
package import GridIdentity
package import GridMembership
package import GridNode
package import GridReplication

/// The clients and checkers of a scenario, which a ``SimulatedCluster`` calls within the event that concerns them.
package protocol ClusterObserver: AnyObject {
    /// The cluster has checked a case of one of its own rules; `finding` says what is wrong with it.
    func checked(_ rule: Violation.Rule, finding: String?)
    func willInflict(_ fault: Fault)

    // MARK: Processes

    func began(_ life: MemberLife)
    func willEndLife(of member: SimulatedMember)
    func ended(_ life: MemberLife)
    /// The process stands still for `pause`, or has become slow if that is zero.
    func delayed(_ member: SimulatedMember, pause: Duration)
    /// A data plane has sent or received messages; only called if the layout ``ClusterLayout/hasLimitedCapacity``.
    func spent(messageCount: Int, byteCount: Int, on plane: Int, of life: MemberLife)

    // MARK: Views and slots

    func changed(_ change: MemberChange, seenBy life: MemberLife)
    /// The process has published a placement.
    func placed(by life: MemberLife, gainedSlotCount: Int)
    /// The process has discarded the old entries of `slots`, or of all slots if that is `nil`.
    func discardedOldEntries(of slots: SlotSet?, by life: MemberLife)
    /// The process has dropped slots that it no longer owns.
    func dropped(_ slots: SlotSet, by life: MemberLife)

    // MARK: Clients

    func issueRequest(ofClient client: Int)
    /// Returns whether the answer was for one of the observer's own calls.
    func take(_ completed: CompletedOperation, from life: MemberLife, plane: Int) -> Bool
    func take(_ completed: CompletedQuery, from life: MemberLife, plane: Int) -> Bool
    /// Takes the answer to an operation that the observer has entered in ``MemberLife/PlaneBox/operations``.
    func finish(_ operation: Int, with answer: CacheAnswer)
}

/// Takes down the traffic and the event log of a ``SimulatedCluster``, for a page about the run.
package protocol ClusterRecorder: AnyObject {
    func noted(_ entry: TimelineEntry)
    func waysChanged()
    func written(_ bytes: [UInt8], on connection: Connection, from side: Connection.Side, at time: Instant)
    func arrived(byteCount: Int, on connection: Connection, stream: Int, at time: Instant)
    func sent(_ datagram: Datagram)
    /// The datagram has arrived, or is lost if `arrivedAt` is `nil`.
    func settled(_ datagram: Datagram, arrivedAt: Instant?)
}
