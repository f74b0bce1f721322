import GridCommandLine

/// Measures what applications send besides single commands on independent keys, beside Valkey or Redis with as many copies.
struct TrafficCommand {
    private static let shape = ClusterShape(nodeCount: 3, copyCount: 3)

    private let patterns: [TrafficPattern]
    private let mixedSizes: MixedSizes?
    private let duration: Duration
    private let servers: ServerOptions

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        let all = TrafficPattern.all.map(\.name) + [MixedSizes.name]
        let names = try arguments.choices("--patterns", among: all, named: \.self) ?? all
        let limit = try arguments.number("--memory", in: 32...16_384) ?? 256
        patterns = TrafficPattern.all.filter { names.contains($0.name) }
        duration = .milliseconds(try arguments.number("--milliseconds", in: 1...60_000) ?? 1_000)
        servers = try ServerOptions(arguments, largestValueByteCount: nil)
        mixedSizes =
            names.contains(MixedSizes.name) ? MixedSizes(limitInMebibytes: limit, servers: servers) : nil
    }

    func run() throws(CommandProblem) {
        if !patterns.isEmpty { try comparePatterns() }
        try mixedSizes?.run()
    }

    private func comparePatterns() throws(CommandProblem) {
        let peer = try ServerGroup(peerWithCopies: Self.shape.copyCount, path: servers.peerPath)
        let nodes = try ServerGroup(
            nodes: Self.shape, path: servers.nodePath, threadCount: servers.threadCount)
        let routing = try Routing(slotsFrom: nodes.entryPort)
        try SlotWarmUp.run(through: routing)
        print(
            "\(Self.shape.nodeCount) nodes with \(Self.shape.copyCount) copies beside \(try peer.program()); "
                + "CPU of all servers, and the wait for replies")
        print(Table.line("pattern", "for each", "CPU µs", "peer", "× peer", "wall µs", "peer"))
        for pattern in patterns {
            let theirs = try TrafficRun.measure(
                pattern, on: peer, through: Routing(port: peer.entryPort), isPeer: true, for: duration)
            let ours = try TrafficRun.measure(
                pattern, on: nodes, through: routing, isPeer: false, for: duration)
            print(
                Table.line(
                    pattern.name, pattern.unit.name, ours.processorMicroseconds.rounded(to: 2),
                    theirs.processorMicroseconds.rounded(to: 2),
                    (ours.processorMicroseconds / theirs.processorMicroseconds).rounded(to: 1),
                    ours.wallMicroseconds.rounded(to: 2), theirs.wallMicroseconds.rounded(to: 2)))
            for (name, errors) in [("gridcached", ours.errors), ("the peer", theirs.errors)]
            where !errors.isEmpty {
                print("  \(errors.count) errors from \(name), such as '\(errors[0])'")
            }
        }
        print()
    }
}
