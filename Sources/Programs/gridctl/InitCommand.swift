import GridCollections
import GridCommandLine
import GridConfiguration
import GridDocument
import GridRuntime
import GridYAML

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Writes a ``HostSetup`` into a new folder.
struct InitCommand {
    static let options = [
        CommandOption(
            "--directory", "FOLDER", "The new folder (default: the name of the cluster).",
            completedBy: .folder),
        CommandOption("--cluster", "NAME", "The nodes' cluster_name (default: gridcache)."),
        CommandOption(
            "--memory", "SIZE",
            "Memory limit of each node, such as 4GB (default: 1GB, or less under MemoryMax=)."),
        CommandOption(
            "--reads", "primary|local",
            "Which node answers a read: the key's primary, which sessions and locks need, or an owner "
                + "in the client's node or zone, which is faster but may lag (default: primary).",
            completedBy: .words(["primary", "local"])),
    ]

    private let setup: HostSetup
    private let directory: String

    init(_ arguments: CommandArguments) throws(CommandProblem) {
        let cluster = arguments["--cluster"] ?? "gridcache"
        directory = arguments["--directory"] ?? cluster
        guard let reads = HostSetup.Reads(rawValue: arguments["--reads"] ?? "primary") else {
            throw .misuse("--reads must be primary or local")
        }
        setup = try HostSetup(
            hosts: arguments.operand, cluster: cluster, memory: arguments["--memory"], reads: reads,
            secrets: HostSetup.Secrets {
                (0..<4).map { _ in SystemEntropy.seed().paddedHexadecimal }.joined()
            })
    }

    func run() throws(CommandProblem) -> CommandResult {
        for host in setup.hosts { try validate(host) }
        try makeFolder(directory)
        try write(setup.sharedFiles, into: directory)
        try makeFolder("\(directory)/hosts")
        for host in setup.hosts {
            try makeFolder("\(directory)/hosts/\(host.name)")
            try write(setup.files(of: host), into: "\(directory)/hosts/\(host.name)")
        }
        let first = setup.hosts[0].name
        let sizes = Set(Dictionary(grouping: setup.hosts, by: \.zone).values.map(\.count))
        let warning =
            sizes.count > 1
            ? "warning: the zones have different numbers of hosts, so the smallest will evict first\n\n" : ""
        return CommandResult(
            text: warning + """
                Wrote a folder for each host into \(directory)/hosts. Copy it to that host, and run in it as root:

                  install --group gridcached --mode 0640 * \(HostSetup.folder)
                  systemctl enable --now --no-block gridcached

                Allow TCP port 7946 between the hosts, 6379, 6380 and 26379 from clients, and 7980 from operators. Then try:

                  gridctl doctor --address \(first.contains(":") ? "[\(first)]" : first):7980 --token-file \(directory)/token
                  REDISCLI_AUTH=$(cat \(directory)/password) redis-cli -h \(first) PING

                Keep \(directory) secret. The user admin has the password in \(directory)/admin-password.
                """)
    }

    /// Validates a host's generated configuration with the loader that `gridcached` uses.
    private func validate(_ host: HostSetup.Host) throws(CommandProblem) {
        let bytes = Array(setup.configuration(of: host).utf8)
        let loader = ConfigurationLoader(
            arguments: ["--config", "gridcached.yaml"], environment: [], hostName: host.name,
            readFile: { _ in bytes }, parse: DocumentReader.read)
        var problems: [ConfigurationProblem] = []
        do throws(ConfigurationProblems) {
            if case .run(let configuration) = try loader.load(), setup.memory != nil,
                configuration.origin(of: "storage.max_memory_mb") == .standard
            {
                throw ConfigurationProblems(problems: [
                    ConfigurationProblem(.standard, "--memory must not be 0; there is always a limit")
                ])
            }
        } catch {
            problems = error.problems
        }
        guard let problem = problems.first else { return }
        throw .misuse("nothing was written: \(problem.path.map { "\($0): " } ?? "")\(problem.message)")
    }

    private func makeFolder(_ path: String) throws(CommandProblem) {
        // Safe because `mkdir` does not keep the pointer.
        guard unsafe mkdir(path, 0o700) != 0 else { return }
        guard errno == EEXIST else { throw Self.failure(of: path) }
        throw CommandProblem(
            message: "\(path) exists, and nothing is overwritten; name a new folder with --directory")
    }

    private func write(_ files: [(name: String, text: String)], into folder: String) throws(CommandProblem) {
        for (name, text) in files {
            let (path, bytes) = ("\(folder)/\(name)", Array(text.utf8))
            // Safe because these calls do not keep the pointers to the path and the bytes, and the stream is closed after its last use.
            let descriptor = unsafe open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
            guard descriptor >= 0, let file = unsafe fdopen(descriptor, "w") else {
                throw Self.failure(of: path)
            }
            let count = unsafe fwrite(bytes, 1, bytes.count, file)
            guard unsafe fclose(file) == 0, count == bytes.count else { throw Self.failure(of: path) }
        }
    }

    private static func failure(of path: String) -> CommandProblem {
        // Safe because the string that `strerror` returns is copied at once.
        let reason = unsafe String(cString: strerror(errno))
        return CommandProblem(message: "cannot write \(path): \(reason)")
    }
}
