import GridCommandLine

/// A running Redis, Valkey or GridCache as the source of an import: one server, or the primaries of a cluster one after the other.
struct LiveSource {
    /// A range of slots and its primary.
    private struct SlotRange {
        let first: Int64
        let last: Int64
        let primary: RedisEndpoint
        let primaryID: String?

        /// Compares by the primary's ID, because nodes may know one primary by different addresses.
        func agrees(with other: SlotRange) -> Bool {
            first == other.first && last == other.last && primaryID == other.primaryID
        }
    }

    private static let slotCount: Int64 = 16_384

    private let seed: RedisEndpoint
    private let copiesTags: Bool
    /// `nil` for a single server.
    private let slots: [SlotRange]?
    private var servers: [(endpoint: RedisEndpoint, databases: [UInt64])] = []
    private var keyCount = 0

    /// Queries every server first, so that an unreachable or stale one is found before anything is imported.
    init(_ seed: RedisEndpoint, copiesTags: Bool) throws(CommandProblem) {
        (self.seed, self.copiesTags) = (seed, copiesTags)
        slots = try Self.slots(of: try SourceServer.connect(to: seed), seed: seed)
        for endpoint in slots?.map(\.primary) ?? [seed]
        where !servers.contains(where: { $0.endpoint == endpoint }) {
            let databases = try SourceServer(endpoint, copiesTags: copiesTags).databases(only: seed.database)
            servers.append((endpoint, databases.keys.sorted()))
            keyCount += databases.values.reduce(0, +)
        }
        try requireStableSlots()
    }

    func copy(to importer: inout Importer) throws(CommandProblem) {
        importer.progress.begin("Importing", of: keyCount > 0 ? keyCount : nil, "keys")
        for (endpoint, databases) in servers {
            var server = try SourceServer(endpoint, copiesTags: copiesTags)
            try server.copy(databases, to: &importer)
        }
        guard let slots else { return }
        let servedCount = slots.reduce(0) { $0 + $1.last - $1.first + 1 }
        guard servedCount >= Self.slotCount else {
            throw CommandProblem(
                message: "only \(servedCount) of the source's \(Self.slotCount) slots have a primary; "
                    + "repair its cluster and import again")
        }
        try requireStableSlots()
    }

    /// Requires that every primary has the map of slots that the import began with, and is moving none.
    ///
    /// Keys move before their slot changes its owner, and only the two nodes involved know of that.
    private func requireStableSlots() throws(CommandProblem) {
        guard let slots else { return }
        let remedy = "so keys may be missed; import again when the cluster is stable"
        for (endpoint, _) in servers {
            let connection = try SourceServer.connect(to: endpoint)
            let nodes = try connection.call("CLUSTER", "NODES")
            guard let text = nodes.text else { throw connection.refusal(of: "CLUSTER NODES", nodes) }
            // Such as `[93->-ID]` for a slot that leaves, and `[93-<-ID]` for one that arrives.
            let moving = text.split(whereSeparator: \.isWhitespace).first {
                $0.contains("->-") || $0.contains("-<-")
            }
            if let slot = moving?.dropFirst().prefix(while: \.isNumber) {
                throw CommandProblem(message: "\(connection.name) is migrating slot \(slot), \(remedy)")
            }
            let current = try Self.slots(of: connection, seed: seed) ?? []
            guard current.elementsEqual(slots, by: { $0.agrees(with: $1) }) else {
                throw CommandProblem(message: "slots have moved according to \(connection.name), \(remedy)")
            }
        }
    }

    private static func slots(of connection: RedisConnection, seed: RedisEndpoint) throws(CommandProblem)
        -> [SlotRange]?
    {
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
        if primary.host != seed.host { primary.clusterAddress = seed.address }
        return SlotRange(first: first, last: last, primary: primary, primaryID: node.dropFirst(2).first?.text)
    }
}
