import GridDeterminism
import GridIdentity
import GridMembership
import GridSimulatedCluster

/// How soon everybody knows, and what it costs.
extension ClusterQuestion {
    static let spreading = ClusterQuestion(
        name: "spreading", title: "gossip rounds until one member's update reaches all members"
    ) { seed in
        [10, 32, 100, 320, 1_000].flatMap { count in
            [0, 300_000].map { loss in
                let rounds = spreadingRounds(count, lossPartsPerMillion: loss, seed: seed)
                let logarithm = BinaryLogarithm.of(UInt64(count), digitCount: 24)
                let hundredths = (logarithm * 100) >> 24
                let mean = rounds.mean.wholeMilliseconds / 10
                let late = rounds.percentile(99).wholeMilliseconds / 10
                return Finding(
                    about: "\(count) members, \(loss / 10_000) % message loss",
                    figure:
                        "mean \(fixedPoint(mean, decimals: 2)), p99 \(fixedPoint(late, decimals: 2))",
                    target:
                        "mean ≤ \(fixedPoint(hundredths + 100, decimals: 2)), p99 ≤ "
                        + "\(fixedPoint(hundredths + 300, decimals: 2))",
                    isReached: mean <= hundredths + 100 && late <= hundredths + 300)
            }
        }
    }

    /// A round stands for a second in the result.
    private static func spreadingRounds(
        _ count: Int, lossPartsPerMillion: Int, seed: UInt64
    ) -> DurationSample {
        let configuration = MembershipConfiguration()
        let network = MemberNetwork.settled(count, seed: seed)
        var rounds = DurationSample()
        for round in 0..<(count >= 1_000 ? 30 : 100) {
            let subject = round % count
            let start = network.now
            let weight = UInt16(2 + round / count)
            var knowing: Set = [subject]
            network.onChange = { seen in
                let member = seen.change.member
                guard member.weight == weight, member.id.name == MemberNetwork.name(subject) else { return }
                knowing.insert(seen.observer)
            }
            network.lossPartsPerMillion = lossPartsPerMillion
            network.describe(subject, weight: weight)
            _ = network.run(atMost: .seconds(60), lookingEvery: .milliseconds(5)) { _ in
                knowing.count == count
            }
            // Lost probes make members suspect each other; that is over before the next one has something to tell.
            network.lossPartsPerMillion = 0
            let elapsed = network.now.elapsed(since: start)
            rounds.add(elapsed * 1_000 / Int(configuration.gossipInterval.wholeMilliseconds))
            network.run(for: .seconds(10))
        }
        return rounds
    }

    static let simultaneousStart = ClusterQuestion(
        name: "start", title: "time from a simultaneous start until every member has the full view"
    ) { seed in
        [10, 100, 1_000].map { count in
            let network = MemberNetwork(memberCount: count, seed: seed)
            network.startAll()
            let duration =
                network.run(atMost: .seconds(60), lookingEvery: .milliseconds(50)) { $0.hasConverged }
                ?? .seconds(60)
            return Finding(
                about: "\(count) members, one seed", figure: duration.inSeconds, target: "≤ 10.00 s",
                isReached: duration <= .seconds(10))
        }
    }

    static let traffic = ClusterQuestion(
        name: "traffic", title: "bytes per second that a member sends or receives while 10 of 1,000 crash"
    ) { seed in
        let network = MemberNetwork.settled(1_000, seed: seed)
        for index in 0..<10 { network.crash(index * 97) }
        var largest = 0
        var total = 0
        let runningCount = 990
        for _ in 0..<60 {
            let before = network.members.map { (sent: $0.sentByteCount, received: $0.receivedByteCount) }
            network.run(for: .seconds(1))
            for (member, before) in zip(network.members, before) where member.membership != nil {
                let bytes = max(
                    member.sentByteCount - before.sent, member.receivedByteCount - before.received)
                largest = max(largest, bytes)
                total += bytes
            }
        }
        let mean = total / 60 / runningCount
        return [
            Finding(
                about: "mean over one minute", figure: "\(mean) bytes", target: "≤ 650",
                isReached: mean <= 650),
            Finding(
                about: "peak second", figure: "\(largest) bytes", target: "≤ 8,000",
                isReached: largest <= 8_000),
        ]
    }

    static let load = ClusterQuestion(
        name: "load", title: "messages that an idle member sends per probe interval"
    ) { seed in
        [3, 10, 100, 1_000].map { count in
            let network = MemberNetwork.settled(count, seed: seed)
            let before = network.members.reduce(0) { $0 + $1.sentMessageCount }
            network.run(for: .seconds(60))
            let sent = network.members.reduce(0) { $0 + $1.sentMessageCount } - before
            let hundredths = UInt64(sent * 100 / count / 60)
            return Finding(
                about: "\(count) members", figure: fixedPoint(hundredths, decimals: 2), target: "2.00 ± 0.10",
                isReached: (190...210).contains(hundredths))
        }
    }
}
