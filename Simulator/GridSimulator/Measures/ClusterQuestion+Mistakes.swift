import GridDeterminism
import GridIdentity
import GridMembership
import GridNode

/// How often members that run are given up.
extension ClusterQuestion {
    /// The experiment "interval" of the Lifeguard paper: some members can neither send nor receive for a while, again and
    /// again, as on an overloaded machine.
    ///
    /// Source: Dadgar, Phillips, Currey, "Lifeguard" (2018), section V.
    static let slowMembers = ClusterQuestion(
        name: "slow-members", title: "false deaths of healthy members while others keep pausing"
    ) { seed in
        var plain = MembershipConfiguration()
        plain.isLifeguardEnabled = false
        let without = falseDeaths(plain, seed: seed)
        let with = falseDeaths(MembershipConfiguration(), seed: seed)
        return [
            Finding(
                about: "seen by any member",
                figure: "\(with.all), against \(without.all) with plain SWIM", target: "≤ 1 %",
                isReached: with.all * 100 <= without.all),
            Finding(
                about: "seen by healthy members",
                figure: "\(with.byHealthy), against \(without.byHealthy) with plain SWIM", target: "≤ 1.9 %",
                isReached: with.byHealthy * 1_000 <= without.byHealthy * 19),
        ]
    }

    private static func falseDeaths(
        _ configuration: MembershipConfiguration, seed: UInt64
    ) -> (all: Int, byHealthy: Int) {
        var all = 0
        var byHealthy = 0
        for (index, slowCount) in [4, 16, 32].enumerated() {
            for (run, (stop, go)) in [(2_048, 1), (8_192, 64), (16_384, 1_024)].enumerated() {
                let network = MemberNetwork.settled(
                    128, seed: seed + UInt64(index * 3 + run), configuration: configuration)
                network.onChange = { seen in
                    guard let name = seen.change.deceased, MemberNetwork.index(of: name) >= slowCount
                    else { return }
                    all += 1
                    if seen.observer >= slowCount { byHealthy += 1 }
                }
                let end = network.now + .seconds(120)
                while network.now < end {
                    for slow in 0..<slowCount { network.clog(slow, for: .milliseconds(stop)) }
                    network.run(for: .milliseconds(stop + go))
                }
            }
        }
        return (all, byHealthy)
    }

    static let envelope = ClusterQuestion(
        name: "envelope",
        title:
            "false deaths with up to 10 % message loss and pauses of up to 1.4 s"
    ) { seed in
        [10, 100].map { count in
            let hours = 600
            var deathCount = 0
            let network = MemberNetwork.settled(count, seed: seed)
            network.lossPartsPerMillion = 100_000
            network.onChange = { if $0.change.deceased != nil { deathCount += 1 } }
            var random = SeededRandom(seed: seed)
            let end = network.now + .seconds(hours * 3_600 / count)
            while network.now < end {
                // Each member stops every twenty seconds.
                network.run(for: random.duration(in: .zero ... .seconds(40)) / count)
                network.pause(
                    random.next(below: count),
                    for: random.duration(in: .milliseconds(100) ... .milliseconds(1_400)))
            }
            return Finding(
                about: "\(count) members, \(hours) member-hours", figure: "\(deathCount) deaths",
                target: "0", isReached: deathCount == 0)
        }
    }

    static let unstable = ClusterQuestion(
        name: "unstable",
        title: "placement changes on healthy members while 1 % of the members are unstable"
    ) { seed in
        [(100, 1), (300, 3)].flatMap { count, badCount in
            [false, true].map { isFlipping in
                let (median, late) = placementCounts(count, badCount, isFlipping: isFlipping, seed: seed)
                return Finding(
                    about:
                        "\(badCount) of \(count) "
                        + "\(isFlipping ? "lose all input every other 20 s" : "lose 80 % both ways"), 10 min",
                    figure: "\(median) in total, \(late) after the first minute", target: "≤ 1, then 0",
                    isReached: median <= 1 && late == 0)
            }
        }
    }

    /// How often the median healthy member places the slots anew, and how often all of them do so late.
    private static func placementCounts(
        _ count: Int, _ badCount: Int, isFlipping: Bool, seed: UInt64
    ) -> (median: Int, late: Int) {
        let network = MemberNetwork.settled(count, seed: seed)
        var schedules = [PlacementSchedule](repeating: PlacementSchedule(), count: count)
        var placementCounts = [Int](repeating: 0, count: count)
        var lateCount = 0
        network.onChange = { [unowned network] seen in
            guard seen.change.affectsPlacement, let observer = network.members[seen.observer].membership
            else { return }
            schedules[seen.observer].membersChanged(
                to: seen.change.member.state, in: observer.value, at: seen.time)
        }
        let stepsPerRound = 400
        for step in 0..<30 * stepsPerRound {
            for index in 0..<badCount {
                let isDeaf = step / stepsPerRound % 2 == 0
                network.members[index].inwardLoss = isFlipping ? (isDeaf ? 1_000_000 : 0) : 800_000
                network.members[index].outwardLoss = isFlipping ? 0 : 800_000
            }
            network.run(for: .seconds(20) / stepsPerRound)
            for index in badCount..<count {
                guard let membership = network.members[index].membership,
                    schedules[index].isDue(at: network.now, in: membership.value)
                else { continue }
                schedules[index].placed()
                placementCounts[index] += 1
                if step >= 3 * stepsPerRound { lateCount += 1 }
            }
        }
        return (placementCounts[badCount...].sorted()[(count - badCount) / 2], lateCount)
    }
}
