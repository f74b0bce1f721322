internal import GridSimulatedCluster

extension TestCluster {
    /// How the network behaves from now on, where it is not blocked.
    public var network: NetworkConditions {
        get { NetworkConditions(world.use { $0.networkConditions }) }
        set {
            let conditions = newValue.simulated
            world.use { $0.networkConditions = conditions }
        }
    }

    /// Partitions the network: members of different groups can no longer reach each other.
    ///
    /// Members are identified by their positions, and a member that is in no group is isolated. The partition adds to any earlier
    /// partitions and blocks, and lasts until ``heal()``.
    ///
    /// - Precondition: every position is that of a member, and none is given twice.
    public func partition(_ groups: [Int]..., after delay: Duration = .zero) {
        let all = groups.flatMap { $0 }
        requireMembers(all)
        for (place, index) in all.enumerated() {
            require(
                !all[..<place].contains(index), "member \(index) is in the partition twice: \(groups)")
        }
        undergo(.partition(groups), after: delay)
    }

    /// Blocks one direction: nothing that `sources` send reaches `targets` any more, until ``heal()``.
    ///
    /// - Precondition: every position is that of a member.
    public func block(from sources: [Int], to targets: [Int], after delay: Duration = .zero) {
        requireMembers(sources + targets)
        undergo(.oneWayPartition(from: sources, to: targets), after: delay)
    }

    /// Removes all partitions and blocks; without effect when there are none.
    public func heal(after delay: Duration = .zero) { undergo(.heal, after: delay) }

    /// Injects a fault now or after `delay`, even in the middle of a call.
    func undergo(_ fault: Fault, after delay: Duration) {
        require(delay >= .zero, "nothing can happen \(delay) from now")
        world.use { $0.undergo(fault, after: delay) }
    }

    private func requireMembers(_ indexes: [Int]) {
        for index in indexes { _ = self[index] }
    }
}

extension TestCluster {
    /// How the simulated network behaves where it is not blocked.
    ///
    /// Connections are streams, as in TCP: lost segments are retransmitted and arrive late. Too much loss breaks a connection.
    public struct NetworkConditions: Hashable, Sendable {
        /// The minimum one-way delay between two members.
        public var minimumDelay = Duration.microseconds(100)
        /// The mean one-way delay; the part above the minimum is exponentially distributed.
        public var meanDelay = Duration.microseconds(300)
        /// The share of segments that are lost, from 0 to 1.
        public var lossRate = 0.0
        /// The share of segments that arrive with a wrong bit, from 0 to 1; checksums find them.
        public var corruptionRate = 0.0

        /// A healthy local network.
        public init() {}

        init(_ simulated: GridSimulatedCluster.NetworkConditions) {
            minimumDelay = simulated.minimumDelay
            meanDelay = simulated.meanDelay
            lossRate = Double(simulated.lossPartsPerMillion) / 1e6
            corruptionRate = Double(simulated.corruptionPartsPerMillion) / 1e6
        }

        var simulated: GridSimulatedCluster.NetworkConditions {
            require(
                minimumDelay >= .zero && meanDelay >= minimumDelay,
                "delays must satisfy 0 <= minimum (\(minimumDelay)) <= mean (\(meanDelay))")
            require(0...1 ~= lossRate, "the loss rate must be between 0 and 1, not \(lossRate)")
            require(
                0...1 ~= corruptionRate, "the corruption rate must be between 0 and 1, not \(corruptionRate)")
            var conditions = GridSimulatedCluster.NetworkConditions()
            conditions.minimumDelay = minimumDelay
            conditions.meanDelay = meanDelay
            conditions.lossPartsPerMillion = Int((lossRate * 1e6).rounded())
            conditions.corruptionPartsPerMillion = Int((corruptionRate * 1e6).rounded())
            return conditions
        }
    }
}
