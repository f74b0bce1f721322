import GridNode
package import GridReplication

/// Checks that queues keep their bounds while the cluster works, and are empty when it rests.
package struct QueueChecker {
    private let limits: Outbox.Limits
    private let maximumOperationCount: Int
    private let memberCount: Int
    private let planeCount: Int

    package init(limits: Outbox.Limits, maximumOperationCount: Int, memberCount: Int, planeCount: Int) {
        self.limits = limits
        self.maximumOperationCount = maximumOperationCount
        self.memberCount = memberCount
        self.planeCount = planeCount
    }

    /// How many keys batches in flight may bring back above the limit.
    private static let flightAllowance = 8_192
    /// How many bytes of carried entries batches in flight may bring back above the limit.
    private static let carriageAllowance: Int = {
        let plane = DataPlaneConfiguration()
        return plane.maximumBatchesInFlight * plane.batchByteLimit
    }()

    /// Looks at an outbox of a working member.
    package func check(_ outbox: OutboxStatistics, from sender: Int, to receiver: String) -> String? {
        guard outbox.waitingKeyCount <= limits.keyCount + Self.flightAllowance else {
            return
                "\(outbox.waitingKeyCount) keys are queued at \(ClusterLayout.memberName(sender)) for \(receiver)"
        }
        guard outbox.carriedByteCount >= 0,
            outbox.carriedByteCount <= limits.carriedByteCount * 2 + Self.carriageAllowance
        else {
            return
                "\(outbox.carriedByteCount) bytes of hints are held at \(ClusterLayout.memberName(sender)) for"
                + " \(receiver)"
        }
        return nil
    }

    /// Looks at the busiest machine of a working member: its operations under way and its connections.
    package func check(operationCount: Int, linkCount: Int, of member: Int) -> String? {
        guard operationCount <= maximumOperationCount else {
            return "\(operationCount) operations are pending at \(ClusterLayout.memberName(member))"
        }
        // Each pair of machines may have a connection from either side, and another that is being given up.
        let bound = 4 * memberCount * planeCount + 8
        guard linkCount > bound else { return nil }
        return "a machine of \(ClusterLayout.memberName(member)) has \(linkCount) connections"
    }

    /// How long something may wait in an outbox of a member that rests: owners never cease to compare a few slots at a time
    /// of which one of them has evicted something.
    private static let drainTimeout = Duration.seconds(5)

    /// Looks at an outbox of a member that rests; it was empty that long ago.
    package func checkDrained(
        _ outbox: OutboxStatistics, after time: Duration, from sender: Int, to receiver: String
    ) -> String? {
        guard !outbox.isEmpty, time > Self.drainTimeout else { return nil }
        let name = ClusterLayout.memberName(sender)
        return "queued at \(name) for \(receiver): \(outbox.waitingKeyCount) keys,"
            + " \(outbox.waitingSlotCount) slots, \(outbox.batchesInFlight) batches in flight"
    }
}
