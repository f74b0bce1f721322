package import GridVersioning

/// Checks that what all owners had replaced or deleted does not come back.
///
/// A version counts once all owners know of it, or of something newer, in a part of the cluster that has most of its members: what the
/// smaller part does may be undone when the two were apart for longer than deletions are remembered. Like every write it may be lost
/// with the last process that knows of it; an older value that a former owner still had is then the newest there is.
///
/// The inspector excuses an older value if the run had a fault, a process has ended, and a store has evicted the newer version.
/// The process that ended may have been the only one to know that the owner had missed that version.
///
/// The consistency model also permits two other cases. A delete older than `tombstone_grace` may be undone if no side had a
/// majority, or if all nodes that knew of it were cut off from that side. A write accepted by a node that no other knew yet may
/// outlive a delete by the others.
package struct ReturnChecker {
    /// The latest deletions that were acknowledged, and of which not all owners were seen to know.
    private var deletions: [Version?]
    private var reached: [Version?]

    package init(keyCount: Int) {
        deletions = Array(repeating: nil, count: keyCount)
        reached = deletions
    }

    /// The version behind which no owner may fall any more, if there is one.
    package subscript(key: Int) -> Version? { reached[key] }

    package mutating func acknowledge(deletion version: Version, of key: Int) {
        deletions[key] = max(deletions[key] ?? version, version)
    }

    /// All owners in the greater part hold these versions; whoever has none may have forgotten a deletion already.
    package mutating func note(_ key: Int, heldByAll versions: [Version?]) {
        let held = versions.compactMap(\.self)
        let deletion = deletions[key].flatMap { deletion in
            held.allSatisfy { $0 >= deletion } ? deletion : nil
        }
        guard let known = held.count == versions.count ? held.min() : deletion else { return }
        if deletion != nil { deletions[key] = nil }
        reached[key] = max(reached[key] ?? known, known)
    }

    /// Somebody who held a version has ended, has given it up or cannot be reached for good; the others may know of nothing as new.
    package mutating func lose(_ key: Int, _ held: Version?, leaving others: [Holding]) {
        if held == deletions[key], !others.contains(where: { $0.version == held }) { deletions[key] = nil }
        guard let version = reached[key], let held, held >= version,
            !others.contains(where: { other in other.version.map { $0 >= version } ?? false })
        else { return }
        reached[key] = nil
    }

    /// Nobody is left to stand for what was deleted and has been forgotten, whether all owners were seen to know of it or not.
    package mutating func loseForgotten(_ key: Int, leaving others: [Holding]) {
        for version in [deletions[key], reached[key]] { lose(key, version, leaving: others) }
    }

    /// Looks at what an owner holds while everybody has had the time to compare copies.
    package func check(_ holding: Holding, of key: Int) -> String? {
        guard let version = reached[key], holding.isLive, let held = holding.version, held < version
        else { return nil }
        return "all owners of key-\(key) knew of \(version), but an older value was resurrected: \(holding)"
    }
}
