import GridCommandLine

/// What a comparison runs on each cluster, and with which programs.
struct ComparisonOptions {
    enum Client: String, CaseIterable {
        /// Sends everything to one node.
        case plain
        /// Sends each key to its primary.
        case cluster
    }

    private static let maximumRequestCount = 100_000_000

    let loads: [ComparedLoad]
    let clients: [Client]
    let roundCount: Int
    /// In a round at full speed; `nil` leaves it to each load.
    let requestCount: Int?
    /// Requests per second.
    let offeredRate: Int
    /// In a round at the offered rate.
    let pacedRequestCount: Int
    let servers: ServerOptions

    init(_ arguments: ParsedCommand, defaultLoads: [ComparedLoad]) throws(CommandProblem) {
        loads = try arguments.choices("--loads", among: ComparedLoad.all, named: \.name) ?? defaultLoads
        clients =
            try arguments.choices("--clients", among: Client.allCases, named: \.rawValue) ?? Client.allCases
        roundCount = try arguments.number("--rounds", in: 1...1_000) ?? 3
        requestCount = try arguments.number("--requests", in: 1...Self.maximumRequestCount)
        offeredRate = try arguments.number("--rate", in: 1...10_000_000) ?? 10_000
        pacedRequestCount =
            try arguments.number("--paced-requests", in: 0...Self.maximumRequestCount) ?? 10_000
        servers = try ServerOptions(arguments)
    }
}
