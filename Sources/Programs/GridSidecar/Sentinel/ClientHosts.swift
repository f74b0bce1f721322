import GridCollections
import GridRuntime

/// The connections that may be those of Sentinel clients, by their hosts; thread-safe.
final class ClientHosts: Sendable {
    struct Connection {
        let id: Int64
        let port: MasterRegister.Port
        let roster: ConnectionRoster
        /// The role that the client has found when it connected, and is likely to remember.
        let isDemoted: Bool
        fileprivate var isSentAway = false

        init(id: Int64, port: MasterRegister.Port, roster: ConnectionRoster, isDemoted: Bool) {
            (self.id, self.port, self.roster, self.isDemoted) = (id, port, roster, isDemoted)
        }
    }

    private struct State {
        var connections: [String: [Int64: Connection]] = [:]
        var hosts: [Int64: String] = [:]
    }

    private let state = Locked(State())

    /// The ports to which each host is connected.
    var ports: [String: Set<MasterRegister.Port>] {
        state.withLock { $0.connections.mapValues { Set($0.values.map(\.port)) } }
    }

    /// A connection and its host.
    subscript(id: Int64) -> (Connection, host: String)? {
        state.withLock { state in
            state.hosts[id].flatMap { host in state.connections[host]?[id].map { ($0, host) } }
        }
    }

    func insert(_ connection: Connection, from host: String) {
        state.withLock {
            $0.connections[host, default: [:]][connection.id] = connection
            $0.hosts[connection.id] = host
        }
    }

    func remove(_ id: Int64) {
        state.withLock { state in
            guard let host = state.hosts.removeValue(forKey: id) else { return }
            state.connections[host]?[id] = nil
            if state.connections[host]?.isEmpty == true { state.connections[host] = nil }
        }
    }

    func containsAny(of ids: [Int64]) -> Bool {
        state.withLock { state in ids.contains { state.hosts[$0] != nil } }
    }

    /// Closes the selected connections of these hosts, or of all, once they have their replies; returns their IDs.
    @discardableResult
    func sendAway(from hosts: [String]?, where isSelected: (String, Connection) -> Bool) -> [Int64] {
        let selected = state.withLock { state in
            var selected: [Connection] = []
            for host in hosts ?? Array(state.connections.keys) {
                for (id, connection) in state.connections[host] ?? [:] where isSelected(host, connection) {
                    selected.append(connection)
                    state.connections[host]?[id]?.isSentAway = true
                }
            }
            return selected
        }
        let byRoster = Dictionary(grouping: selected.filter { !$0.isSentAway }) {
            ObjectIdentifier($0.roster)
        }
        for group in byRoster.values {
            let (roster, ids) = (group[0].roster, group.map(\.id))
            // A handover does not wait for those that stay open.
            roster.loop.submit { for id in roster.sendAway(ids) { self.remove(id) } }
        }
        return selected.map(\.id)
    }
}
