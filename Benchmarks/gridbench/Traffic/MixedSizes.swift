import Foundation
import GridCommandLine
import GridDeterminism

/// Fills one node and one peer with values whose sizes are log-normal around 1 KB, and compares what they hold.
struct MixedSizes {
    static let name = "mixed-sizes"
    private static let largestByteCount = 500_000
    private static let depth = 100
    /// Only bounds a server that is far too slow.
    private static let timeLimit = Duration.seconds(300)

    let limitInMebibytes: Int
    let servers: ServerOptions

    func run() throws(CommandProblem) {
        print("one server with a limit of \(limitInMebibytes) MiB; values of mixed sizes, times per SET")
        print(
            Table.line("written × limit", "server", "CPU µs", "wall µs", "values MiB")
                + Table.line("counted MiB", "resident MiB", "values/resident", "values/anonymous"))
        for share in [0.25, 3] {
            let sizes = sizes(total: Int(share * Double(limitInMebibytes << 20)))
            let peer = try ServerGroup(peerWithCopies: 1, path: servers.peerPath)
            try CommandConnection(port: peer.entryPort).require([
                ["CONFIG", "SET", "maxmemory", "\(limitInMebibytes << 20)"],
                ["CONFIG", "SET", "maxmemory-policy", "allkeys-lru"],
            ])
            print(Table.line("\(share)", "peer") + (try fill(peer, with: sizes)))
            let node = try ServerGroup(
                nodes: ClusterShape(nodeCount: 1, copyCount: 1), path: servers.nodePath,
                threadCount: servers.threadCount, memoryInMebibytes: limitInMebibytes)
            print(Table.line("\(share)", "gridcached") + (try fill(node, with: sizes)))
        }
    }

    /// Whole pipelines of sizes; the median is 1 KB, the mean 2.3 KB, and one in sixty is above 16 KB.
    private func sizes(total: Int) -> [Int] {
        var (random, sizes, sum) = (SeededRandom(seed: 1), [Int](), 0)
        func uniform() -> Double { (Double(random.next() >> 11) + 0.5) / Double(1 << 53) }
        while sum < total || !sizes.count.isMultiple(of: Self.depth) {
            // The Box-Muller transform.
            let normal = (-2 * log(uniform())).squareRoot() * cos(2 * .pi * uniform())
            let size = min(Self.largestByteCount, 1 + Int(exp(6.9 + 1.3 * normal)))
            sizes.append(size)
            sum += size
        }
        return sizes
    }

    /// Returns the columns for one server.
    private func fill(_ group: ServerGroup, with sizes: [Int]) throws(CommandProblem) -> String {
        var random = SeededRandom(seed: 1)
        // Letters by chance, which LZ4 cannot shorten.
        let letters = (0..<Self.largestByteCount).map { _ in UInt8(65 + random.next(below: 26)) }
        let pattern = TrafficPattern(
            name: Self.name, unit: ("command", Self.depth), requestLimit: sizes.count / Self.depth
        ) { _, number in
            let commands = (number * Self.depth..<(number + 1) * Self.depth).map {
                ["SET", "key:\($0)", String(decoding: letters[..<sizes[$0]], as: UTF8.self)]
            }
            return [commands]
        }
        let figures = try TrafficRun.measure(
            pattern, on: group, through: Routing(port: group.entryPort), isPeer: true, for: Self.timeLimit)
        guard figures.errors.isEmpty, figures.unitCount == sizes.count else {
            throw CommandProblem(message: "\(Self.name): \(figures.errors.first ?? "the server is too slow")")
        }
        let lengths = sizes.indices.map { ["STRLEN", "key:\($0)"] }
        let held = Double(try CommandConnection(port: group.entryPort).require(lengths))
        let counted = try group.values(of: "used_memory")[0].flatMap { Int($0) } ?? 0
        let (resident, anonymous) = (group.mappedResidentByteCount, group.residentByteCount)
        return Table.line(
            figures.processorMicroseconds.rounded(to: 2), figures.wallMicroseconds.rounded(to: 2),
            "\(Int(held) >> 20)", "\(counted >> 20)", "\(resident >> 20)",
            (held / Double(resident)).rounded(to: 3), (held / Double(anonymous)).rounded(to: 3))
    }
}
