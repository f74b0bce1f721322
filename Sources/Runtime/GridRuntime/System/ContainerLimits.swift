/// The CPU quota and the memory limit that a container or a systemd unit imposes on this process.
///
/// Both cgroup v1 and v2 are read, and the tightest limit among the group and its ancestors counts. A file that is
/// missing or malformed means no limit.
package struct ContainerLimits: Hashable, Sendable {
    /// The limits of this process, read once on first use.
    package static let ofProcess = ContainerLimits(below: "")

    /// cgroup v1 writes "no limit" as a number close to 2^63.
    private static let unlimitedByteCount = 1 << 62

    /// The CPU quota in cores, rounded up; `nil` when there is none.
    package let coreCount: Int?
    /// Above this the kernel throttles or kills the process; `nil` when there is no limit.
    package let memoryByteCount: Int?

    /// Reads the files of `/proc` and of the cgroup mounts, with `root` before every path.
    package init(below root: String) {
        let unified = ControlGroup(controller: nil, below: root)
        let cpu = ControlGroup(controller: "cpu", below: root)
        let memory = ControlGroup(controller: "memory", below: root)
        let quotas: [Int?] = [
            unified?.least { words in Self.coreCount(words("cpu.max")) },
            cpu?.least { words in Self.coreCount(words("cpu.cfs_quota_us") + words("cpu.cfs_period_us")) },
        ]
        let limits: [Int?] = [
            unified?.least { words in Self.byteCount(words("memory.max").first) },
            unified?.least { words in Self.byteCount(words("memory.high").first) },
            memory?.least { words in Self.byteCount(words("memory.limit_in_bytes").first) },
            // This includes ancestors that a container cannot see.
            memory?.least { words in
                Self.byteCount(
                    words("memory.stat").drop { $0 != "hierarchical_memory_limit" }.dropFirst().first)
            },
        ]
        coreCount = quotas.compactMap(\.self).min()
        memoryByteCount = limits.compactMap(\.self).min()
    }

    /// The number of I/O threads for a machine with `machineCoreCount` cores, within the CPU quota.
    package func threadCount(onCores machineCoreCount: Int) -> Int {
        min(machineCoreCount, coreCount ?? .max, EventLoopGroup.maximumCount)
    }

    /// Reads a quota and its period; the quota is `max` or -1 when there is none.
    private static func coreCount(_ words: [Substring]) -> Int? {
        guard words.count == 2, let quota = Int(words[0]), let period = Int(words[1]), quota > 0, period > 0
        else { return nil }
        return (quota - 1) / period + 1
    }

    private static func byteCount(_ word: Substring?) -> Int? {
        word.flatMap { Int($0) }.flatMap { (1..<unlimitedByteCount).contains($0) ? $0 : nil }
    }
}
