import GridDeterminism
import GridIdentity
import GridNode
import GridPlacement
import GridReplication
import GridSimulatedCluster
import GridStore
import GridVersioning

/// Under any fault, a near copy ends within its lifetime after its source has replaced or evicted the entry, or that or the primary has ended.
struct NearCopyChecker {
    /// A copy that serves although its owner does not hold it.
    private struct Orphan {
        let member: NodeID
        let key: Int
        let version: Version
        let since: Instant
    }

    private var orphans: [Orphan] = []

    /// Looks at every copy that would serve now; returns a finding or `nil` for each.
    mutating func check(_ keys: [(bytes: [UInt8], slot: KeySlot)], in world: World) -> [String?] {
        let former = exchange(&orphans, with: [])
        var findings: [String?] = []
        for member in world.members {
            guard let life = member.life, life.replica.nearCache.byteCount > 0 else { continue }
            let (table, now) = (life.replica.ownership.table, member.moment(at: world.now))
            let bound = life.replica.nearCache.settings.lifetime
            for (key, (bytes, slot)) in keys.enumerated() {
                guard let copy = life.replica.nearCopy(ofKey: bytes.span, at: now),
                    let primary = table.primary(of: slot).map({ table.members[Int($0)].id })
                else { continue }
                let source =
                    life.replica.ownership.neighbor(in: slot).map { table.members[Int($0)].id } ?? primary
                let lives = world.members.lazy.compactMap(\.life)
                let owner = lives.contains { $0.id == primary } ? lives.first { $0.id == source } : nil
                guard owner?.replica.store.metadata(forKey: bytes.span, in: slot)?.version != copy.version
                else {
                    findings.append(nil)
                    continue
                }
                let orphan =
                    former.first { $0.member == life.id && $0.key == key && $0.version == copy.version }
                    ?? Orphan(member: life.id, key: key, version: copy.version, since: world.now)
                orphans.append(orphan)
                let age = world.now.elapsed(since: orphan.since)
                findings.append(
                    age <= bound
                        ? nil
                        : "\(life.id.name) serves key-\(key) at \(copy.version), which \(source.name) has not held for \(age)"
                )
            }
        }
        return findings
    }
}
