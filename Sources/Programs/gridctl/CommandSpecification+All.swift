import GridCommandLine
import GridConfiguration
import GridIdentity

// The table: every command, in the order of the help.

extension CommandSpecification {
    static let all: [CommandSpecification] =
        [setup] + questions + changes + snapshots + certificates + descriptions

    // MARK: Options

    private static let ofNode = [
        Option(
            "--address", "HOST:PORT",
            "The node's http.bind_addr (default: \(NodeCommand.standardAddress))."),
        Option("--token-file", "FILE", "The node's http.token_file, if it has one.", completedBy: .file),
    ]

    private static let output = Option(
        "-o", "FORMAT", "Output format: table or json (default: table).",
        completedBy: .words(["table", "json"]))

    private static func ofFolder(_ others: Option...) -> [Option] {
        [Option("--directory", "FOLDER", "Directory of the certificates and keys.", completedBy: .folder)]
            + others
    }

    private static let ofSnapshot = SnapshotCommand.choiceOptions + SnapshotCommand.accessOptions
    private static let ofNamedSnapshot = [SnapshotCommand.requiredIDOption] + SnapshotCommand.accessOptions
    private static let cluster = Option("--cluster", "NAME", "The nodes' cluster_name.")
    private static let dayCount = Option("--days", "COUNT", "Validity of the certificate in days.")

    // MARK: Commands

    private static let setup = CommandSpecification(
        "init", followedBy: Operand(placeholder: "HOSTS"), InitCommand.options,
        "Writes the configuration, secret, users and token for each host of a new cluster. HOSTS lists their addresses "
            + "or names, each with its zone if there are several: 10.0.0.1=a,10.0.0.2=b,10.0.0.3=c. Overwrites nothing."
    ) { arguments throws(CommandProblem) in try InitCommand(arguments).run() }

    private static let questions = [
        CommandSpecification(
            "status", ofNode + [output],
            "Shows a node's readiness, the members, and whether the whole cluster is synced."
        ) { arguments throws(CommandProblem) in try NodeCommand(arguments).ask(.status) },
        CommandSpecification(
            "doctor", ofNode + [output],
            "Asks every member for what will cause trouble later. It names settings and versions that differ, uneven zones, "
                + "too little memory or time to lose a node, clock offsets, expiring certificates and failing snapshots, "
                + "each with a remedy. Exits with 1 if it finds any."
        ) { arguments throws(CommandProblem) in try NodeCommand(arguments).diagnose() },
        CommandSpecification("members", ofNode + [output], "Lists the members as a node sees them.") {
            arguments throws(CommandProblem) in try NodeCommand(arguments).ask(.members)
        },
        CommandSpecification("ring", ofNode + [output], "Shows each member's share of the slots.") {
            arguments throws(CommandProblem) in try NodeCommand(arguments).ask(.ring)
        },
        CommandSpecification("stats", ofNode + [output], "Prints a node's statistics.") {
            arguments throws(CommandProblem) in try NodeCommand(arguments).ask(.statistics)
        },
        CommandSpecification("hotkeys", ofNode + [output], "Lists the most frequently read keys on a node.") {
            arguments throws(CommandProblem) in try NodeCommand(arguments).ask(.hotKeys)
        },
        CommandSpecification(
            "key explain", followedBy: Operand(placeholder: "KEY"),
            ofNode + [
                output,
                Option("--database", "NUMBER", "Logical database of the key, as in SELECT (default: 0)."),
            ],
            "Shows a key's owners, what each of them holds, and why the key may be missing. Put -- before a "
                + "KEY that starts with a dash."
        ) { arguments throws(CommandProblem) in
            let keySpace = try arguments.count("--database", in: 0...15, standard: 0)
            return try NodeCommand(arguments).ask(.explain(key: arguments.operand, keySpace: keySpace))
        },
        CommandSpecification(
            "top",
            ofNode + [
                Option(
                    "--interval", "SECONDS",
                    "Refresh interval in seconds (default: 2); at least 5 for the cluster's totals."),
                Option(
                    "--count", "COUNT",
                    "Number of refreshes (default: until interrupted); 1 measures rates for a second."),
            ],
            "Shows the cluster's totals and a node's activity, refreshed periodically."
        ) { arguments throws(CommandProblem) in try TopCommand(arguments).run() },
        CommandSpecification(
            "watch", followedBy: Operand(placeholder: "PREFIX", isRequired: false),
            ofNode + [output] + WatchCommand.options,
            "Prints the changes of the keys with a prefix, or of all keys, in the whole cluster. A gap event means "
                + "that changes may have been missed."
        ) { arguments throws(CommandProblem) in try WatchCommand(arguments).run() },
        CommandSpecification(
            "record", followedBy: Operand(placeholder: "FILE", completion: .file),
            ofNode + RecordCommand.options,
            "Records what Redis and memcached clients ask of all nodes in a new FILE, or on standard output for -, for "
                + "'gridsim plan'. Keys are sampled and hashed, and values are left out."
        ) { arguments throws(CommandProblem) in try RecordCommand(arguments).run() },
        CommandSpecification(
            "bench", BenchCommand.options + [output],
            "Measures a node's throughput and latency over the Redis protocol. Writes keys with the prefix "
                + "gridctl-bench: and a TTL of one minute. TLS is not supported: for a node with resp.tls, "
                + "use redis-benchmark --tls."
        ) { arguments throws(CommandProblem) in try BenchCommand(arguments).run() },
    ]

    private static let changes = [
        CommandSpecification(
            "safe-to-stop", ofNode + [output],
            "Checks whether a node can be stopped while every key keeps as many replicas as the other "
                + "members can hold. Queries all members: each must have synced all its slots, agree on the "
                + "placement and not be leaving, and no replicas may be missing because a member recently "
                + "failed or left. Exits with 1 if stopping is not safe. The result applies to SIGTERM and "
                + "'gridctl leave', which hand off data first, not to a crash."
        ) { arguments throws(CommandProblem) in try NodeCommand(arguments).checkSafety() },
        CommandSpecification(
            "drain",
            ofNode + [
                Option(
                    "--wait", "SECONDS", "Seconds to wait for Redis clients to disconnect (default: 0).")
            ],
            "Marks a node as not ready, so that load balancers send it no new traffic, and sends "
                + "Sentinel and cluster clients to other nodes. The node keeps serving requests and keeps its slots."
        ) { arguments throws(CommandProblem) in try NodeCommand(arguments).drain(arguments) },
        CommandSpecification("resume", ofNode, "Marks a drained node as ready again.") {
            arguments throws(CommandProblem) in try NodeCommand(arguments).resume()
        },
        CommandSpecification(
            "leave",
            ofNode + [
                Option(
                    "--restart", "",
                    "Skip the handoff if that is safe, because the node is started again at once; systemd does that."
                )
            ],
            "Makes a node hand off its slots, leave the cluster and exit, as SIGTERM does. Returns when the "
                + "node has exited."
        ) { arguments throws(CommandProblem) in
            try NodeCommand(arguments).leave(isRestart: arguments.contains("--restart"))
        },
        CommandSpecification(
            "forget", followedBy: Operand(placeholder: "NAME"), ofNode,
            "Makes the cluster stop waiting for a dead member, and so stop keeping tombstones for it. If the member "
                + "returns all the same, it discards its entries and joins as a new one."
        ) { arguments throws(CommandProblem) in try NodeCommand(arguments).forget(arguments.operand) },
        CommandSpecification(
            "invalidate", followedBy: Operand(placeholder: "TAG"), ofNode,
            "Invalidates all entries with a tag, in the whole cluster."
        ) { arguments throws(CommandProblem) in
            try NodeCommand(arguments).invalidate(arguments.operand, among: "tags")
        },
        CommandSpecification(
            "clear", followedBy: Operand(placeholder: "NAMESPACE"), ofNode,
            "Invalidates all values of a namespace, in the whole cluster."
        ) { arguments throws(CommandProblem) in
            try NodeCommand(arguments).invalidate(arguments.operand, among: "namespaces")
        },
        CommandSpecification(
            "import", followedBy: Operand(placeholder: "SOURCE", completion: .file),
            ImportCommand.options + [output],
            "Copies the strings, hashes, sets, sorted sets and lists of Redis, Valkey or another GridCache cluster, "
                + "with their TTLs, tags and databases. SOURCE is an RDB file or an append-only file or folder, plain or "
                + "in gzip; - for standard input; or a server or any node of a cluster as "
                + "redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE] (rediss:// for TLS). The summary names what was "
                + "skipped. Exits with 1 if the import stops early or the current value of a key cannot be copied."
        ) { arguments throws(CommandProblem) in try ImportCommand(arguments).run() },
        CommandSpecification(
            "log-level",
            followedBy: Operand(
                placeholder: "LEVEL", isRequired: false,
                completion: .words(["debug", "info", "warn", "error"])),
            ofNode,
            "Prints or sets a node's log level. A new level lasts until the node restarts or receives SIGHUP."
        ) { arguments throws(CommandProblem) in try NodeCommand(arguments).logLevel(arguments.operand) },
    ]

    private static let snapshots = [
        CommandSpecification(
            "snapshot save", ofNode + [output],
            "Saves a snapshot of the cluster, and returns when it is complete."
        ) {
            arguments throws(CommandProblem) in try NodeCommand(arguments).saveSnapshot()
        },
        CommandSpecification(
            "snapshot status", ofNode + [output],
            "Shows a node's restore progress, the latest snapshot and any failure."
        ) {
            arguments throws(CommandProblem) in try NodeCommand(arguments).ask(.snapshots)
        },
        CommandSpecification(
            "snapshot list", followedBy: SnapshotCommand.operand, SnapshotCommand.accessOptions + [output],
            "Lists the snapshots in a folder or bucket. It needs no node."
        ) { arguments throws(CommandProblem) in try SnapshotCommand(arguments).list() },
        CommandSpecification(
            "snapshot inspect", followedBy: SnapshotCommand.operand, ofSnapshot + [output],
            "Describes a snapshot and its parts. It needs no node."
        ) { arguments throws(CommandProblem) in try SnapshotCommand(arguments).inspect() },
        CommandSpecification(
            "snapshot verify", followedBy: SnapshotCommand.operand, ofSnapshot,
            "Reads a whole snapshot and names its damaged parts; exits with 1 if there are any. It needs no node."
        ) { arguments throws(CommandProblem) in try SnapshotCommand(arguments).verify() },
        CommandSpecification(
            "snapshot export", followedBy: SnapshotCommand.operand, ofSnapshot,
            "Prints the live entries of a snapshot as JSON Lines. It needs no node."
        ) { arguments throws(CommandProblem) in try SnapshotCommand(arguments).export() },
        CommandSpecification(
            "snapshot restore", followedBy: SnapshotCommand.operand,
            ofNamedSnapshot + [SnapshotCommand.skipOption],
            "Verifies a snapshot and makes it the one that its cluster restores at the next start. Stop all nodes first."
        ) { arguments throws(CommandProblem) in try SnapshotCommand(arguments).restore() },
        CommandSpecification(
            "snapshot remove", followedBy: SnapshotCommand.operand, ofNamedSnapshot,
            "Removes a snapshot, and the parts that no other one needs. It needs no node."
        ) { arguments throws(CommandProblem) in try SnapshotCommand(arguments).remove() },
    ]

    private static let certificates = [
        CommandSpecification(
            "pki init", ofFolder(cluster, dayCount),
            "Creates a certificate authority (CA) for a cluster. Every member needs FOLDER/ca.pem; keep "
                + "FOLDER/ca.key secret. The CA is valid for ten years unless --days is given."
        ) { arguments throws(CommandProblem) in
            try PKICommand(arguments, standardDayCount: 3_650).makeAuthority(at: arguments.now)
        },
        CommandSpecification(
            "pki issue",
            ofFolder(cluster, Option("--node", "NAME", "The node's local_node_id."), dayCount),
            "Issues a node certificate: FOLDER/NODE.pem and FOLDER/NODE.key. It is valid for one year "
                + "unless --days is given."
        ) { arguments throws(CommandProblem) in
            let node = try arguments.required("--node")
            return try PKICommand(arguments, standardDayCount: 365).issue(to: node, at: arguments.now)
        },
        CommandSpecification(
            "pki show", ofFolder(),
            "Lists the certificates in a directory, with their nodes and expiry dates."
        ) { arguments throws(CommandProblem) in try PKICommand.list(arguments.required("--directory")) },
    ]

    private static let descriptions = [
        CommandSpecification(
            "completion",
            followedBy: Operand(
                placeholder: "SHELL", completion: .words(Shell.allCases.map(\.rawValue))),
            [], "Prints a shell completion script. The comment at its top says where to install it."
        ) { arguments throws(CommandProblem) in
            guard let shell = Shell(rawValue: arguments.operand) else {
                throw .misuse("'completion' takes bash, zsh or fish, not '\(arguments.operand)'")
            }
            return CommandResult(text: shell.completionScript(for: .gridctl))
        },
        CommandSpecification(
            "manual", [], "Prints the manual page. View it with 'gridctl manual | man -l -'."
        ) {
            _ in
            CommandResult(text: ProgramDescription.gridctl.manualPage)
        },
        CommandSpecification(
            "help", followedBy: Operand(placeholder: "COMMAND", isRequired: false), [],
            "Prints the help for one command or for all. Same as --help after a command."
        ) { arguments in CommandResult(text: ProgramDescription.gridctl.helpText(about: arguments.operand)) },
        CommandSpecification("version", [], "Prints the version, as --version does.") { _ in
            CommandResult(text: "gridctl \(programVersion)")
        },
    ]
}
