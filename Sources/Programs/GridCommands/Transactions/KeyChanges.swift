import GridCollections
import GridIdentity
import GridReplication

/// The keys that a ``Workspace`` has created or found absent, for which it overrules what the members list, count or draw.
struct KeyChanges {
    private var created: [[UInt8]] = []
    /// The keys that are left out wherever a member names them.
    private var hidden: Set<[UInt8]> = []
    /// By how many keys database 0 has grown.
    private var growth = 0

    mutating func add(_ key: [UInt8], existed: Bool, exists: Bool) {
        if !exists || !existed { hidden.insert(key) }
        if exists, !existed { created.append(key) }
        if exists != existed, KeySpace(of: key.span) == .zero { growth += exists ? 1 : -1 }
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
            found.keyCount = max(0, found.keyCount + growth)
        case .draw:
            found.keys.removeAll(where: hidden.contains)
        case .list(_, _, let pattern):
            found.keys.removeAll(where: hidden.contains)
            if found.next == nil { found.keys += created.filter { pattern?.matches($0.span) ?? true } }
        case .member, .syncStatus, .snapshots, .flush, .invalidate, .changes, .delivery, .visibility:
            break
        }
    }
}
