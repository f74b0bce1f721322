import GridCommandLine
import GridConfiguration
import GridIdentity

// The table: every command, in the order of the help.

extension CommandSpecification {
    static let all: [CommandSpecification] = questions + changes + certificates + descriptions

    // MARK: Options

    private static let ofNode = [
        Option(
            "--address", "HOST:PORT",
            "The http.bind_addr of the node; \(NodeCommand.standardAddress) without it."),
        Option("--token-file", "FILE", "The http.token_file of the node, if it has one.", completedBy: .file),
    ]

    private static let output = Option(
        "-o", "FORMAT", "table for people, json for programs.",
        completedBy: .words(["table", "json"]))

    private static func ofFolder(_ others: Option...) -> [Option] {
        [Option("--directory", "FOLDER", "Where the certificates and keys are.", completedBy: .folder)]
            + others
    }

    private static let cluster = Option("--cluster", "NAME", "The cluster_name of the nodes.")
    private static let dayCount = Option("--days", "COUNT", "For how many days the certificate is good.")

    // MARK: Commands

    private static let questions = [
        CommandSpecification(
            "status", ofNode + [output],
            "Tells whether a node is ready, what it holds, and the members as it sees them."
        ) { arguments throws(CommandProblem) in try NodeCommand(arguments).ask(.status) },
        CommandSpecification("members", ofNode + [output], "Lists the members as a node sees them.") {
            arguments throws(CommandProblem) in try NodeCommand(arguments).ask(.members)
        },
        CommandSpecification("ring", ofNode + [output], "Tells how much of the ring each member has.") {
            arguments throws(CommandProblem) in try NodeCommand(arguments).ask(.ring)
        },
        CommandSpecification("stats", ofNode + [output], "Prints the numbers of a node.") {
            arguments throws(CommandProblem) in try NodeCommand(arguments).ask(.statistics)
        },
        CommandSpecification("hotkeys", ofNode + [output], "Lists the keys that are read most at a node.") {
            arguments throws(CommandProblem) in try NodeCommand(arguments).ask(.hotKeys)
        },
        CommandSpecification(
            "key explain", followedBy: Operand(placeholder: "KEY"),
            ofNode + [
                output,
                Option(
                    "--key-space", "NUMBER",
                    "The number by which Redis clients SELECT where the key is; 0 without it."),
            ],
            "Tells who owns a key, what each of them holds, and why it may be missing. Write -- before a KEY that begins "
                + "with a dash."
        ) { arguments throws(CommandProblem) in
            let keySpace = try arguments.count("--key-space", in: 0...15, standard: 0)
            return try NodeCommand(arguments).ask(.explain(key: arguments.operand, keySpace: keySpace))
        },
        CommandSpecification(
            "top",
            ofNode + [
                Option("--interval", "SECONDS", "How long each picture stays; 2 without it."),
                Option(
                    "--count", "COUNT",
                    "How many pictures there are; without it they go on until you stop them."),
            ],
            "Shows what a node does, again and again."
        ) { arguments throws(CommandProblem) in try TopCommand(arguments).run() },
        CommandSpecification(
            "bench", BenchCommand.options + [output],
            "Measures how soon a node answers clients of the Redis protocol. It writes entries that begin with gridctl-bench: and "
                + "live for a minute. It does not speak TLS: for a node with resp.tls use redis-benchmark --tls."
        ) { arguments throws(CommandProblem) in try BenchCommand(arguments).run() },
    ]

    private static let changes = [
        CommandSpecification(
            "safe-to-stop", ofNode + [output],
            "Tells whether a node can be stopped and every key keep as many copies as the others can hold. All members are "
                + "asked: each must have received all that it owns, agree on the ring, and stay, and none may have failed or "
                + "left lately whose copies are missed. The exit status is 1 when it is not safe. It speaks of SIGTERM and "
                + "'gridctl leave', which hand over first, and not of a crash."
        ) { arguments throws(CommandProblem) in try NodeCommand(arguments).checkSafety() },
        CommandSpecification(
            "drain",
            ofNode + [
                Option(
                    "--wait", "SECONDS", "How long to wait until the Redis clients have gone; 0 without it.")
            ],
            "Has a node say that it is not ready, so that load balancers send nothing new. It goes on serving, and owns what "
                + "it owns."
        ) { arguments throws(CommandProblem) in try NodeCommand(arguments).drain(arguments) },
        CommandSpecification("resume", ofNode, "Has a drained node say that it is ready again.") {
            arguments throws(CommandProblem) in try NodeCommand(arguments).resume()
        },
        CommandSpecification(
            "leave", ofNode,
            "Has a node hand over what it owns, leave the cluster and end, as SIGTERM does. Returns when it has ended."
        ) { arguments throws(CommandProblem) in try NodeCommand(arguments).leave() },
        CommandSpecification(
            "log-level",
            followedBy: Operand(
                placeholder: "LEVEL", isRequired: false,
                completion: .words(["debug", "info", "warn", "error"])),
            ofNode,
            "Prints the least important messages that a node writes, or sets it. It holds until the node restarts or gets SIGHUP."
        ) { arguments throws(CommandProblem) in try NodeCommand(arguments).logLevel(arguments.operand) },
    ]

    private static let certificates = [
        CommandSpecification(
            "pki init", ofFolder(cluster, dayCount),
            "Makes an authority for the certificates of a cluster. FOLDER/ca.pem is what every member needs, and nobody else "
                + "may have FOLDER/ca.key. It is valid for ten years unless --days says otherwise."
        ) { arguments throws(CommandProblem) in
            try PKICommand(arguments, standardDayCount: 3_650).makeAuthority(at: arguments.now)
        },
        CommandSpecification(
            "pki issue",
            ofFolder(cluster, Option("--node", "NAME", "The local_node_id of the node."), dayCount),
            "Issues the certificate of a node: FOLDER/NODE.pem and FOLDER/NODE.key. It is valid for a year unless --days says "
                + "otherwise."
        ) { arguments throws(CommandProblem) in
            let node = try arguments.required("--node")
            return try PKICommand(arguments, standardDayCount: 365).issue(to: node, at: arguments.now)
        },
        CommandSpecification(
            "pki show", ofFolder(),
            "Lists the certificates of a folder: which nodes they are for, and when they end."
        ) { arguments throws(CommandProblem) in try PKICommand.list(arguments.required("--directory")) },
    ]

    private static let descriptions = [
        CommandSpecification(
            "completion",
            followedBy: Operand(
                placeholder: "SHELL", completion: .words(Shell.allCases.map(\.rawValue))),
            [], "Prints what has a shell complete these commands. Where to put it stands in its first line."
        ) { arguments throws(CommandProblem) in
            guard let shell = Shell(rawValue: arguments.operand) else {
                throw .misuse("'completion' takes bash, zsh or fish, not '\(arguments.operand)'")
            }
            return CommandResult(text: shell.completionScript(for: .gridctl))
        },
        CommandSpecification("manual", [], "Prints the manual page. 'gridctl manual | man -l -' shows it.") {
            _ in
            CommandResult(text: ProgramDescription.gridctl.manualPage)
        },
        CommandSpecification(
            "help", followedBy: Operand(placeholder: "COMMAND", isRequired: false), [],
            "Tells what a command does and takes, or all of them. So does --help behind one."
        ) { arguments in CommandResult(text: helpText(about: arguments.operand)) },
        CommandSpecification("version", [], "Prints the version, as --version does.") { _ in
            CommandResult(text: "gridctl \(programVersion)")
        },
    ]
}
