internal import GridDriver
internal import GridIdentity
internal import GridLink
package import GridMembership
internal import GridNode
internal import GridPlacement

/// How many replicas the members can hold of each key, and how many they lack because members are absent.
package struct ReplicaCensus: Sendable {
    /// The setting `replica_count`.
    package let wantedCount: Int
    /// The live members that own slots.
    package let owners: [Member]
    /// The members that would own slots if they had not failed or recently left.
    package let absentees: [Member]

    /// `latestLeavers`: those that left with a handoff, but will probably return.
    package init(
        of members: [Member], wantedCount: Int, latestLeavers: Set<String> = [],
        quarantinedOwnSlots: Bool = false
    ) {
        let hosts = members.filter {
            !$0.wantsNoSlots && ($0.state != .left || $0.isRestarting || latestLeavers.contains($0.id.name))
        }
        func ownsSlots(_ member: Member) -> Bool {
            member.state.isLive && (!member.isOnTrial || quarantinedOwnSlots)
        }
        self.wantedCount = wantedCount
        (owners, absentees) = (hosts.filter(ownsSlots), hosts.filter { !ownsSlots($0) })
    }

    package init(of cache: GridCache) {
        let members = cache.host.overview.members
        let quarantined = Set(members.lazy.filter(\.isOnTrial).map(\.id.name))
        self.init(
            of: members, wantedCount: Int(cache.host.identity.settings.replicaCount),
            quarantinedOwnSlots: cache.replica.ownership.table.members.contains {
                $0.weight > 0 && quarantined.contains($0.id.name)
            })
    }

    /// The replicas of each key, once the owners have synced.
    package var count: Int { min(wantedCount, owners.count) }

    /// How many more there would be with the absentees; a cluster that was never larger misses none.
    package var missingCount: Int { min(wantedCount, owners.count + absentees.count) - count }

    /// Such as "2 of 3 replicas, because 'c' has failed"; `nil` if none is missing.
    package var shortage: String? {
        guard missingCount > 0 else { return nil }
        let reasons = absentees.map {
            let fate = $0.state.isDead ? "has failed" : $0.state == .left ? "has left" : "is quarantined"
            return "'\($0.id.name)' \(fate)"
        }
        return "\(count) of \(wantedCount) replicas, because " + reasons.joined(separator: ", ")
    }
}
