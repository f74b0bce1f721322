private import GridNode
private import GridReplication

extension SidecarConfiguration {
    /// Gives `read_from_primary` its default unless it is set: true, except beside a setting that it would defeat.
    package mutating func chooseReads() { chooseReads(hasReplicaPort: resp.replicaAddress != nil) }

    mutating func chooseReads(hasReplicaPort: Bool) {
        guard origin(of: "read_from_primary") == .standard else { return }
        member.readsFromPrimary =
            !hasReplicaPort && member.nearCache.capacity == 0 && replication.writeConcern != .local
    }
}
