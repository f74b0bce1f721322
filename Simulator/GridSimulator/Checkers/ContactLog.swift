package import GridDeterminism
import GridSimulatedCluster
import GridVersioning

/// When any two processes last had a way to each other, and so who can have heard of a change.
///
/// A deletion whose tombstone is forgotten shows in no store. The processes that stand for it are those that it can have reached,
/// directly or through others. Processes are numbered in the order of their starts.
package struct ContactLog {
    /// For each process, the times of its contacts with the earlier ones.
    private var contacts: [[WallTime?]] = []

    package init() {}

    /// Two different processes run, and at least one can reach the other.
    package mutating func note(_ one: Int, _ other: Int, at wall: WallTime) {
        let (earlier, later) = (min(one, other), max(one, other))
        while contacts.count <= later { contacts.append(Array(repeating: nil, count: contacts.count)) }
        contacts[later][earlier] = max(contacts[later][earlier] ?? wall, wall)
    }

    /// The processes that may have heard of what `origins` did at `wall`; it errs towards too many.
    package func reach(of origins: [Int], since wall: WallTime) -> [Int] {
        var (reached, next) = (origins, 0)
        while next < reached.count {
            let source = reached[next]
            next += 1
            for other in contacts.indices where source < contacts.count && !reached.contains(other) {
                guard let time = contacts[max(source, other)][min(source, other)], time >= wall else {
                    continue
                }
                reached.append(other)
            }
        }
        return reached
    }

    /// Notes the contacts that are possible now.
    mutating func look(at world: World, among lives: [MemberLife], at wall: WallTime) {
        let running = lives.indices.filter {
            !lives[$0].isOver && !world.members[lives[$0].member].isPaused(at: world.now)
        }
        for one in running {
            for other in running
            where one != other
                && world.cluster.network.isOpen(from: lives[one].member, to: lives[other].member)
            {
                note(one, other, at: wall)
            }
        }
    }

    /// Whether no running process but that of `member` can have heard of a version.
    func isUnheard(_ version: Version, among lives: [MemberLife], without member: Int) -> Bool {
        let origins = lives.indices.filter { OriginTag(of: lives[$0].id) == version.origin }
        let informed = reach(of: origins, since: version.timestamp.wall).map { lives[$0] }
        return !informed.isEmpty && informed.allSatisfy { $0.isOver || $0.member == member }
    }
}
