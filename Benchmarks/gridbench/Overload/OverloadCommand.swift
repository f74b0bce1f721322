import Foundation
import GridCommandLine
import GridCommands
import GridDeterminism

/// Offers three full nodes, and Valkey beside them, from half to ten times the requests that they can serve.
struct OverloadCommand {
    /// What came of the bursts of one size, one in each round.
    private struct Bursts {
        let factor: Double
        var results: [OfferedLoad.Result] = []
        /// The p99 of a light client in milliseconds: during a burst, and from two seconds after it.
        var during: [Double] = []
        var after: [Double] = []

        /// That of the best round, because other work on the machine can only lower it.
        var goodput: Double { results.map(\.goodput).max() ?? 0 }
    }

    private static let shape = ClusterShape(nodeCount: 3, copyCount: 2)
    /// So many clients together offer the capacity; a larger load comes from more of them.
    private static let clientCount = 24
    private static let fillTime = Duration.seconds(8)
    private static let recoveryTime = Duration.seconds(2)
    private static let calmTime = Duration.seconds(2)

    private let options: ServerOptions
    private let memoryInMebibytes: Int
    private let quotaPercentage: Int
    private let duration: Duration
    private let roundCount: Int
    private let factors: [Double]
    private let measuresPeer: Bool

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        options = try ServerOptions(arguments, largestValueByteCount: 1 << 20)
        memoryInMebibytes = try arguments.number("--memory", in: 64...16_384) ?? 128
        roundCount = try arguments.number("--rounds", in: 1...100) ?? 3
        factors = arguments.contains("--brief") ? [0.5, 2, 10] : [0.5, 1, 2, 5, 10]
        measuresPeer = !arguments.contains("--without-peer")
        quotaPercentage = try arguments.number("--quota", in: 10...100) ?? 100
        duration = .seconds(try arguments.number("--seconds", in: 1...600) ?? 3)
    }

    func run() throws(CommandProblem) {
        print(
            "values of \(options.valueByteCount) bytes, half of the requests writes, 2 copies, \(memoryInMebibytes) MiB "
                + "for each server, running \(quotaPercentage)% of the time")
        var load = OfferedLoad(requests())
        let problems = try measureNodes(with: &load)
        if measuresPeer { try measurePeer(with: &load) }
        guard problems.isEmpty else { throw CommandProblem(message: problems.joined(separator: "; ")) }
    }

    private func measurePeer(with load: inout OfferedLoad) throws(CommandProblem) {
        let peer = try ServerGroup(peerWithCopies: Self.shape.copyCount, path: options.peerPath)
        for setting in [["maxmemory", "\(memoryInMebibytes)mb"], ["maxmemory-policy", "allkeys-lru"]] {
            _ = try ServerReply(to: ["CONFIG", "SET"] + setting, at: peer.entryPort)
        }
        _ = try measure(try peer.program(), peer, through: [peer.entryPort], with: &load)
    }

    /// Returns what is wrong.
    private func measureNodes(with load: inout OfferedLoad) throws(CommandProblem) -> [String] {
        let group = try ServerGroup(
            nodes: Self.shape, path: options.nodePath, threadCount: options.threadCount,
            memoryInMebibytes: memoryInMebibytes,
            arguments: ["--storage-max-value-mb", "2"])
        let all = try measure("gridcached", group, through: group.ports, with: &load)
        let (peak, usual) = (all.map(\.goodput).max() ?? 0, Self.median(all[0].after))
        var problems = all.compactMap { bursts -> String? in
            if let error = bursts.results.compactMap(\.firstError).first {
                return "at \(bursts.factor) times: \(error)"
            }
            if bursts.factor > 1, bursts.goodput < peak * 0.8 {
                return "at \(bursts.factor) times, goodput is below 80% of its peak"
            }
            return Self.median(bursts.after) > 2 * usual + 5
                ? "p99 has not recovered 2 s after \(bursts.factor) times" : nil
        }
        if group.peakResidentByteCount > (memoryInMebibytes * 11 / 10 + 48) << 20 {
            problems.append("a node has exceeded 1.1 times its memory limit plus 48 MiB")
        }
        if try group.values(of: "member_failures").contains(where: { $0 != "0" }) {
            problems.append("a member was declared dead")
        }
        return problems
    }

    private func measure(
        _ name: String, _ group: ServerGroup, through ports: [UInt16], with load: inout OfferedLoad
    )
        throws(CommandProblem) -> [Bursts]
    {
        // The goodput of the fill is close enough to size the queues of the runs that find the capacity.
        var capacity = try fill(through: ports, with: &load)
        let quota =
            quotaPercentage < 100
            ? ProcessorQuota(percentage: quotaPercentage, for: group.processIdentifiers) : nil
        defer { quota?.end() }
        for _ in 0..<2 {
            capacity = try load.run(
                clientCount: 3 * Self.clientCount, to: ports, rate: capacity / Double(Self.clientCount),
                for: duration
            ).goodput
        }
        let light = PacedClient(port: ports[0], prefix: "light:")
        defer { light.stop() }
        var all = factors.map { Bursts(factor: $0) }
        for _ in 0..<roundCount {
            for index in all.indices {
                try burst(&all[index], of: &load, to: ports, capacity: capacity, beside: light)
            }
        }
        try group.checkRunning()
        print(
            "\(name): a capacity of \(Int(capacity)) requests per second, at most \(group.peakResidentByteCount >> 20) MiB resident"
        )
        print(Table.line("times capacity", "goodput/s", "errors", "light p99 ms", "2 s later"))
        for bursts in all {
            print(
                Table.line(
                    "\(bursts.factor)", "\(Int(bursts.goodput))",
                    "\(bursts.results.reduce(0) { $0 + $1.errorCount })",
                    Self.median(bursts.during).rounded(to: 1), Self.median(bursts.after).rounded(to: 1)))
        }
        return all
    }

    /// Sends all requests three times over, so that the servers evict before the first burst; returns the latest goodput.
    ///
    /// Servers that still have room are faster, and would set a peak that no later burst could reach.
    private func fill(through ports: [UInt16], with load: inout OfferedLoad) throws(CommandProblem) -> Double
    {
        var missingCount = 3 * Double(load.requestCount)
        for _ in 0..<1_000 {
            let goodput = try load.run(
                clientCount: Self.clientCount, to: ports, rate: firstRate, for: Self.fillTime
            ).goodput
            missingCount -= goodput * Self.fillTime.inSeconds
            if missingCount <= 0 { return goodput }
        }
        throw CommandProblem(message: "the servers are too slow to be filled")
    }

    /// Offers one burst, and then half the capacity.
    private func burst(
        _ bursts: inout Bursts, of load: inout OfferedLoad, to ports: [UInt16], capacity: Double,
        beside light: PacedClient
    ) throws(CommandProblem) {
        let rate = capacity / Double(Self.clientCount)
        func p99() throws(CommandProblem) -> Double {
            let seen = light.takeObservations()
            if let error = seen.errors.first {
                throw CommandProblem(message: "the light client got \(error)")
            }
            return Latencies(seen.latencies.isEmpty ? [duration] : seen.latencies).microseconds(
                atPercentile: 99) / 1_000
        }
        func calm(for time: Duration) throws(CommandProblem) -> Double {
            let result = try load.run(clientCount: Self.clientCount / 2, to: ports, rate: rate, for: time)
            if let error = result.firstError { throw CommandProblem(message: "after a burst: \(error)") }
            return try p99()
        }
        var end = ContinuousClock.now
        let result = try load.run(
            clientCount: Int(bursts.factor * Double(Self.clientCount)), to: ports, rate: rate, for: duration
        ) { end = .now }
        let (during, rest) = (try p99(), end + Self.recoveryTime - .now)
        if rest > .zero { _ = try calm(for: rest) }
        // While requests of the burst are still unanswered, the light client sees what it saw during it.
        let after = max(try calm(for: Self.calmTime), rest > .zero ? 0 : during)
        bursts.results.append(result)
        bursts.during.append(during)
        bursts.after.append(after)
    }

    private static func median(_ values: [Double]) -> Double { values.sorted()[values.count / 2] }

    /// More than any server of this kind takes from one client in a second.
    private var firstRate: Double { 2e7 / Double(options.valueByteCount + 500) }

    /// Writes and reads in turn, of keys whose values take twice the memory of a server.
    private func requests() -> [[UInt8]] {
        let form = RequestForm(.redis, valueByteCount: options.valueByteCount)
        let keyCount = (2 * memoryInMebibytes << 20) / (options.valueByteCount + 64)
        var random = SeededRandom(seed: 1)
        return (0..<2 * keyCount).map {
            $0.isMultiple(of: 2) ? form.write($0 / 2) : form.read(random.next(below: keyCount))
        }
    }
}
