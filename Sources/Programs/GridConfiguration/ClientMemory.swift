/// How much memory the clients of a node may take, which follows from what its process may use.
package struct ClientMemory: Hashable, Sendable {
    /// What the process needs beside 1.1 times its memory limit.
    private static let programByteCount = 48 << 20
    /// How many copies of large values an I/O thread holds while clients and peers transfer them.
    private static let transitValueCount = 5
    /// The default memory limit leaves room for so many threads.
    private static let leastThreadCount = 2

    private let containerByteCount: Int?
    /// `resp.max_backlog_mb`, if the operator has set it.
    private let chosenBacklogByteCount: Int?
    /// The longest request, transaction or reply that fits into the container; `nil` outside one.
    package let messageByteCount: Int?
    /// How many I/O threads have room for their values in transit; `nil` outside a container, or if the operator has sized the node.
    package let threadCount: Int?

    /// The most that the copies of a published message for all other members may take; unlike a reply, they are not copied again.
    package var broadcastByteCount: Int? { messageByteCount.map { 2 * $0 } }

    /// The limit on a client's socket buffer in each direction; `nil` where there is room for those that the kernel chooses.
    ///
    /// Socket buffers count against the cgroup, and the kernel lets them grow to 6 MiB, which a client that has to wait then fills.
    package var socketBufferByteCount: Int? {
        containerByteCount.flatMap { $0 < 8 << 30 ? max($0 / 2_048, 128 << 10) : nil }
    }

    package init(_ configuration: SidecarConfiguration) {
        let valueByteCount = configuration.storage.maximumValueByteCount
        containerByteCount = configuration.containerByteCount
        let isChosen = configuration.origin(of: "resp.max_backlog_mb") != .standard
        chosenBacklogByteCount = isChosen ? configuration.resp.maximumBacklogInMebibytes << 20 : nil
        let limit = configuration.storage.memoryLimitInBytes
        let spareByteCount = containerByteCount.map { $0 - limit - limit / 10 - Self.programByteCount }
        // A message is in memory up to three times, and two threads may each have one.
        messageByteCount = spareByteCount.map { max($0 / 6, valueByteCount + 1 << 20) }
        let isSized = configuration.origin(of: "storage.max_memory_mb") != .standard
        threadCount = (isSized ? nil : spareByteCount).map {
            max($0 / (Self.transitValueCount * valueByteCount), Self.leastThreadCount)
        }
    }

    /// The memory limit that leaves room in a container for values in transit: at most half of it, and enough for a large entry.
    static func memoryLimit(inContainerOf byteCount: Int, valueByteCount: Int) -> Int {
        let rest = byteCount - programByteCount - leastThreadCount * transitValueCount * valueByteCount
        // Two shards need 3.6 times the largest value for a collection of that size to fit into one.
        let least = min(byteCount / 4, max(valueByteCount, 16 << 20) * 29 / 8)
        return min(max(rest / 11 * 10, least), byteCount / 2)
    }

    /// The limit on the large requests that are in transit together.
    package func requestsByteCount(memoryLimitInBytes: Int) -> Int {
        reservedByteCount(memoryLimitInBytes: memoryLimitInBytes) / 2
    }

    /// The limit on the backlog of all clients, while the store takes `usedByteCount` bytes.
    ///
    /// Clients may borrow half of what the store leaves unused; the other half covers a buffer that is copied as it grows.
    package func backlogByteCount(memoryLimitInBytes: Int, usedByteCount: Int) -> Int {
        let unusedByteCount = max(
            0, min(memoryLimitInBytes, (containerByteCount ?? .max) / 2) - usedByteCount)
        let derived = reservedByteCount(memoryLimitInBytes: memoryLimitInBytes) + unusedByteCount / 2
        return max(derived, Self.withHeadroom(chosenBacklogByteCount ?? 0))
    }

    /// What clients may hold at a full node.
    private func reservedByteCount(memoryLimitInBytes: Int) -> Int {
        let wanted = memoryLimitInBytes / 20 + 6 << 20
        guard let containerByteCount else { return wanted }
        return min(wanted, max((containerByteCount - memoryLimitInBytes) / 4, 6 << 20))
    }

    /// A limit under which one client can hold `byteCount` bytes for good.
    private static func withHeadroom(_ byteCount: Int) -> Int { byteCount + byteCount / 4 }
}
