import GridCommandLine

extension ProgramDescription {
    /// The command line of `gridbench`.
    static var gridbench: ProgramDescription {
        var program = ProgramDescription(
            name: "gridbench", summary: "measure the parts of GridCache on this machine")
        program.synopses = ["COMMAND [OPTION]..."]
        program.paragraphs = [
            "Build it with '-c release'. 'gridbench COMMAND --help' lists the options of a command."
        ]
        program.commands = benchmarks
        program.allowsRepeatedOptions = true
        program.exitStatus = "The exit status is 0, or 2 when the arguments are wrong or a measurement fails."
        return program
    }

    private static let rounds = CommandOption(
        "--rounds", "N", "Number of rounds, each of all cases in turn (default: 5).")
    private static let valueSize = CommandOption("--bytes", "N", "Size of a value in bytes (default: 100).")

    private static func only(_ cases: String) -> CommandOption {
        CommandOption("--only", "TEXT", "Run only the \(cases) with TEXT in their name.")
    }

    /// The options that `shapes` and `growth` share.
    private static func comparison(defaultLoads: String) -> [CommandOption] {
        let loads = ComparedLoad.all.map(\.name).joined(separator: ", ")
        return [
            CommandOption(
                "--loads", "NAME,...", "Any of \(loads); p is the pipeline depth (default: \(defaultLoads))."),
            CommandOption("--clients", "NAME,...", "Any of plain and cluster (default: both)."),
            CommandOption("--rounds", "N", "Number of rounds of each load (default: 3)."),
            CommandOption(
                "--requests", "N",
                "Requests at full speed in each round (default: 50,000 to 600,000, by load)."),
            CommandOption("--rate", "N", "Offered requests per second for the latencies (default: 10,000)."),
            CommandOption(
                "--paced-requests", "N",
                "Requests at that rate in each round; 0 skips the latencies (default: 10,000)."),
            valueSize,
            CommandOption("--threads", "N", "I/O threads of each node (default: 0, one per core)."),
            CommandOption("--gridcached", "FILE", "The node to measure (default: the one beside gridbench)."),
            CommandOption(
                "--peer", "FILE",
                "The server to compare with (default: valkey-server in PATH, else redis-server)."),
        ]
    }

    private static let benchmarks = [
        CommandDescription(
            "simulator", [rounds, only("clusters")], "Run the standard clusters in virtual time."),
        CommandDescription(
            "reconciliation", [CommandOption("--keys", "N", "Number of keys (default: 10,000,000).")],
            "Count the bytes by which two owners find out how they differ."),
        CommandDescription(
            "placement", [], "Count how evenly slots are placed, and how many move when a member joins."),
        CommandDescription(
            "replication", [valueSize],
            "Count the bytes that one more copy of an entry takes on the wire, and time both ends."),
        CommandDescription(
            "receiving", [CommandOption("--rounds", "N", "Number of rounds, at most 5 (default: 5).")],
            "Have a data plane receive rounds of 16,384 entries, for counting what one takes."),
        CommandDescription(
            "store",
            [
                CommandOption("--keys", "N", "Number of keys (default: 1,000,000)."), valueSize, rounds,
                CommandOption("--magnitude", "N", "Make 2^N requests in each round (default: 20)."),
                only("operations"),
            ], "Time reads and writes of a store, next to a read of memory and to dictionaries with locks."),
        CommandDescription(
            "embedded", [], "Time the calls of the library for keys that its own member holds."),
        CommandDescription(
            "app",
            [
                CommandOption("--only", "NAME", "Measure only one, eight, processes, peer or overfull."),
                CommandOption(
                    "--peer", "FILE",
                    "The server to compare with (default: valkey-server in PATH, else redis-server)."),
            ],
            "Measure an app's loader calls with default options, beside a locked dictionary and a Valkey client."
        ),
        CommandDescription(
            "loading",
            [
                CommandOption("--only", "NAME", "Only 'plain get' or 'loader hit'."),
                CommandOption("--rounds", "N", "Number of rounds of 16,384 calls (default: 100)."),
            ], "Time a loader's local hit beside a plain get."),
        CommandDescription(
            "origin", [CommandOption("--calls", "N", "Number of calls (default: 1000000).")],
            "Check loaders at four full members against an origin that changes."),
        CommandDescription(
            "stampede", [CommandOption("--tasks", "N", "Number of tasks (default: 10,000).")],
            "Check that many tasks which call a loader at once load each key once, and store it."),
        CommandDescription(
            "tags",
            [
                CommandOption(
                    "--entries", "N", "Number of entries, and of distinct tags (default: 1000000)."),
                CommandOption("--watchers", "N", "Number of watchers (default: 10000)."),
            ], "Measure invalidations and watchers at scale, on four members with two copies."),
        CommandDescription(
            "compression", [],
            "Show what compression saves and costs, also with a dictionary. Each line of standard "
                + "input is a value."),
        CommandDescription("flooding", [], "Time a store whose keys were chosen to collide."),
        CommandDescription(
            "tearing", [CommandOption("--reads", "N", "Number of reads (default: 100,000,000).")],
            "Read while another thread changes the store, and count wrong answers."),
        CommandDescription(
            "eviction", [],
            "Count the hits of a store that is too small, next to other caches of as many entries."),
        CommandDescription(
            "memory", [CommandOption("--limit", "MIB", "Memory limit in MiB (default: 256).")],
            "Show what a store takes while the sizes of its values shift, and while its entries expire."),
        CommandDescription(
            "expiry", [CommandOption("--entries", "N", "Number of entries (default: 10,000,000).")],
            "Have the entries of a member expire within a minute. Shows when their memory is free, "
                + "and the latency of other reads."),
        CommandDescription(
            "cluster",
            [
                CommandOption("--seconds", "N", "Duration of each measurement (default: 3)."),
                CommandOption(
                    "--only", "NAME", "Measure only rest, reads, sets, spreading, writes or members."),
                CommandOption("--members", "N", "Size of the cluster for 'members' (default: 8 and 24)."),
            ], "Measure real members on loopback: idle cost, remote reads, ordered sets and replication lag."),
        CommandDescription(
            "transport",
            [
                CommandOption("--probes", "", "Time probes, alone and beside a transfer at full speed."),
                rounds,
            ], "Send messages from one event loop to another by TCP, TLS and QUIC."),
        CommandDescription(
            "scraping", [CommandOption("--rounds", "N", "Number of rounds (default: 200).")],
            "Time local reads of a node while its metrics are scraped and while they are not."),
        CommandDescription(
            "clients",
            [
                rounds, CommandOption("--batches", "N", "Number of batches (default: 50,000)."),
                CommandOption("--threads", "N", "Threads of each server (default: 1)."),
                CommandOption("--keys", "N", "Number of keys (default: 10,000)."), valueSize,
                CommandOption("--ycsb", "", "Run the YCSB workloads A, B, C, D and F."),
                CommandOption("--idle", "", "Measure what 10,000 idle connections take."),
            ], "Compare gridcached with redis-server and memcached under the same load of 50 clients."),
        CommandDescription(
            "shapes",
            [
                CommandOption(
                    "--shapes", "NAME,...",
                    "Any of single (1 node), copies (3 nodes, 3 copies) and forward (6 nodes, 2 copies) (default: all)."
                ),
                CommandOption("--keys", "N", "Number of keys (default: 200,000)."),
            ] + comparison(defaultLoads: "all"),
            "Compare clusters of gridcached with a Valkey primary and its replicas: CPU, throughput and latency."
        ),
        CommandDescription(
            "growth",
            [
                CommandOption("--nodes", "N,...", "Numbers of nodes (default: 3,6,12,24)."),
                CommandOption("--copies", "N", "Copies of each key (default: 2)."),
                CommandOption("--keys", "N,...", "Numbers of keys (default: 1000000,10000000)."),
                CommandOption(
                    "--peer-shape", "NAME",
                    "single for one primary, or cluster for a Valkey Cluster of as many processes (default: single)."
                ),
            ] + comparison(defaultLoads: "set-p16,get-p16"),
            "Make the comparison of 'shapes' for growing numbers of nodes and keys."),
        CommandDescription(
            "traffic",
            [
                CommandOption(
                    "--patterns", "NAME,...",
                    "Any of \(TrafficPattern.all.map(\.name).joined(separator: ", ")) and \(MixedSizes.name) (default: all)."
                ),
                CommandOption(
                    "--milliseconds", "N", "How long each server gets each pattern (default: 1,000)."),
                CommandOption("--memory", "MIB", "Memory limit for \(MixedSizes.name) (default: 256)."),
            ] + comparison(defaultLoads: "").suffix(3),
            "Compare gridcached with Valkey under pipelines on one key, transactions, scripts and values of mixed sizes."
        ),
        CommandDescription(
            "rebalance",
            [
                CommandOption("--keys", "N", "Number of keys (default: 20,000,000)."),
                CommandOption("--memory", "MIB", "Memory limit of each node (default: 16,384)."),
            ] + comparison(defaultLoads: "").suffix(4),
            "Measure a join, a leave and a crash on large nodes, beside a slot migration of Valkey 9. Fails if a client "
                + "sees an error, a p99 above 5 ms or a wait above 100 ms (450 ms in the crash)."
        ),
        CommandDescription(
            "overload",
            [
                CommandOption("--seconds", "N", "Duration of each burst (default: 3)."),
                CommandOption("--rounds", "N", "Number of bursts of each size (default: 3)."),
                CommandOption("--memory", "MIB", "Memory limit of each server (default: 128)."),
                CommandOption(
                    "--quota", "PERCENT", "Stop each server for the rest of every 100 ms (default: 100)."),
                CommandOption("--brief", "", "Offer only 0.5, 2 and 10 times the capacity."),
                CommandOption("--without-peer", "", "Measure only the nodes."),
            ] + comparison(defaultLoads: "").suffix(4),
            "Offer three full nodes, and Valkey, 0.5 to 10 times their capacity. Fails on an error, a false death, goodput "
                + "below 80% of its peak, too much resident memory, or a p99 that has not recovered after 2 s."
        ),
        CommandDescription(
            "sessions", [rounds, only("loads")],
            "Time reads and writes of the clients of one node without the operating system."),
    ]
}
