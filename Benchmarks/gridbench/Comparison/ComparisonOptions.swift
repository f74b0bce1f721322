import Foundation
import GridCommandLine

/// What a comparison runs on each cluster, and with which programs.
struct ComparisonOptions {
    enum Client: String, CaseIterable {
        /// Sends everything to one node.
        case plain
        /// Sends each key to its primary.
        case cluster
    }

    private static let peerNames = ["valkey-server", "redis-server"]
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
    let valueByteCount: Int
    let threadCount: Int
    let nodePath: String
    let peerPath: String

    init(_ arguments: ParsedCommand, defaultLoads: [ComparedLoad]) throws(CommandProblem) {
        loads = try arguments.choices("--loads", among: ComparedLoad.all, named: \.name) ?? defaultLoads
        clients =
            try arguments.choices("--clients", among: Client.allCases, named: \.rawValue) ?? Client.allCases
        roundCount = try arguments.number("--rounds", in: 1...1_000) ?? 3
        requestCount = try arguments.number("--requests", in: 1...Self.maximumRequestCount)
        offeredRate = try arguments.number("--rate", in: 1...10_000_000) ?? 10_000
        pacedRequestCount =
            try arguments.number("--paced-requests", in: 0...Self.maximumRequestCount) ?? 10_000
        valueByteCount = try arguments.number("--bytes", in: 1...4_096) ?? 100
        threadCount = try arguments.number("--threads", in: 0...64) ?? 0
        nodePath =
            if let path = arguments["--gridcached"] { path } else {
                try ServerUnderTest.path(of: .gridcached)
            }
        peerPath = if let path = arguments["--peer"] { path } else { try Self.findPeer() }
        for path in [nodePath, peerPath] where !FileManager.default.isExecutableFile(atPath: path) {
            throw .misuse("\(path) is not an executable file")
        }
    }

    static func findPeer() throws(CommandProblem) -> String {
        let folders = ProcessInfo.processInfo.environment["PATH"]?.split(separator: ":") ?? []
        let paths = peerNames.flatMap { name in folders.map { "\($0)/\(name)" } }
        guard let path = paths.first(where: FileManager.default.isExecutableFile) else {
            throw CommandProblem(
                message: "neither valkey-server nor redis-server is in PATH; name one with --peer")
        }
        return path
    }
}
