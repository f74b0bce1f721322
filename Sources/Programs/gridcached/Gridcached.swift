import GridConfiguration
import GridRuntime
import GridYAML

#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// The program: reads its configuration, then runs a node with a port for Redis clients until it is told to stop.
@main struct Gridcached {
    static func main() async {
        // Whoever reads the log may go away; that must not end the node.
        _ = signal(SIGPIPE, SIG_IGN)
        limitHeapRetention()
        exit(await run().rawValue)
    }

    private static func run() async -> ExitStatus {
        var arguments = processArguments()
        if let command = DescriptionCommand(arguments) { return command.run() }
        let task = ProgramTask(takingFrom: &arguments)
        let environment = environmentVariables()
        let loader = ConfigurationLoader(
            arguments: arguments, environment: environment, hostName: hostName(),
            containerByteCount: ContainerLimits.ofProcess.memoryByteCount, readFile: readWholeFile,
            parse: DocumentReader.read)
        do throws(ConfigurationProblems) {
            switch try loader.load() {
            case .print(let text): StandardStream.output.write(text)
            case .run(let configuration):
                switch task {
                case .run:
                    let supervisor = ServiceSupervisor(environment, processID: getpid())
                    return await Daemon.run(configuration, from: loader, for: supervisor)
                case .check: try check(configuration)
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

    /// Says that a node would start, and what is probably not meant.
    private static func check(_ configuration: SidecarConfiguration) throws(ConfigurationProblems) {
        for warning in configuration.warnings(with: try configuration.readFiles()) {
            StandardStream.output.write("warning: \(warning)\n")
        }
        StandardStream.output.write("configuration is valid\n")
    }
}

/// What the program tells whoever started it.
enum ExitStatus: Int32 {
    /// It was told to stop, and did so in good order; or it only had to print something.
    case success = 0
    /// The system refused something.
    case failure = 1
    /// The settings are wrong; nothing was started.
    case wrongConfiguration = 2
    /// Another process runs under this node's name; starting again would only put that one out.
    case replaced = 3
}
