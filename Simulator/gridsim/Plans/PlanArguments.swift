import GridCommandLine
import GridConfiguration
import GridDocument
import GridNode
import GridPlacement
import GridPlanner
import GridReplication
import GridScenarioFiles

/// The cluster and the questions that the command line of `plan` names.
struct PlanArguments {
    static let options = [
        CommandOption(
            "--config", "FILE",
            "The gridcached configuration of every node (default: the defaults of gridcached).",
            completedBy: .file),
        CommandOption("--nodes", "N", "Number of nodes (default: 3, or replica_count if that is more)."),
        CommandOption(
            "--zones", "N",
            "Number of zones that copies are spread over (default: 3 if the configuration has a zone)."),
        CommandOption(
            "--memory", "SIZE", "Memory limit of each node, such as 4GiB; overrides storage.max_memory_mb."),
        CommandOption("--replicas", "N", "Copies of each key; overrides replica_count."),
        CommandOption(
            "--hit-ratio", "SHARE",
            "Plan for the smallest cluster that reaches this hit ratio, such as 95%: the fewest nodes of at most the "
                + "given memory, then the least memory. With --nodes, only the memory is chosen."),
        CommandOption(
            "--curve", "SIZES", "Memory limits of the curve, such as 1GiB,2GiB (default: powers of two)."),
        CommandOption("--warm-up", "SHARE", "Share of the reads that only fills the cache (default: 50%)."),
        CommandOption("--no-refill", "", "Store only what the trace writes, not the value of each miss."),
        CommandOption(
            "--value-size", "SIZE",
            "Size of values that have none in the trace (default: the mean of the others, or 1KiB)."),
    ]

    let shape: ClusterShape
    private(set) var options = Planner.Options()

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        var standard = SidecarConfiguration()
        standard.chooseReads()
        let configuration =
            try arguments["--config"].map(ConfigurationFile.init)?.nodeConfiguration() ?? standard
        var settings = configuration.memberSettings
        if arguments["--config"] == nil { settings.shardCount = nil }
        settings.replicaCount =
            try arguments.number("--replicas", in: PlacementConfiguration.replicaCounts)
            ?? settings.replicaCount
        let nodeCount = try arguments.number("--nodes", in: ClusterShape.nodeCounts)
        var shape = ClusterShape(
            settings, nodeCount: nodeCount ?? max(3, settings.replicaCount),
            zoneCount: try arguments.number("--zones", in: ClusterShape.nodeCounts)
                ?? (configuration.node.zone.isEmpty ? nil : 3))
        shape.asksPrimaries = settings.readsFromPrimary || configuration.resp.isCluster
        shape.readOwnerCount = configuration.replication.readLevel.requiredAnswers(
            ownerCount: settings.replicaCount)
        shape.writesLocally = configuration.replication.writeConcern == .local
        shape.writesToEachCopy = configuration.replication.writeConcern.demandsOwners
        let memory = ScalarKind<Int>.byteCount(in: ClusterShape.memoryLimits)
        // A node's limit is a number of mebibytes.
        self.shape = shape.resized(
            memoryLimitInBytes: (try arguments.value("--memory", memory) ?? settings.memoryLimitInBytes)
                & ~0xFFFFF)
        for text in arguments["--curve"]?.split(separator: ",") ?? [] {
            options.curve.append(
                try memory.parse(String(text)).mapError { CommandProblem.misuse("--curve: \($0)") }.get()
                    & ~0xFFFFF)
        }
        guard options.curve.count <= 32 else { throw .misuse("--curve takes at most 32 sizes") }
        options.keepsNodeCount = nodeCount != nil
        options.refills = !arguments.contains("--no-refill")
        options.valueByteCount = try arguments.value("--value-size", .byteCount(in: 0...512 << 20))
        options.targetHitRatio = try arguments.value(
            "--hit-ratio", .fraction(inPartsPerMillion: 1...1_000_000)
        ).map { Double($0) / 1e6 }
        if let share = try arguments.value("--warm-up", .fraction(inPartsPerMillion: 0...990_000)) {
            options.warmUp = Double(share) / 1e6
        }
    }
}
