import Foundation
import GridCache
import GridCollections
import GridCommandLine

/// Measures what an app pays for the README's call with default options, beside a locked dictionary and a client of Valkey.
///
/// CPU is that of all members or servers, and of the callers.
struct AppCommand {
    private enum Measure: String, CaseIterable {
        case one
        case eight
        case processes
        case peer
        case overfull
    }

    private final class LockedDictionary: Sendable {
        let users: Locked<[Int: AppWorkload.User]>

        init() {
            let pairs = (0..<keyCount).map { ($0, AppWorkload.User($0)) }
            users = Locked(Dictionary(uniqueKeysWithValues: pairs))
        }
    }

    private final class Connection: Sendable {
        let socket: ClientSocket

        init(port: UInt16) throws(CommandProblem) { socket = try ClientSocket(port: port) }
    }

    private static let keyCount = 100_000

    private let measures: [Measure]
    private let peerPath: String?
    private let workload = AppWorkload(keyCount: keyCount)
    /// CPU for a read of the dictionary, in microseconds.
    private var floor = 1.0

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        let names = arguments.values(of: "--only")
        measures = Measure.allCases.filter { names.isEmpty || names.contains($0.rawValue) }
        guard names.allSatisfy({ Measure(rawValue: $0) != nil }) else {
            throw .misuse("--only must be one of \(Measure.allCases.map(\.rawValue).joined(separator: ", "))")
        }
        peerPath = arguments["--peer"]
    }

    func run() async throws(CommandProblem) {
        var command = self
        do {
            print(Table.line("CPU µs", "× dictionary", "calls/s"))
            try await command.measureDictionary()
            for measure in measures {
                switch measure {
                case .one: try await command.measureOneMember()
                case .eight: try await command.measureEightMembers()
                case .processes: try await command.measureProcesses()
                case .peer: try await command.measurePeer()
                case .overfull: try await command.measureOverfull()
                }
            }
        } catch {
            throw error as? CommandProblem ?? CommandProblem(message: "\(error)")
        }
    }

    private mutating func measureDictionary() async throws {
        let dictionary = LockedDictionary()
        let figures = try await workload.measure(callerCount: 1, count: 600_000) { id, _ in
            precondition(dictionary.users.withLock { $0[id] }?.id == id, "the dictionary lacks key \(id)")
        }
        floor = figures.microseconds
        report("a locked dictionary", figures)
    }

    private func measureOneMember() async throws {
        let cluster = try await start(1)
        let call = AppWorkload.call(at: cluster.members[0])
        report("one member", try await workload.measure(callerCount: 1, count: 600_000, call))
        await cluster.shutDown()
    }

    private func measureEightMembers() async throws {
        let cluster = try await start(8)
        try await measureCalls("eight members", at: Array(cluster.members[3...5])) { .zero }
        await cluster.shutDown()
    }

    /// The other seven members are processes of `gridcached`.
    private func measureProcesses() async throws {
        let group = try ServerGroup(
            nodes: ClusterShape(nodeCount: 7, copyCount: 3), path: ServerUnderTest.path(of: .gridcached),
            threadCount: 0)
        var options = GridCache.Options()
        options.seeds = [try ServerReply(to: ["INFO"], at: group.entryPort).fields["node_address"] ?? ""]
        options.minimumInitialMemberCount = 8
        let member = try GridCache(options: options)
        try await member.waitUntilReady()
        try await workload.fill(through: member)
        try await SlotWarmUp.run(through: member)
        try await Task.sleep(for: .seconds(13))
        try await measureCalls("eight processes", at: [member, member, member]) { group.processorTime }
        try group.checkRunning()
        await member.shutdown(timeout: .zero)
    }

    /// Each of three members has one kind of call.
    private func measureCalls(_ name: String, at members: [GridCache], others: () -> Duration) async throws {
        let (reads, mixed) = (
            AppWorkload.call(at: members[0]), AppWorkload.call(at: members[1], writes: true)
        )
        report(
            "\(name), one caller",
            try await workload.measure(callerCount: 1, count: 60_000, others: others, reads))
        report(
            "\(name), 32 callers, 5 % writes",
            try await workload.measure(callerCount: 32, count: 200_000, others: others, mixed))
        let (writer, value) = (members[2], [UInt8](repeating: 7, count: 100))
        let sets = try await workload.measure(
            callerCount: 1, count: 30_000, warmUpCount: 1_000, others: others
        ) { id, _ in
            try await writer.set("raw:\(id)", to: value)
        }
        report("\(name), set of 100 bytes, one caller", sets)
    }

    /// A blocking client on one connection, which decodes each reply.
    private func measurePeer() async throws {
        let group = try ServerGroup(peerWithCopies: 1, path: peerPath ?? ServerOptions.findPeer())
        let connection = try Connection(port: group.entryPort)
        var buffer = [UInt8](repeating: 0, count: 1_024)
        for id in 0..<Self.keyCount {
            let json = String(decoding: try JSONEncoder().encode(AppWorkload.User(id)), as: UTF8.self)
            try connection.socket.send(RequestForm.command(["SET", "users:\(id)", json]))
            _ = try connection.socket.receive(into: &buffer)
        }
        let figures = try await workload.measure(
            callerCount: 1, count: 60_000, warmUpCount: 1_000, others: { group.processorTime }
        ) { id, _ in
            var reply = [UInt8](repeating: 0, count: 1_024)
            try connection.socket.send(RequestForm.command(["GET", "users:\(id)"]))
            // On loopback so short a reply comes whole.
            let count = try connection.socket.receive(into: &reply)
            let json = reply[..<count].drop { $0 != UInt8(ascii: "{") }
            let user = try JSONDecoder().decode(AppWorkload.User.self, from: Data(json))
            precondition(user.id == id, "user \(user.id) was returned for key \(id)")
        }
        report("a client of \(try group.program()), one caller", figures)
    }

    /// Four members with two copies, which have room for a tenth of the keys; all of them have callers.
    private func measureOverfull() async throws {
        let workload = AppWorkload(keyCount: 400_000)
        for isOn in [false, true] {
            let cluster = try await LoopbackCluster.start(4, replicaCount: 2) {
                ($0.memoryLimitInBytes, $0.maximumValueByteCount) = (8 << 20, 1 << 16)
                if !isOn { ($0.nearCacheCapacity, $0.decodedValueLimitInBytes) = (0, 0) }
            }
            let calls = cluster.members.map { AppWorkload.call(at: $0) }
            let loadCounts = Locked<[UInt64]>([])
            let figures = try await workload.measure(callerCount: 32, count: 400_000) {
                let count = cluster.members.reduce(0) { $0 + AppWorkload.users(at: $1).statistics.loadCount }
                loadCounts.withLock { $0.append(count) }
                return .zero
            } _: { id, number in
                try await calls[number / 32 % calls.count](id, number)
            }
            let percentage = 100 - Double(loadCounts.withLock { $0[1] - $0[0] }) / 4_000
            report(
                "ten times the keys that fit, near cache and decoded values \(isOn ? "on" : "off"): "
                    + "\(percentage.rounded(to: 1)) % hits", figures)
            await cluster.shutDown()
        }
    }

    /// Members with default options, which hold every key and read none of them at its primary for having written it.
    private func start(_ count: Int) async throws -> LoopbackCluster {
        let standard = GridCache.Options()
        let cluster = try await LoopbackCluster.start(count, replicaCount: standard.replicaCount) {
            $0 = standard
        }
        try await workload.fill(through: cluster.members[0])
        guard count > 1 else { return cluster }
        try await SlotWarmUp.run(through: cluster.members[0])
        try await Task.sleep(for: .seconds(13))
        return cluster
    }

    private func report(_ name: String, _ figures: AppWorkload.Figures) {
        let columns = Table.line(
            figures.microseconds.rounded(to: 2), (figures.microseconds / floor).rounded(to: 1),
            figures.callsPerSecond.rounded(to: 0))
        print("\(columns)  \(name)")
    }
}
