import GridDeterminism
import GridMembership
import GridSimulatedCluster

/// The end of the faults: what is repaired, and what stays broken for good.
extension World {
    /// Repairs the network and the clocks, and stops the clients.
    func beginSettling() {
        cluster.note("the faults end and the clients stop", .phase)
        cluster.noteHamperedMembers()
        model.observe(self)
        if scenario.healing == .core { chooseCore() }
        inspector.beginSettling(in: self)
        for member in members where member.isInCore {
            member.setClock(at: now)
            member.slowUntil = nil
            unclog(member)
        }
        cluster.heal()
        cluster.network.conditions = scenario.network
        cluster.network.conditions.lossPartsPerMillion = 0
        cluster.network.conditions.corruptionPartsPerMillion = 0
        // Nobody comes to rest who takes the others for dead time and again.
        let delay = min(cluster.network.conditions.meanDelay, cluster.longestBearableDelay)
        cluster.network.conditions.meanDelay = delay
        cluster.network.conditions.minimumDelay = min(cluster.network.conditions.minimumDelay, delay)
        cluster.network.delay(
            scenario.memberZones, by: scenario.zoneDelays, atMost: cluster.longestBearableDelay - delay)
    }

    /// Chooses who is repaired; everybody else stays as broken as it is.
    ///
    /// A member outside that runs and is reached by some only is cut off from all, or in one direction: whole connections to a part of
    /// the core would make it a part of the core.
    private func chooseCore() {
        var chance = random.stream(.core)
        let chosen = members.map { _ in chance.next(below: 3) > 0 }
        let broken = members.map { isBroken($0) }
        let fallback = chance.next(below: members.count)
        for member in members {
            member.isInCore = chosen[member.index] || !broken[member.index] || member.index == fallback
        }
        let names = members.filter(\.isInCore).map(\.name).joined(separator: " ")
        cluster.note("only the core is repaired: \(names)", .phase)
        for member in members {
            if member.isInCore { repair(member) } else { abandon(member) }
        }
    }

    private func isBroken(_ member: SimulatedMember) -> Bool {
        guard member.life != nil, !member.isPaused(at: now), !member.isSlow(at: now) else { return true }
        return members.contains { other in
            [cluster.network[member.index, other.index], cluster.network[other.index, member.index]].contains
            { way in
                way.isBlocked || way.cloggedUntil > now
            }
        }
    }

    private func repair(_ member: SimulatedMember) {
        if member.life == nil { cluster.start(member) }
        guard member.isPaused(at: now) else { return }
        member.pausedUntil = now
        cluster.resume(member)
    }

    private func abandon(_ member: SimulatedMember) {
        if member.isPaused(at: now) { member.pausedUntil = .distantFuture }
        var chance = random.stream(.core, UInt64(member.index))
        // Every other one is heard by the core but hears nothing, or the other way round.
        let roll = chance.next(below: 4)
        // One whose link flaps may do so for ever, and must not keep the core from coming to rest.
        let core = members.filter(\.isInCore).map(\.index)
        let isFlapping = roll > 1 && core.contains { cluster.network[member.index, $0].flap != nil }
        let (isHeard, isHearing) = (roll == 0 || isFlapping, roll == 1 || isFlapping)
        for other in members where other.index != member.index {
            cluster.network[member.index, other.index].isCut = !(isHeard && other.isInCore)
            cluster.network[other.index, member.index].isCut = !(isHearing && other.isInCore)
        }
        guard isFlapping else { return }
        // Long enough to be given up each time.
        let time = cluster.membershipParameters.suspicionTimeout * 4
        cluster.flap(Flap(from: [member.index], to: core, isOneWay: false, downTime: time, upTime: time))
    }

    private func unclog(_ member: SimulatedMember) {
        for other in members where other.isInCore {
            cluster.network[member.index, other.index].cloggedUntil = .zero
            cluster.network[other.index, member.index].cloggedUntil = .zero
        }
    }

}
