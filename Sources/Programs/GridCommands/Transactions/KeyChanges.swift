import GridCollections
import GridIdentity
import GridReplication

/// The keys that a ``Workspace`` has created or deleted, which the members do not know of when they list, count or draw keys.
struct KeyChanges {
    private var created: [[UInt8]] = []
    private var deleted: [[UInt8]] = []
    /// The keys that are left out wherever a member names them.
    private var hidden: Set<[UInt8]> = []

    mutating func add(_ key: [UInt8], existed: Bool, exists: Bool) {
        hidden.insert(key)
        if exists { created.append(key) } else if existed { deleted.append(key) }
    }

    static func canAmend(_ clusterQuery: ClusterQuery) -> Bool {
        switch clusterQuery {
        case .list, .count, .draw: true
        case .share(let whole, let slots): slots == nil && canAmend(whole)
        case .member, .syncStatus, .snapshots, .flush, .invalidate, .changes, .delivery, .visibility: false
        }
    }

    /// Applies the changes to what the members have found; a listing has the created keys on its last page.
    func amend(_ found: inout ClusterQueryResults, of clusterQuery: ClusterQuery) {
        switch clusterQuery {
        case .share(let whole, _):
            amend(&found, of: whole)
        case .count:
            let isCounted = { (key: [UInt8]) in KeySpace(of: key.span) == .zero }
            found.keyCount = max(
                0, found.keyCount + created.count(where: isCounted) - deleted.count(where: isCounted))
        case .draw:
            found.keys.removeAll(where: hidden.contains)
            if found.keys.isEmpty { found.keys = Array(created.prefix(1)) }
        case .list(_, _, let pattern):
            found.keys.removeAll(where: hidden.contains)
            if found.next == nil { found.keys += created.filter { pattern?.matches($0.span) ?? true } }
        case .member, .syncStatus, .snapshots, .flush, .invalidate, .changes, .delivery, .visibility:
            break
        }
    }
}
