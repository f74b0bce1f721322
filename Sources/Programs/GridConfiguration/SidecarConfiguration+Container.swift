private import GridStore

extension SidecarConfiguration {
    /// Lowers the default memory limit to what fits into the container, but not below what the largest value needs.
    mutating func fitMemory(toContainerOf byteCount: Int) {
        guard origin(of: "storage.max_memory_mb") == .standard else { return }
        let standard = storage.memoryLimitInMebibytes
        let shardCount = origin(of: "storage.shard_count") == .standard ? 1 : storage.shardCount
        let largest = storage.maximumValueByteCount
        let limit = ClientMemory.memoryLimit(inContainerOf: byteCount, valueByteCount: largest)
        let fitting = (min(max(1, limit >> 20), standard)...standard).first { mebibytes in
            StoreConfiguration.holds(
                valueByteCount: largest, memoryLimitInBytes: mebibytes << 20, shardCount: shardCount)
        }
        storage.memoryLimitInMebibytes = fitting ?? standard
    }

    /// The number of I/O threads of a process that may use `coreCount` cores.
    package func threadCount(onCores coreCount: Int) -> Int {
        network.threadCount > 0 ? network.threadCount : min(coreCount, ClientMemory(self).threadCount ?? .max)
    }

    /// A warning if the process, which needs more than its memory limit, may outgrow the container.
    func warnings(inContainerOf byteCount: Int) -> [ConfigurationProblem] {
        guard storage.memoryLimitInBytes > byteCount / 4 * 3 else { return [] }
        let message =
            "storage.max_memory_mb (\(shownText(of: "storage.max_memory_mb"))) is more than three quarters of the "
            + "cgroup's memory limit, \(byteCount >> 20) MiB; the kernel may kill the node as the cache fills"
        return [ConfigurationProblem(origin(of: "storage.max_memory_mb"), message)]
    }
}
