import GridIdentity
private import GridNode
import GridPlacement
import GridReplication

// Commands for Redis Cluster clients, which route each request to an owner of its key themselves.
extension CommandTable {
    static func tellSlots(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try describeCluster(&client, as: .slots)
    }

    static func tellShards(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try describeCluster(&client, as: .shards)
    }

    static func tellNodes(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try describeCluster(&client, as: .nodes)
    }

    static func summarizeCluster(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try describeCluster(&client, as: .summary)
    }

    static func tellNodeID(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try describeCluster(&client, as: .localID)
    }

    static func tellShardID(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try describeCluster(&client, as: .localShardID)
    }

    private static func describeCluster(
        _ client: inout ClientState, as form: ClusterTopology.Form
    ) throws(CommandError) -> CommandOutcome {
        try requireCluster(client)
        if form.namesMasters {
            (client.isClusterClient, client.followsRedirections) = (true, client.configuration.redirects)
        }
        return .administer(.describeCluster(as: form))
    }

    /// Redirects the client with `MOVED`, or returns `nil` to execute `request`; `isLast` means that no request follows it yet.
    @inline(__always)
    func redirection(of request: RESPRequest, isLast: Bool, _ client: inout ClientState) -> CommandOutcome? {
        if !client.facilities.supervision.isIdle, client.isSentAway(with: request, in: self, isLast: isLast) {
            return .replied
        }
        return client.followsRedirections && isLast ? redirection(of: request, &client) : nil
    }

    /// Sends a client to the owner of the first key that `request` reads, unless this node is one.
    ///
    /// A client is redirected once per placement, so nodes that disagree cannot send it back and forth. Writes are always forwarded
    /// instead, because a write that the client resends could be reordered with later ones.
    private func redirection(of request: RESPRequest, _ client: inout ClientState) -> CommandOutcome? {
        guard let (slot, placement) = redirectedSlot(of: request, client) else { return nil }
        client.placementOfRedirection = placement
        return .administer(.describeCluster(as: .redirection(slot)))
    }

    /// Returns the slot to redirect `request` for and the current placement's fingerprint, or `nil` if no redirection is due.
    func redirectedSlot(of request: RESPRequest, _ client: borrowing ClientState) -> (KeySlot, UInt64)? {
        guard let command = specification(of: request), command.flags.contains(.readsOnly),
            !client.reply.isMuted,
            let index = command.keys.indices(in: request).min(), let replica = client.facilities.replica
        else { return nil }
        let (slot, placement) = (KeySlot(of: request.span(at: index)), replica.ownership.table.fingerprint)
        return !replica.owns(slot) && client.placementOfRedirection != placement ? (slot, placement) : nil
    }

    static func tellKeySlot(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try requireCluster(client)
        client.reply.writeInteger(Int64(KeySlot(of: request.span(at: 2)).index))
        return .replied
    }

    /// `CLUSTER COUNTKEYSINSLOT`: what this node holds of a slot, which is nothing unless it is an owner.
    static func countKeysInSlot(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try requireCluster(client)
        guard let index = request.integer(at: 2) else { throw .notAnInteger }
        guard (0..<Int64(KeySlot.count)).contains(index) else { throw CommandError("ERR Invalid slot") }
        return .clusterQuery(.share(.count, slots: SlotSet([KeySlot(index: UInt16(index))]))) {
            findings, client in
            client.reply.writeInteger(Int64(findings.keyCount))
            return .replied
        }
    }

    /// `READONLY`, `READWRITE` and `ASKING`: every node answers for every key, whatever a client says before.
    static func acceptRouting(
        _ request: RESPRequest, _ client: inout ClientState
    ) throws(CommandError) -> CommandOutcome {
        try requireCluster(client)
        client.reply.writeOkay()
        return .replied
    }

    private static func requireCluster(_ client: ClientState) throws(CommandError) {
        guard client.configuration.isCluster else {
            throw CommandError("ERR This instance has cluster support disabled")
        }
    }
}
