import GridConfiguration
import GridRuntime
import GridYAML

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// The program: reads its configuration, then runs a node with a port for Redis clients until it is asked to stop.
@main struct Gridcached {
    static func main() async {
        // The process that reads the log may exit, and the resulting SIGPIPE must not kill the node.
        _ = signal(SIGPIPE, SIG_IGN)
        exit(await run().rawValue)
    }

    private static func run() async -> ExitStatus {
        var arguments = processArguments()
        if let command = DescriptionCommand(arguments) { return command.run() }
        let task = ProgramTask(takingFrom: &arguments)
        let service = InstalledService(meantBy: task, arguments)
        if let problem = service?.imitate() {
            StandardStream.error.write("\(problem)\n")
            return .wrongConfiguration
        }
        let environment = environmentVariables()
        let loader = ConfigurationLoader(
            arguments: service?.unit.arguments ?? arguments, environment: environment, hostName: hostName(),
            containerByteCount: service.map(\.unit.memoryByteCount)
                ?? ContainerLimits.ofProcess.memoryByteCount,
            readFile: readWholeFile, parse: DocumentReader.read)
        do throws(ConfigurationProblems) {
            switch try loader.load() {
            case .print(let text): StandardStream.output.write(text)
            case .run(let configuration):
                switch task {
                case .run:
                    limitHeapRetention(memoryLimitInBytes: configuration.storage.memoryLimitInBytes)
                    let supervisor = ServiceSupervisor(environment, processID: getpid())
                    return await Daemon.run(configuration, from: loader, for: supervisor)
                case .check: try check(configuration, as: service)
                case .show(let withOrigins):
                    let lines = configuration.listing(withOrigins: withOrigins)
                    StandardStream.output.write(lines.joined(separator: "\n") + "\n")
                }
            }
            return .success
        } catch {
            StandardStream.error.write("\(error)\n")
            return .wrongConfiguration
        }
    }

    /// Validates the files that the settings name, and prints the warnings and the verdict.
    private static func check(_ configuration: SidecarConfiguration, as service: InstalledService?)
        throws(ConfigurationProblems)
    {
        let doubts = try service?.check(configuration) ?? []
        for warning in configuration.warnings(with: try configuration.readFiles()) + doubts {
            StandardStream.output.write("warning: \(warning)\n")
        }
        StandardStream.output.write("configuration is valid\n")
    }
}

/// The exit status of `gridcached`.
enum ExitStatus: Int32 {
    /// The node shut down gracefully on request, or the program only had to print something.
    case success = 0
    /// A system call failed, such as binding a port, or a second signal forced the exit.
    case failure = 1
    /// The settings are wrong; nothing was started.
    case wrongConfiguration = 2
    /// Another process runs under this node's name; restarting this one would only displace that process.
    case replaced = 3
    /// The node shut down for `gridctl leave --restart`, and systemd is to start it again; without systemd the status is 0.
    case restart = 4
}
