import GridCommandLine

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// What the program is asked to measure.
enum Command {
    case simulator(SimulatorCommand)
    case reconciliation(ReconciliationCommand)
    case placement(PlacementCommand)
    case replication(ReplicationCommand)
    case store(StoreCommand)
    case eviction(EvictionCommand)
    case memory(MemoryCommand)
    case expiry(ExpiryCommand)
    case cluster(ClusterCommand)
    case transport(TransportCommand)
    case scraping(ScrapingCommand)
    case clients(ClientsCommand)
    case comparison(ComparisonCommand)
    case traffic(TrafficCommand)
    case rebalance(RebalanceCommand)
    case overload(OverloadCommand)
    case sessions(SessionsCommand)
    case compression(CompressionCommand)
    case flooding(FloodingCommand)
    case tearing(TearingCommand)
    case embedded(EmbeddedCommand)
    case app(AppCommand)
    case loading(LoadingCommand)
    case tags(TagsCommand)
    case origin(OriginCommand)
    case stampede(StampedeCommand)
    case receiving(ReceivingCommand)
    case help(String)

    init(arguments: [String]) throws(CommandProblem) {
        let program = ProgramDescription.gridbench
        if arguments.contains("--help") || arguments.contains("-h") || arguments.first == "help" {
            self = .help(
                program.helpText(about: arguments.first { !$0.hasPrefix("-") && $0 != "help" } ?? ""))
        } else {
            try self.init(program.parse(arguments))
        }
    }

    private init(_ arguments: ParsedCommand) throws(CommandProblem) {
        switch arguments.description.name {
        case "simulator": self = .simulator(try SimulatorCommand(arguments))
        case "reconciliation": self = .reconciliation(try ReconciliationCommand(arguments))
        case "placement": self = .placement(PlacementCommand())
        case "replication": self = .replication(try ReplicationCommand(arguments))
        case "cluster": self = .cluster(try ClusterCommand(arguments))
        case "transport": self = .transport(try TransportCommand(arguments))
        case "scraping": self = .scraping(try ScrapingCommand(arguments))
        case "clients": self = .clients(try ClientsCommand(arguments))
        case "shapes": self = .comparison(try ComparisonCommand(shapes: arguments))
        case "growth": self = .comparison(try ComparisonCommand(growth: arguments))
        case "traffic": self = .traffic(try TrafficCommand(arguments))
        case "rebalance": self = .rebalance(try RebalanceCommand(arguments))
        case "overload": self = .overload(try OverloadCommand(arguments))
        case "sessions": self = .sessions(try SessionsCommand(arguments))
        case "store": self = .store(try StoreCommand(arguments))
        case "eviction": self = .eviction(EvictionCommand())
        case "memory": self = .memory(try MemoryCommand(arguments))
        case "expiry": self = .expiry(try ExpiryCommand(arguments))
        case "compression": self = .compression(CompressionCommand())
        case "flooding": self = .flooding(FloodingCommand())
        case "tearing": self = .tearing(try TearingCommand(arguments))
        case "embedded": self = .embedded(EmbeddedCommand())
        case "app": self = .app(try AppCommand(arguments))
        case "loading": self = .loading(try LoadingCommand(arguments))
        case "origin": self = .origin(try OriginCommand(arguments))
        case "stampede": self = .stampede(try StampedeCommand(arguments))
        case "tags": self = .tags(try TagsCommand(arguments))
        case "receiving": self = .receiving(try ReceivingCommand(arguments))
        default: preconditionFailure("'\(arguments.description.name)' is described, but not implemented")
        }
    }

    func run() async throws(CommandProblem) {
        switch self {
        case .simulator(let command): try command.run()
        case .reconciliation(let command): command.run()
        case .placement(let command): command.run()
        case .replication(let command): try command.run()
        case .store(let command): try command.run()
        case .eviction(let command): try command.run()
        case .memory(let command): try command.run()
        case .expiry(let command): try await command.run()
        case .cluster(let command): try await command.run()
        case .transport(let command): try command.run()
        case .scraping(let command): try await command.run()
        case .clients(let command): try command.run()
        case .comparison(let command): try command.run()
        case .traffic(let command): try command.run()
        case .rebalance(let command): try command.run()
        case .overload(let command): try command.run()
        case .sessions(let command): try command.run()
        case .compression(let command): try command.run()
        case .flooding(let command): try command.run()
        case .tearing(let command): try await command.run()
        case .embedded(let command): try await command.run()
        case .app(let command): try await command.run()
        case .loading(let command): try await command.run()
        case .origin(let command): try await command.run()
        case .stampede(let command): try await command.run()
        case .tags(let command): try await command.run()
        case .receiving(let command): try command.run()
        case .help(let text): print(text)
        }
    }
}

func printToStandardError(_ line: String) {
    var bytes = Array((line + "\n").utf8)
    while !bytes.isEmpty {
        // The bytes outlive the call.
        let count = unsafe bytes.withUnsafeBytes { unsafe write(STDERR_FILENO, $0.baseAddress, $0.count) }
        guard count > 0 else { return }
        bytes.removeFirst(count)
    }
}
