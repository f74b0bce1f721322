import GridReplication

/// Replies to commands that list keys, such as `SCAN`.
extension ClientState {
    /// Limits a listing or count to this node's share of the slots in cluster mode, where clients ask every master and combine the results.
    func scoped(_ clusterQuery: ClusterQuery) -> ClusterQuery {
        configuration.isCluster ? .share(clusterQuery) : clusterQuery
    }

    /// Writes a `SCAN` reply: the next cursor, and the keys of this page without duplicates.
    mutating func writePage(_ findings: ClusterQueryResults, matching pattern: KeyPattern) {
        reply.beginArray(count: 2)
        reply.writeBulk("\(findings.next?.rawValue ?? 0)")
        writeKeys(findings, matching: pattern)
    }

    /// Writes each matching key once; several members may have named it.
    mutating func writeKeys(_ findings: ClusterQueryResults, matching pattern: KeyPattern) {
        var seen: Set<[UInt8]> = []
        let keys = findings.keys.filter { seen.insert($0).inserted }.compactMap { pattern.key(named: $0) }
        reply.beginArray(count: keys.count)
        for key in keys { reply.writeBulk(key) }
    }
}
