import GridDriver
import GridRuntime
import GridSidecar

extension Daemon {
    /// How often the size of the cluster is compared with the descriptors reserved for it.
    private static let reserveInterval = Duration.seconds(1)

    private var reserve: DescriptorReserve {
        DescriptorReserve(threadCount: node.loops.count, memberCount: node.overview.liveMemberCount)
    }

    /// Reserves more descriptors whenever the cluster has grown, until the task is cancelled.
    func reserveDescriptorsForPeers() async {
        var reservedCount = DescriptorReserve(threadCount: node.loops.count, memberCount: 1).count
        while await node.loops[0].sleep(for: Self.reserveInterval) {
            let neededCount = reserve.count
            guard neededCount > reservedCount else { continue }
            reservedCount = neededCount
            adoptClientCount(server?.maximumClientCount ?? 0)
        }
    }

    /// Sets the client limit, capped by the open-file limit; connected clients are not disconnected.
    func adoptClientCount(_ count: Int) {
        let allowance = ClientAllowance.claim(clientCount: server == nil ? 0 : count, beside: reserve)
        for event in allowance.events { log.write(event) }
        if let clientCount = allowance.clientCount { server?.maximumClientCount = clientCount }
    }
}
