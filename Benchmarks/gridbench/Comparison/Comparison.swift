import GridCommandLine
import GridCommands

/// One cluster beside its peer, both with the same keys, under each load in turn.
struct Comparison {
    let shape: ClusterShape
    let keyCount: Int
    let options: ComparisonOptions
    /// Whether the peer is a Valkey Cluster of as many processes.
    let isPeerClustered: Bool

    /// Starts the servers, prints their table and ends them.
    func run() throws(CommandProblem) {
        let peer =
            try isPeerClustered
            ? ServerGroup(
                peerCluster: shape, primaryCount: shape.nodeCount / shape.copyCount,
                path: options.servers.peerPath)
            : ServerGroup(peerWithCopies: shape.copyCount, path: options.servers.peerPath)
        let nodes = try ServerGroup(
            nodes: shape, path: options.servers.nodePath, threadCount: options.servers.threadCount)
        let (peerRouting, slotRouting) = (
            try isPeerClustered ? Routing(slotsFrom: peer.entryPort) : Routing(port: peer.entryPort),
            try Routing(slotsFrom: nodes.entryPort)
        )
        guard slotRouting.ports.count == shape.nodeCount else {
            throw CommandProblem(
                message: "only \(slotRouting.ports.count) of \(shape.nodeCount) nodes are primaries")
        }
        print("nodes: \(shape.nodeCount), copies: \(shape.copyCount), keys: \(keyCount)")
        try fill(peer, through: peerRouting)
        try fill(nodes, through: slotRouting)

        var contenders = [Contender("peer", peer, clients: try clients(peerRouting))]
        for client in options.clients {
            let routing = client == .plain ? Routing(port: nodes.entryPort) : slotRouting
            // With one seed, the second client would find the keys of the first in the CPU caches.
            let clients = try clients(routing, seed: UInt64(contenders.count))
            contenders.append(Contender("\(client.rawValue) client", nodes, clients: clients))
        }
        print(Table.line("load", "server", "CPU µs", "× peer", "requests/s", "p50 µs", "p99 µs"))
        for load in options.loads { try compare(&contenders, under: load) }
    }

    private func clients(_ routing: Routing, seed: UInt64 = 1) throws(CommandProblem) -> ClientLoad {
        try ClientLoad(
            clientCount: Contender.clientCount, routing: routing,
            form: RequestForm(.redis, valueByteCount: options.servers.valueByteCount),
            ClientWorkload(keyCount: keyCount, seed: seed))
    }

    /// Writes all keys, as many counters if a load needs them, and then every slot.
    private func fill(_ group: ServerGroup, through routing: Routing) throws(CommandProblem) {
        let needsCounters = options.loads.contains(where: \.operation.usesCounters)
        let writes: [ClientOperation] = needsCounters ? [.set, .setCounter] : [.set]
        for write in writes { try clients(routing).fill(with: write) }
        try SlotWarmUp.run(through: routing)
        try group.waitForCopies(ofKeys: keyCount * writes.count + SlotWarmUp.keys.count)
        print("\(try group.program()): \(group.residentByteCount >> 20) MiB in all processes")
    }

    /// Prints a line for each contender, of which the first is the peer.
    ///
    /// They take turns in each round, because a machine is not equally fast all the time.
    private func compare(_ contenders: inout [Contender], under load: ComparedLoad) throws(CommandProblem) {
        var figures = contenders.map { _ in Contender.Figures() }
        for _ in 0..<options.roundCount {
            for index in contenders.indices {
                try contenders[index].measure(load, options, into: &figures[index])
            }
        }
        for (contender, own) in zip(contenders, figures) {
            let latencies = own.latencies.isEmpty ? nil : Latencies(own.latencies)
            print(
                Table.line(
                    load.name, contender.name, own.costs.median.rounded(to: 2),
                    zip(own.costs, figures[0].costs).map { $0 / $1 }.median.rounded(to: 2),
                    own.rates.median.rounded(to: 0),
                    latencies?.microseconds(atPercentile: 50).rounded(to: 0) ?? "-",
                    latencies?.microseconds(atPercentile: 99).rounded(to: 0) ?? "-"))
        }
    }
}
