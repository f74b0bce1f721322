import GridDeterminism
package import GridMembership
import GridNode

/// Whom faults concern, and for how long: these members may rightly take others for dead, or be taken for dead.
extension SimulatedCluster {
    /// How long a fault is felt after it has ended: until everybody has heard what became of each suspicion.
    private static let aftermath: Duration = .seconds(30)

    /// Whether a fault, or the network as it is, may keep a member from being heard or from hearing others.
    func isDisturbed(_ member: SimulatedMember) -> Bool {
        member.disturbedUntil > now || isHampered(member)
    }

    /// Whether the network keeps a member from being heard or from hearing others at this moment.
    private func isHampered(_ member: SimulatedMember) -> Bool {
        !isNetworkBearable || isCutOff(member)
    }

    /// Something disturbs these members until `end`.
    func disturb(_ members: [SimulatedMember], until end: Instant) {
        for member in members { member.disturbedUntil = max(member.disturbedUntil, end + Self.aftermath) }
    }

    /// The network is about to change, perhaps for the better.
    package func noteHamperedMembers() {
        disturb(members.filter(isHampered), until: now)
    }

    /// Whether a way between the member and any other that can be repaired is blocked.
    private func isCutOff(_ member: SimulatedMember) -> Bool {
        members.contains { other in
            other.isInCore
                && (network[member.index, other.index].isBlocked
                    || network[other.index, member.index].isBlocked)
        }
    }

    /// Whether the network is as good as the settings of the members expect, so that nobody is given up wrongly.
    private var isNetworkBearable: Bool {
        network.conditions.lossPartsPerMillion <= 200_000
            && network.conditions.corruptionPartsPerMillion <= 10_000
            && network.conditions.meanDelay + network.longestZoneDelay <= longestBearableDelay
    }

    /// A member is probed at most as often as three round trips last.
    package var longestBearableDelay: Duration { membershipParameters.probeInterval / 6 }

    package var membershipParameters: MembershipConfiguration { layout.settings[0].membership }

    /// Takes note of two members between which so much is on its way that probes come late.
    func noteBacklog(from source: Int, to target: Int) {
        guard network.conditions.bytesPerSecond != nil else { return }
        let freeAt = network[source, target].freeAt
        guard freeAt > now + longestBearableDelay else { return }
        disturb([members[source], members[target]], until: freeAt)
    }
}
