import Foundation
import GridRuntime
import Testing

@Suite("Limits of a container")
struct ContainerLimitsTests {
    private static let unifiedMount = "30 25 0:26 / /cg rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate"

    /// Lays out the files in a temporary folder, and reads the limits there.
    private func limits(groups: String, mounts: String = unifiedMount, _ files: [String: String]) throws
        -> ContainerLimits
    {
        let root = FileManager.default.temporaryDirectory.appendingPathComponent(UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: root) }
        for (path, text) in Array(files) + [("proc/self/cgroup", groups), ("proc/self/mountinfo", mounts)] {
            let file = root.appendingPathComponent(path)
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data("\(text)\n".utf8).write(to: file)
        }
        return ContainerLimits(below: root.path)
    }

    @Test(
        "A v2 quota is rounded up to whole cores, and limits the threads on 96 cores",
        arguments: [
            ("50000 100000", 1), ("200000 100000", 2), ("250000 100000", 3), ("8000000 100000", 64),
            ("max 100000", 64),
        ])
    func quota(text: String, threadCount: Int) throws {
        let limits = try limits(groups: "0::/", ["cg/cpu.max": text])

        #expect(limits.threadCount(onCores: 96) == threadCount)
        #expect(limits.threadCount(onCores: 1) == 1)
    }

    @Test("The tightest limit among a v2 group and its ancestors counts")
    func ancestors() throws {
        let limits = try limits(
            groups: "0::/pods/a:b/app",
            [
                "cg/pods/cpu.max": "800000 100000", "cg/pods/a:b/cpu.max": "300000 100000",
                "cg/pods/a:b/app/cpu.max": "max 100000", "cg/pods/other/cpu.max": "100000 100000",
                "cg/pods/memory.max": "4096", "cg/pods/a:b/memory.high": "2048",
                "cg/pods/a:b/app/memory.max": "max",
            ])

        #expect(limits.coreCount == 3)
        #expect(limits.memoryByteCount == 2_048)
    }

    @Test("A v1 container finds its own group at the mount point, beside an empty v2 hierarchy")
    func version1() throws {
        let limits = try limits(
            groups: "5:cpuset:/\n4:cpu,cpuacct:/docker/a\\x2db\n3:memory:/docker/a\\x2db\n0::/",
            mounts: #"""
                31 25 0:27 /docker/a\134x2db /v1/cpu\040time ro - cgroup cgroup rw,cpu,cpuacct
                32 25 0:28 / /v1/cpuset ro - cgroup cgroup rw,cpuset
                33 25 0:29 /docker/a\134x2db /v1/memory ro master:9 - cgroup cgroup rw,memory
                \#(Self.unifiedMount)
                """#,
            [
                "v1/cpu time/cpu.cfs_quota_us": "150000", "v1/cpu time/cpu.cfs_period_us": "100000",
                "v1/memory/memory.limit_in_bytes": "536870912",
            ])

        #expect(limits.coreCount == 2)
        #expect(limits.memoryByteCount == 512 << 20)
    }

    @Test(
        "A v1 group without limits has only that of a hidden ancestor",
        arguments: [("9223372036854771712", nil), ("4096", 4_096)] as [(String, Int?)])
    func unlimited(inherited: String, expected: Int?) throws {
        let limits = try limits(
            groups: "1:cpu,memory:/", mounts: "31 25 0:27 / /v1 ro - cgroup cgroup rw,cpu,memory",
            [
                "v1/cpu.cfs_quota_us": "-1", "v1/cpu.cfs_period_us": "100000",
                "v1/memory.limit_in_bytes": "9223372036854771712",
                "v1/memory.stat": "cache 1\nhierarchical_memory_limit \(inherited)\ntotal_cache 2",
            ])

        #expect(limits.coreCount == nil)
        #expect(limits.memoryByteCount == expected)
    }

    @Test("A malformed file means no limit", arguments: ["", "x y", "0 0", "-5 1", "99999999999999999999 1"])
    func malformed(text: String) throws {
        let limits = try limits(groups: "0::/", ["cg/cpu.max": text, "cg/memory.max": text])

        #expect(limits.coreCount == nil)
        #expect(limits.memoryByteCount == nil)
    }

    @Test(
        "A group that is not below a mount has no limits",
        arguments: [
            ("", unifiedMount), ("0::/../other", unifiedMount), ("0::/", ""), ("0::/", "1 2 3 4 5 6 -"),
        ])
    func unmounted(groups: String, mounts: String) throws {
        #expect(try limits(groups: groups, mounts: mounts, ["cg/memory.max": "4096"]).memoryByteCount == nil)
    }
}
