import GridDeterminism

/// What goes wrong.
extension SimulatedCluster {
    package func inflict(_ fault: Fault, account: String? = nil) {
        note("fault: \(account ?? fault.summary)", .fault)
        observer?.willInflict(fault)
        switch fault {
        case .partition(let groups): separate(groups)
        case .oneWayPartition(let sources, let targets): block(sources, targets)
        case .flap(let flap): self.flap(flap)
        case .heal: heal()
        case .clog(let indexes, let length): for index in indexes { clog(members[index], length) }
        case .forgetConnections(let indexes): for index in indexes { forgetConnections(of: members[index]) }
        case .network(let conditions): changeNetwork(to: conditions)
        case .crash(let indexes): for index in indexes { crash(members[index]) }
        case .restart(let indexes): for index in indexes { start(members[index]) }
        case .restartUnchanged(let indexes):
            for index in indexes { start(members[index], keepsEpoch: true) }
        case .exchangeAddresses(let one, let other):
            swap(&members[one].nextAddress, &members[other].nextAddress)
        case .pause(let indexes, let length): for index in indexes { pause(members[index], length) }
        case .suspend(let indexes, let length, let byHypervisor):
            for index in indexes { members[index].beginSuspension(at: now, isReported: !byHypervisor) }
            for index in indexes { pause(members[index], length) }
        case .slow(let indexes, let step, let length):
            for index in indexes { slow(members[index], step, for: length) }
        case .memoryLimit(let indexes, let limit):
            for index in indexes { members[index].memoryLimitInBytes = limit }
        case .leave(let indexes):
            for case let life? in indexes.map({ members[$0].life }) {
                GracefulLeave(of: life, in: self).begin()
            }
        case .clockStep(let indexes, let milliseconds):
            for index in indexes { members[index].stepClock(by: milliseconds, at: now) }
        case .clockDrift(let indexes, let rate):
            for index in indexes { members[index].drift(by: rate, from: now) }
        }
    }

    private func separate(_ groups: [[Int]]) {
        for source in members.indices {
            for target in members.indices where source != target {
                let group = groups.firstIndex { $0.contains(source) }
                if let group, groups[group].contains(target) { continue }
                network[source, target].isCut = true
            }
        }
    }

    private func block(_ sources: [Int], _ targets: [Int]) {
        for source in sources {
            for target in targets where source != target {
                network[source, target].isCut = true
            }
        }
    }

    /// Ends all partitions, and whatever flaps, but not those of members outside the core.
    package func heal() {
        guard network.hasBrokenWays else { return }
        noteHamperedMembers()
        for source in members where source.isInCore {
            for target in members where target.isInCore {
                network[source.index, target.index].heal()
            }
        }
        resumeStalledStreams()
    }

    /// The ways go down now, and up again, and so on until they are healed.
    package func flap(_ flap: Flap) {
        for (source, target) in flap.ways {
            network[source, target].flap = flaps.count
            network[source, target].isDown = false
        }
        flaps.append(flap)
        turn(flaps.count - 1, isDown: true)
    }

    /// The ways of a flap go down, or come up again; those that were healed or flap otherwise by now do not.
    func turn(_ number: Int, isDown: Bool) {
        let flap = flaps[number]
        let ways = flap.ways.filter { network[$0, $1].flap == number }
        guard !ways.isEmpty else { return }
        noteHamperedMembers()
        for (source, target) in ways { network[source, target].isDown = isDown }
        if !isDown { resumeStalledStreams() }
        recorder?.waysChanged()
        queue.schedule(
            .turn(flap: number, isDown: !isDown), at: now + (isDown ? flap.downTime : flap.upTime))
    }

    /// The network behaves differently from now on.
    func changeNetwork(to conditions: NetworkConditions) {
        noteHamperedMembers()
        network.conditions = conditions
    }

    private func crash(_ member: SimulatedMember) {
        var chance = random.stream(.crash, UInt64(member.index), UInt64(member.lifeCount))
        let isSilent = chance.happens(partsPerMillion: 400_000)
        end(member, isSilent: isSilent)
    }

    private func clog(_ member: SimulatedMember, _ length: Duration) {
        // Who hears nobody suspects everybody, and says so as soon as it can.
        disturb(members, until: now + length)
        for other in members where other.index != member.index {
            for (source, target) in [(member.index, other.index), (other.index, member.index)] {
                let until = max(network[source, target].cloggedUntil, now + length)
                network[source, target].cloggedUntil = until
            }
        }
    }

    private func forgetConnections(of member: SimulatedMember) {
        disturb(members, until: now)
        for connection in network.connections
        where connection[.client].member == member.index || connection[.server].member == member.index {
            connection.fate = .isForgotten
            marks.reach(.connectionForgotten)
            connection.streams[0].isStalled = true
            connection.streams[1].isStalled = true
        }
    }
}
