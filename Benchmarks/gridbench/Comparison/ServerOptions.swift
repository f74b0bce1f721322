import Foundation
import GridCommandLine

/// Which servers a comparison starts, and the size of their values.
struct ServerOptions {
    private static let peerNames = ["valkey-server", "redis-server"]

    let valueByteCount: Int
    let threadCount: Int
    let nodePath: String
    let peerPath: String

    /// `largestValueByteCount` is `nil` for a command without `--bytes`.
    init(_ arguments: ParsedCommand, largestValueByteCount: Int? = 4_096) throws(CommandProblem) {
        let size =
            if let largestValueByteCount {
                try arguments.number("--bytes", in: 1...largestValueByteCount)
            } else { Int?.none }
        valueByteCount = size ?? 100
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
