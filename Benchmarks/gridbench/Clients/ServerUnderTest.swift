import Foundation
import GridCommandLine
import GridCommands

/// A server that clients speak to: our own, or one to compare it with.
enum ServerKind: String, CaseIterable {
    case gridcached
    case redis = "redis-server"
    case memcached

    var dialect: ClientDialect { self == .memcached ? .memcached : .redis }

    static let defaultMemoryInMebibytes = 16_384

    /// What makes it keep everything in memory, write nothing to disk, and serve as many clients as are wanted.
    ///
    /// Connections are served by `threadCount` threads, but those of `redis-server` by one.
    func arguments(
        port: UInt16, threadCount: Int, nodeName: String = "bench",
        memoryInMebibytes: Int = defaultMemoryInMebibytes
    ) -> [String] {
        switch self {
        case .gridcached:
            [
                "--local-node-id", nodeName, "--local-address", "127.0.0.1:0", "--http-bind-addr", "off",
                "--resp-bind-addr",
                "127.0.0.1:\(port)", "--io-threads", "\(threadCount)", "--resp-max-clients", "20000",
                "--storage-max-memory-mb", "\(memoryInMebibytes)",
            ]
        case .redis:
            ["--bind", "127.0.0.1", "--port", "\(port)", "--save", "", "--maxclients", "20000"]
        case .memcached:
            [
                "-l", "127.0.0.1", "-p", "\(port)", "-U", "0", "-t", "\(threadCount)", "-c", "20000", "-u",
                "nobody", "-m", "\(memoryInMebibytes)",
            ]
        }
    }
}

/// A process of a server that ends with this object.
final class ServerUnderTest {
    let kind: ServerKind
    let port: UInt16
    private let process = Process()

    /// Starts a lone server from its usual place, and returns when it accepts connections.
    convenience init(_ kind: ServerKind, threadCount: Int) throws {
        try self.init(kind, path: Self.path(of: kind)) { kind.arguments(port: $0, threadCount: threadCount) }
    }

    /// Starts the program at `path` with the arguments for a free port, and returns when it accepts connections.
    init(_ kind: ServerKind, path: String, arguments: (UInt16) -> [String]) throws(CommandProblem) {
        self.kind = kind
        let reservation = try ClientSocket.reservePort()
        defer { close(reservation.descriptor) }
        port = reservation.port
        process.executableURL = URL(fileURLWithPath: path)
        process.arguments = arguments(port)
        process.standardInput = FileHandle.nullDevice
        process.standardOutput = FileHandle.nullDevice
        process.standardError = FileHandle.nullDevice
        do { try process.run() } catch { throw CommandProblem(message: "\(path) does not start: \(error)") }
        ChildProcesses.shared.insert(process.processIdentifier)
        for _ in 0..<600 {
            if (try? ClientSocket(port: port)) != nil { return }
            guard process.isRunning else { break }
            Thread.sleep(forTimeInterval: 0.1)
        }
        end()
        throw CommandProblem(message: "\(path) does not accept connections")
    }

    deinit { end() }

    /// Kills the process, because a node that is asked to stop first hands its entries over.
    func end() {
        ChildProcesses.shared.remove(process.processIdentifier)
        guard process.isRunning else { return }
        kill(process.processIdentifier, SIGKILL)
        process.waitUntilExit()
    }

    /// Sends a signal, and returns when the process has ended; the result is its ``processorTime`` shortly before.
    func stop(by signal: Int32) -> Duration {
        var time = processorTime
        kill(process.processIdentifier, signal)
        for _ in 0..<72_000 where process.isRunning {
            time = max(time, processorTime)
            Thread.sleep(forTimeInterval: 0.05)
        }
        end()
        return time
    }

    var isRunning: Bool { process.isRunning }

    /// How long all its threads have kept processors busy, on its own account and in the system for it.
    var processorTime: Duration {
        var clock = clockid_t()
        // The call fills in the clock that it is lent.
        guard unsafe clock_getcpuclockid(process.processIdentifier, &clock) == 0 else { return .zero }
        return ProcessorTime.time(of: clock)
    }

    /// The memory that nobody else uses.
    var residentByteCount: Int { byteCount(inStatusField: "RssAnon:") }

    /// The resident memory, its program and libraries included.
    var mappedResidentByteCount: Int { byteCount(inStatusField: "VmRSS:") }

    /// The most memory that it has had resident, its program included.
    var peakResidentByteCount: Int { byteCount(inStatusField: "VmHWM:") }

    var processIdentifier: pid_t { process.processIdentifier }

    private func byteCount(inStatusField name: String) -> Int {
        let path = "/proc/\(process.processIdentifier)/status"
        let status = (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
        let line = status.split(separator: "\n").first { $0.hasPrefix(name) }
        return (line?.split(separator: " ").dropFirst().first.flatMap { Int($0) } ?? 0) << 10
    }

    /// Our own program comes from the same build as this one.
    static func path(of kind: ServerKind) throws(CommandProblem) -> String {
        let ownFolder = Bundle.main.bundleURL
        let folders = kind == .gridcached ? [ownFolder.path] : ["/usr/bin", "/usr/local/bin"]
        let paths = folders.map { "\($0)/\(kind.rawValue)" }
        if let path = paths.first(where: { FileManager.default.isExecutableFile(atPath: $0) }) { return path }
        let remedy = kind == .gridcached ? "swift build -c release --product gridcached" : ".ci/setup --peers"
        throw CommandProblem(message: "\(paths[0]) is missing; \(remedy) provides it")
    }
}
