#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Why a command cannot be carried out, in one line for the person who typed it.
struct CommandProblem: Error {
    let message: String
}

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
    case sessions(SessionsCommand)
    case compression(CompressionCommand)
    case flooding(FloodingCommand)
    case tearing(TearingCommand)
    case embedded(EmbeddedCommand)
    case receiving(ReceivingCommand)
    case help

    static let usage = """
        gridbench: what the parts of this project cost, in figures of this machine

        gridbench simulator [--rounds N] [--only TEXT]
            Runs the standard clusters in virtual time, N rounds of all of them in turn (5 unless given);
            with --only just those with TEXT in their name.
        gridbench reconciliation [--keys N]
            Counts the bytes by which two owners of N keys (10,000,000 unless given) find out how they differ.
        gridbench placement
            Counts how evenly slots are placed, and how many move when a member joins.
        gridbench replication [--bytes N]
            Counts the bytes that one more copy of an entry takes on the wire, with values of N bytes (100 unless
            given), and times both ends.
        gridbench receiving [--rounds N]
            Has a data plane receive N rounds (5 at most) of 16,384 entries, for counting what one takes.
        gridbench store [--keys N] [--bytes N] [--rounds N] [--magnitude N] [--only TEXT]
            Times reads and writes of a store with N keys (1,000,000 unless given) and values of that many bytes
            (100), next to a read of memory and to dictionaries with locks; two to the power of --magnitude (20)
            in each round.
        gridbench embedded
            Times the calls of the library for keys that its own member holds.
        gridbench compression < FILE
            Stores each line as a value, and tells what compression saves and costs, also with a dictionary.
        gridbench flooding
            Times a store whose keys were chosen to collide.
        gridbench tearing [--reads N]
            Reads N times (100,000,000 unless given) while another thread changes the store, and counts wrong answers.
        gridbench eviction
            Counts the hits of a store that is too small, next to other caches of as many entries.
        gridbench memory [--limit MIB]
            Shows what a store takes while the sizes of its values shift, and while its entries expire.
        gridbench expiry [--entries N]
            Has N entries of a member (10,000,000 unless given) expire within a minute: when their memory is free, and how long
            reads of others take.
        gridbench cluster [--seconds N] [--only NAME]
            Measures real members on loopback: what they take at rest, reads of what others own, and how soon a write is
            everywhere; with --only one of rest, reads, spreading and writes.
        gridbench transport [--probes] [--rounds N]
            Sends messages from one event loop to another by TCP, TLS and QUIC, N rounds of all in turn (5 unless
            given); with --probes, times probes alone and beside a transfer at full speed.
        gridbench scraping [--rounds N]
            Times reads of a node's own memory while its metrics are asked for and while they are not, N times by turns (200
            unless given).
        gridbench clients [--rounds N] [--batches N] [--threads N] [--keys N] [--bytes N] [--ycsb] [--idle]
            Compares gridcached with redis-server and memcached under the same load of 50 clients, N rounds of all in
            turn (5 unless given) with N batches (50,000), each server with N threads (1), N keys (10,000) and
            values of N bytes (100); with --ycsb under the workloads A, B, C, D and F; with --idle, what 10,000
            connections take that say nothing.
        gridbench sessions [--rounds N] [--only TEXT]
            Times reads and writes of the clients of one node without the operating system, N rounds of all in turn (5
            unless given).

        Build it with '-c release'. The exit status is 0, or 2 when the arguments are wrong.
        """

    private static let names =
        "simulator, reconciliation, placement, replication, receiving, store, embedded, compression, flooding, tearing, eviction, memory, expiry, cluster, transport, scraping, clients and sessions"

    init(arguments: [String]) throws(CommandProblem) {
        guard let name = arguments.first else {
            throw CommandProblem(
                message: "say what to measure: \(Self.names); --help tells more")
        }
        if arguments.contains("--help") || arguments.contains("-h") || name == "help" {
            self = .help
            return
        }
        switch name {
        case "simulator": self = .simulator(try SimulatorCommand(arguments.dropFirst()))
        case "reconciliation": self = .reconciliation(try ReconciliationCommand(arguments.dropFirst()))
        case "placement": self = .placement(try PlacementCommand(arguments.dropFirst()))
        case "replication": self = .replication(try ReplicationCommand(arguments.dropFirst()))
        case "cluster": self = .cluster(try ClusterCommand(arguments.dropFirst()))
        case "transport": self = .transport(try TransportCommand(arguments.dropFirst()))
        case "scraping": self = .scraping(try ScrapingCommand(arguments.dropFirst()))
        case "clients": self = .clients(try ClientsCommand(arguments.dropFirst()))
        case "sessions": self = .sessions(try SessionsCommand(arguments.dropFirst()))
        case "store": self = .store(try StoreCommand(arguments.dropFirst()))
        case "eviction": self = .eviction(try EvictionCommand(arguments.dropFirst()))
        case "memory": self = .memory(try MemoryCommand(arguments.dropFirst()))
        case "expiry": self = .expiry(try ExpiryCommand(arguments.dropFirst()))
        case "compression": self = .compression(try CompressionCommand(arguments.dropFirst()))
        case "flooding": self = .flooding(try FloodingCommand(arguments.dropFirst()))
        case "tearing": self = .tearing(try TearingCommand(arguments.dropFirst()))
        case "embedded": self = .embedded(try EmbeddedCommand(arguments.dropFirst()))
        case "receiving": self = .receiving(try ReceivingCommand(arguments.dropFirst()))
        default:
            throw CommandProblem(message: "there is no benchmark '\(name)'; there are \(Self.names)")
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
        case .sessions(let command): try command.run()
        case .compression(let command): try command.run()
        case .flooding(let command): try command.run()
        case .tearing(let command): try await command.run()
        case .embedded(let command): try await command.run()
        case .receiving(let command): try command.run()
        case .help: print(Command.usage)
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
