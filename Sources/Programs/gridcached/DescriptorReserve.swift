/// The descriptors that a node withholds from clients, so that peers and probes can still connect.
struct DescriptorReserve: Hashable {
    /// Standard streams, ports, files, name lookups, the loops that serve no data, and 64 HTTP connections.
    private static let fixedCount = 128
    /// Each HTTP connection is relayed through a socket pair.
    private static let relayCount = 128
    /// libuv takes an epoll instance, an eventfd and a pipe, and the loop another eventfd.
    private static let countPerLoop = 5
    /// Room is kept for at least half this many further members, and grows in steps of this many.
    private static let memberStep = 8

    /// What the process needs without peers and clients.
    let ownCount: Int
    /// What the links need if each side opens one for every thread and one for membership, and the HTTP port if it is full.
    let peerCount: Int

    /// The reserve in a cluster of so many live members, taking them to have as many threads as this node.
    init(threadCount: Int, memberCount: Int) {
        let plannedCount = ((memberCount + Self.memberStep / 2 - 1) / Self.memberStep + 1) * Self.memberStep
        ownCount = Self.fixedCount + Self.countPerLoop * threadCount
        peerCount = plannedCount * 2 * (threadCount + 1) + Self.relayCount
    }

    var count: Int { ownCount + peerCount }
}
