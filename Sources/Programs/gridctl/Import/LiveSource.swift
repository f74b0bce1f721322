import GridCommandLine

/// A running Redis or Valkey as the source of an import: one server, or the primaries of a cluster one after the other.
struct LiveSource {
    /// Slots and who serves them.
    private struct SlotRange: Equatable {
        let first: Int64
        let last: Int64
        let primary: RedisEndpoint
    }

    private static let slotCount: Int64 = 16_384

    private let seed: RedisEndpoint
    /// `nil` for a single server.
    private let slots: [SlotRange]?
    private var servers: [(endpoint: RedisEndpoint, databases: [UInt64])] = []
    private var keyCount = 0

    /// Asks every server what it has, so that an unreachable one is found before anything is imported.
    init(_ seed: RedisEndpoint) throws(CommandProblem) {
        self.seed = seed
        slots = try Self.slots(at: seed)
        for endpoint in slots?.map(\.primary) ?? [seed]
        where !servers.contains(where: { $0.endpoint == endpoint }) {
            let databases = try SourceServer(endpoint).databases().filter {
                seed.database ?? $0.number == $0.number
            }
            servers.append((endpoint, databases.map(\.number).sorted()))
            keyCount += databases.reduce(0) { $0 + $1.keyCount }
        }
    }

    func copy(to importer: inout Importer) throws(CommandProblem) {
        importer.progress.begin("Importing", of: keyCount > 0 ? keyCount : nil, "keys")
        for (endpoint, databases) in servers {
            var server = try SourceServer(endpoint)
            for database in databases { try server.copy(database: database, to: &importer) }
        }
        guard let slots else { return }
        let servedCount = slots.reduce(0) { $0 + $1.last - $1.first + 1 }
        guard servedCount >= Self.slotCount else {
            throw CommandProblem(
                message: "only \(servedCount) of the source's \(Self.slotCount) slots have a primary; "
                    + "repair its cluster and import again")
        }
        guard try Self.slots(at: seed) == slots else {
            throw CommandProblem(
                message:
                    "slots of the source have moved during the import, so keys may be missing; import again")
        }
    }

    private static func slots(at seed: RedisEndpoint) throws(CommandProblem) -> [SlotRange]? {
        let connection = try SourceServer(seed).connection
        let reply = try connection.call("CLUSTER", "SLOTS")
        guard case .array(let rows) = reply else {
            // Every user may call HELLO. One node of a cluster must not pass for all of it.
            let facts = try connection.call("HELLO", "2").items.map(\.text)
            if facts.contains("sentinel") {
                throw CommandProblem(
                    message: "\(connection.name) is a Sentinel; name the primary or a replica")
            }
            guard facts.contains("cluster") else { return nil }
            throw connection.refusal(of: "CLUSTER SLOTS", reply)
        }
        let ranges = rows.compactMap { range(of: $0.items, seed: seed) }
        guard ranges.count == rows.count else { throw connection.refusal(of: "CLUSTER SLOTS", reply) }
        return ranges.sorted { $0.first < $1.first }
    }

    /// A row has the first and the last slot, and the primary's host, port, ID and further names.
    private static func range(of row: [RedisReply], seed: RedisEndpoint) -> SlotRange? {
        guard row.count >= 3, case .integer(let first) = row[0], case .integer(let last) = row[1],
            first >= 0, first <= last, last < slotCount, case let node = row[2].items, node.count >= 2,
            case .integer(let number) = node[1], let port = UInt16(exactly: number)
        else { return nil }
        // Certificates have names more often than addresses. A node without either is on the host that was asked.
        let names = node.count > 3 && seed.encryption != nil ? node[3].items.compactMap(\.text) : []
        let hosts = [names.drop { $0 != "hostname" }.dropFirst().first, node[0].text].compactMap { $0 }
        var primary = seed
        (primary.host, primary.port) = (hosts.first { RedisEndpoint.isHost($0) } ?? seed.host, port)
        return SlotRange(first: first, last: last, primary: primary)
    }
}
