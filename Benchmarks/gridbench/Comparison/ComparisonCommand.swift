import GridCommandLine

/// Measures clusters of `gridcached` processes beside Valkey or Redis with as many copies.
struct ComparisonCommand {
    private static let keyCounts = 1...100_000_000
    private static let copyCounts = 1...8
    private static let maximumNodeCount = 64

    private let shapes: [ClusterShape]
    private let keyCounts: [Int]
    private let options: ComparisonOptions
    private var isPeerClustered = false

    /// The named shapes under all loads.
    init(shapes arguments: ParsedCommand) throws(CommandProblem) {
        let chosen = try arguments.choices("--shapes", among: ClusterShape.named, named: \.name)
        shapes = (chosen ?? ClusterShape.named).map(\.shape)
        keyCounts = [try arguments.number("--keys", in: Self.keyCounts) ?? 200_000]
        options = try ComparisonOptions(arguments, defaultLoads: ComparedLoad.all)
    }

    /// Each number of nodes with each number of keys.
    init(growth arguments: ParsedCommand) throws(CommandProblem) {
        let copyCount = try arguments.number("--copies", in: Self.copyCounts) ?? 2
        let nodeCounts = try arguments.numbers("--nodes", in: 1...Self.maximumNodeCount) ?? [3, 6, 12, 24]
        if let count = nodeCounts.first(where: { $0 < copyCount }) {
            throw .misuse("\(copyCount) copies need at least \(copyCount) nodes, not \(count)")
        }
        shapes = nodeCounts.map { ClusterShape(nodeCount: $0, copyCount: copyCount) }
        keyCounts = try arguments.numbers("--keys", in: Self.keyCounts) ?? [1_000_000, 10_000_000]
        isPeerClustered =
            try arguments.choices("--peer-shape", among: ["single", "cluster"], named: \.self) == ["cluster"]
        let loads = ComparedLoad.all.filter { ["set-p16", "get-p16"].contains($0.name) }
        options = try ComparisonOptions(arguments, defaultLoads: loads)
    }

    func run() throws(CommandProblem) {
        print(
            "\(Contender.clientCount) connections, values of \(options.servers.valueByteCount) bytes; CPU of all servers per request "
                + "at full speed; latency at \(options.offeredRate) requests/s")
        for keyCount in keyCounts {
            for shape in shapes {
                print()
                try Comparison(
                    shape: shape, keyCount: keyCount, options: options, isPeerClustered: isPeerClustered
                ).run()
            }
        }
    }
}
