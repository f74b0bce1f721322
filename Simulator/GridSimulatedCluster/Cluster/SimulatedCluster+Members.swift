import GridDeterminism
import GridIdentity
import GridLink
import GridMembership
import GridNode
import GridPlacement
import GridReplication
import GridStore
import GridVersioning

/// The beginning and the end of processes.
extension SimulatedCluster {
    /// How many of the first members every process has as its seed nodes.
    package static let seedNodeCount = 3

    /// Starts a new process of a member, with an empty store.
    ///
    /// `keepsEpoch`: whether it takes itself for the process that ran before.
    package func start(_ member: SimulatedMember, keepsEpoch: Bool = false) {
        guard member.life == nil, !layout.absentMembers.contains(member.index) else { return }
        member.lifeCount += 1
        member.isHostDown = false
        member.forgetDeferred()
        member.address = member.nextAddress
        if !keepsEpoch || member.epoch == 0 { member.epoch = member.wall(at: now).milliseconds }
        let id = NodeID(name: member.name, epoch: member.epoch)
        var seeds = random.stream(.protocolSeed, UInt64(member.index), UInt64(member.lifeCount))
        let settings = settings(of: member)
        let store = settings.storeConfiguration(hashSeed: seeds.next())
        let life = MemberLife(
            member: member.index, number: member.lifeCount,
            configuration: member.configuration(id, settings, store, in: layout),
            planeCount: layout.planeCount, store: store,
            clock: HybridLogicalClock(maximumOffset: settings.maximumClockOffset),
            random: SeededRandom(seed: seeds.next()), placements: placements)
        life.startedAt = now
        member.life = life
        if !messageObservers.isEmpty { life.messages = ReceivedMessages(at: life.replica) }
        // Whoever knew the former process may not know of this one yet.
        if member.lifeCount > 1 { disturb([member], until: now) }
        invariants.began(life)
        observer?.began(life)
        deaths.forget(member.index)
        epochOfViews += 1
        note("\(member.name) starts as \(id)", .life, by: member.index)
        record(.start, life, machine: .control)
        let others = members.filter { !layout.absentMembers.contains($0.index) }.prefix(Self.seedNodeCount)
            .map(\.address)
        driveNode(of: life) { node, moment, effects in node.start(seeds: others, at: moment, into: &effects) }
    }

    private func settings(of member: SimulatedMember) -> MemberSettings {
        var settings = layout.settings[member.index]
        if let limit = member.memoryLimitInBytes { settings.memoryLimitInBytes = limit }
        return settings
    }

    /// Ends a process at once.
    ///
    /// `isSilent`: whether the whole machine is gone, so that nobody tells the peers.
    package func end(_ member: SimulatedMember, isSilent: Bool) {
        guard let life = member.life else { return }
        observer?.willEndLife(of: member)
        markStatistics(of: life)
        life.isOver = true
        for machine in 0...life.planes.count {
            alarms.cancel(alarmOwner(member.index, Machine(index: machine)))
        }
        member.life = nil
        member.isHostDown = isSilent
        member.forgetDeferred()
        epochOfViews += 1
        record(.end, life, machine: .control)
        for connection in network.connections {
            for side in [Connection.Side.client, .server] where connection[side].life === life {
                if case .closed = connection[side].phase { continue }
                if isSilent { end(connection, side) } else { close(connection, side) }
            }
        }
        observer?.ended(life)
        for box in life.planes { box.calls.abandon() }
    }

    // MARK: Changes of views

    func noteChange(_ change: MemberChange, seenBy life: MemberLife) {
        let isDeath = if case .died = change { true } else { false }
        note(
            "\(members[life.member].name) sees: \(change.account)", isDeath ? .death : .view, by: life.member)
        record(.change, life, machine: .control, text: change.account)
        invariants.check(change, seenBy: life, in: self)
        markChange(change, seenBy: life.member)
        observer?.changed(change, seenBy: life)
        for observer in life.memberObservers { observer(change) }
        if case .replaced(_, previous: life.id) = change {
            // The rule for a process that lost its name: start again.
            let member = members[life.member]
            end(member, isSilent: false)
            queue.schedule(.start(member: member.index), at: now + .seconds(1))
        }
    }

    func noteOwnership(_ ownership: Ownership, of life: MemberLife) {
        if ownership.table.members.count > 1 { life.hasMetOthers = true }
        var names: String { ownership.table.members.map(\.id.name).joined(separator: " ") }
        note("\(members[life.member].name) places the slots on: \(names)", .placement, by: life.member)
    }
}

extension SimulatedMember {
    /// The configuration of a new process.
    fileprivate func configuration(
        _ id: NodeID, _ settings: MemberSettings, _ store: StoreConfiguration, in layout: ClusterLayout
    ) -> NodeConfiguration {
        guard let cluster = ClusterName("simulated") else { preconditionFailure("no name for a cluster") }
        let identity = LinkIdentity(
            cluster: cluster, node: id, address: address,
            settings: SharedSettings(settings.placement, store))
        var configuration = settings.nodeConfiguration(identity: identity)
        configuration.zone = zone
        configuration.outbox = layout.outboxLimits(configuration.outbox)
        if !layout.comparesCopies { configuration.checkInterval = nil }
        return configuration
    }
}

extension MemberChange {
    /// The change in words.
    package var account: String {
        switch self {
        case .joined(let member): "\(member.id) joined"
        case .suspected(let member, let reason):
            "\(member.id) is suspected (incarnation \(member.incarnation), \(reason))"
        case .refuted(let member): "\(member.id) is alive (incarnation \(member.incarnation))"
        case .died(let member, _): "\(member.id) is dead"
        case .returned(let member): "\(member.id) is back (incarnation \(member.incarnation))"
        case .left(let member): "\(member.id) left"
        case .replaced(let member, let previous): "\(member.id) replaces \(previous)"
        case .renewed(let member, let former): "\(member.id) takes the place of \(former)"
        case .updated(let member): "\(member.id) described itself anew"
        case .contested(let member, let claimant):
            "\(claimant.address) goes on under the name of \(member.id) at \(member.address)"
        }
    }
}
