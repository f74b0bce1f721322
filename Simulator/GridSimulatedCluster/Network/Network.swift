package import GridDeterminism

/// The ways between members: which are open, and how they behave.
package struct Network {
    package var conditions: NetworkConditions
    /// Sees all bytes that arrive on connections.
    package var tap: (([UInt8]) -> Void)?
    /// Every connection that has not ended on both sides.
    package private(set) var connections: [Connection] = []
    /// The longest ``Way/zoneDelay``.
    private(set) var longestZoneDelay = Duration.zero
    private let memberCount: Int
    private let random: KeyedRandom
    /// The way from a row's member to a column's member.
    private var ways: [Way]
    private var nextNumber = 0
    /// At how many connections those that ended are looked for.
    private var sweepCount = 64

    init(memberCount: Int, conditions: NetworkConditions, random: KeyedRandom) {
        self.memberCount = memberCount
        self.conditions = conditions
        self.random = random
        ways = Array(repeating: Way(), count: memberCount * memberCount)
    }

    package subscript(source: Int, target: Int) -> Way {
        get { ways[source * memberCount + target] }
        _modify { yield &ways[source * memberCount + target] }
    }

    /// How the network behaves between the ends of a connection.
    package func conditions(of connection: Connection) -> NetworkConditions {
        var conditions = conditions
        conditions.zoneDelay = self[connection[.client].member, connection[.server].member].zoneDelay
        return conditions
    }

    /// Gives the ways their delays, of at most `limit`; `zones` has that of each member.
    package mutating func delay(_ zones: [String], by delays: ZoneDelays, atMost limit: Duration? = nil) {
        guard delays != ZoneDelays() else { return }
        for index in ways.indices {
            let delay = delays.delay(between: zones[index / memberCount], zones[index % memberCount])
            ways[index].zoneDelay = min(delay, limit ?? delay)
        }
        longestZoneDelay = ways.map(\.zoneDelay).max() ?? .zero
    }

    /// How many bytes were sent from one zone to another; `zones` has that of each member.
    package func byteCount(between zones: [String]) -> Int {
        ways.indices.reduce(0) { sum, index in
            zones[index / memberCount] == zones[index % memberCount] ? sum : sum + ways[index].sentByteCount
        }
    }

    package func isOpen(from source: Int, to target: Int) -> Bool { !self[source, target].isBlocked }

    /// Whether there is anything to heal.
    package var hasBrokenWays: Bool { ways.contains { $0.isCut || $0.flap != nil } }

    /// Whether everybody reaches everybody at once.
    package func isWhole(at now: Instant) -> Bool { !ways.contains { $0.isBlocked || $0.cloggedUntil > now } }

    mutating func connect(from client: Int, to server: Int) -> Connection {
        defer {
            self[client, server].connectionCount += 1
            nextNumber += 1
        }
        if connections.count >= sweepCount { removeEnded() }
        let connection = Connection(
            number: nextNumber, ordinal: self[client, server].connectionCount, client: client, server: server,
            random: random
        )
        connections.append(connection)
        return connection
    }

    /// The random decisions about one connection.
    package func stream(_ concern: KeyedRandom.Concern, _ connection: Connection) -> RandomStream {
        random.stream(
            concern, UInt64(connection[.client].member), UInt64(connection[.server].member),
            connection.ordinal)
    }

    /// The random decisions about the next datagram of one end of a connection.
    func datagramStream(_ connection: Connection, from side: Connection.Side) -> RandomStream {
        defer { connection[side].datagramCount += 1 }
        return random.stream(
            .datagram, UInt64(connection[side].member), UInt64(connection[side.other].member),
            connection.ordinal, UInt64(side.rawValue), connection[side].datagramCount)
    }

    private mutating func removeEnded() {
        connections.removeAll { $0[.client].isEnded && $0[.server].isEnded }
        // The cost of the next time is spread over as many new connections.
        sweepCount = max(64, 2 * connections.count)
    }
}

extension Connection.End {
    /// Whether nothing will ever happen at this end any more.
    package var isEnded: Bool {
        switch phase {
        case .closed: true
        case .absent, .connecting, .greeting, .open: false
        }
    }
}
