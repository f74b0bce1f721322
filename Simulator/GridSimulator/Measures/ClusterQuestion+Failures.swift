import GridDeterminism
import GridIdentity
import GridMembership

/// How soon failures are found.
extension ClusterQuestion {
    static let detection = ClusterQuestion(
        name: "detection", title: "time from a crash to its first detection"
    ) { seed in
        let cases: [(MembershipProfile, Int, Duration)] = [
            (.lan, 10, .seconds(3)), (.lan, 100, .seconds(5)), (.fast, 10, .milliseconds(1_200)),
            (.fast, 100, .seconds(2)),
        ]
        return cases.map { profile, count, target in
            let times = detectionTimes(profile, count, seed: seed, resettingConnections: false)
            return Finding(
                about: "profile \(profile.rawValue), \(count) members",
                figure:
                    "median \(times.percentile(50).inSeconds), p99 \(times.percentile(99).inSeconds)",
                target: "median ≤ \(target.inSeconds)", isReached: times.percentile(50) <= target)
        }
    }

    static let resets = ClusterQuestion(
        name: "resets",
        title: "time from a crash that resets connections to its first detection"
    ) { seed in
        [3, 10, 100].map { count in
            let times = detectionTimes(.lan, count, seed: seed, resettingConnections: true)
            return Finding(
                about: "profile lan, \(count) members",
                figure:
                    "median \(times.percentile(50).inSeconds), max \(times.percentile(100).inSeconds)",
                target: "< 0.50 s", isReached: times.percentile(100) < .milliseconds(500))
        }
    }

    /// How long 50 crashes remain without a verdict.
    private static func detectionTimes(
        _ profile: MembershipProfile, _ memberCount: Int, seed: UInt64, resettingConnections: Bool
    ) -> DurationSample {
        let network = MemberNetwork.settled(memberCount, seed: seed, configuration: profile.configuration)
        var random = SeededRandom(seed: seed)
        var times = DurationSample()
        for _ in 0..<50 {
            let victim = random.next(below: memberCount)
            network.run(for: random.duration(in: .seconds(5) ... .seconds(10)))
            let crash = network.now
            var death: Instant?
            network.onChange = { seen in
                guard seen.change.deceased == MemberNetwork.name(victim), death == nil else { return }
                death = seen.time
            }
            network.crash(victim, resettingConnections: resettingConnections)
            _ = network.run(atMost: .seconds(120)) { _ in death != nil }
            network.run(for: .seconds(15))
            times.add((death ?? network.now).elapsed(since: crash))
            network.start(victim, seeds: [(victim + 1) % memberCount])
        }
        return times
    }

    static let survivors = ClusterQuestion(
        name: "survivors",
        title: "time from a mass crash until all survivors have declared exactly those members dead"
    ) { seed in
        [(4, 2, 6), (30, 10, 12), (30, 2, 20), (100, 2, 30)].map { count, survivorCount, target in
            var times = DurationSample()
            for round in 0..<20 {
                let network = MemberNetwork.settled(count, seed: seed + UInt64(round))
                for index in survivorCount..<count { network.crash(index) }
                times.add(
                    network.run(atMost: .seconds(300), lookingEvery: .milliseconds(100)) { $0.hasConverged }
                        ?? .seconds(300))
            }
            return Finding(
                about: "\(survivorCount) of \(count) members survive",
                figure:
                    "median \(times.percentile(50).inSeconds), max \(times.percentile(100).inSeconds)",
                target: "≤ \(target).00 s", isReached: times.percentile(100) <= .seconds(target))
        }
    }

    static let merging = ClusterQuestion(
        name: "merging",
        title: "time from the healing of a partition with mutual death declarations to a single view"
    ) { seed in
        [(2, 1, 1), (10, 5, 1), (10, 1, 1), (100, 50, 1), (100, 3, 1), (10, 5, 6), (20, 7, 6)].map {
            count, minority, cutCount in
            var times = DurationSample()
            for round in 0..<10 {
                let network = MemberNetwork.settled(count, seed: seed + UInt64(round))
                for _ in 0..<cutCount {
                    for index in 0..<minority { network.members[index].side = 1 }
                    network.run(for: cutCount == 1 ? .seconds(300) : .seconds(20))
                    for index in 0..<minority { network.members[index].side = 0 }
                    times.add(
                        network.run(atMost: .seconds(300), lookingEvery: .milliseconds(100)) {
                            $0.hasConverged
                        } ?? .seconds(300))
                    if cutCount > 1 { network.run(for: .seconds(40)) }
                }
            }
            return Finding(
                about: "\(minority) of \(count) members partitioned "
                    + (cutCount == 1 ? "for 5 minutes" : "for 20 s, \(cutCount) times in a row"),
                figure:
                    "median \(times.percentile(50).inSeconds), max \(times.percentile(100).inSeconds)",
                target: "≤ 20.00 s", isReached: times.percentile(100) <= .seconds(20))
        }
    }
}
