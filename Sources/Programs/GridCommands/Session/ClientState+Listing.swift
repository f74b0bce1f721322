import GridReplication

/// Replies to what was found among all keys.
extension ClientState {
    /// Limits a list or a count to this node's slots where clients of Redis Cluster ask every master and add up.
    func scoped(_ clusterQuery: ClusterQuery) -> ClusterQuery {
        configuration.isCluster ? .share(clusterQuery) : clusterQuery
    }

    /// Writes where the list goes on, and the keys of this part of it, each once.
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
