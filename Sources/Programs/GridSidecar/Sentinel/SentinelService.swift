import GridCollections
import GridCommands
import GridDriver
import GridIdentity
import GridMembership
import GridReplication

/// Picks a master for each client of the Sentinel port, and notifies subscribers when it changes; thread-safe.
final class SentinelService: Sendable {
    /// The subscribers at one client host, which all get the same master.
    private struct Audience {
        let hub = ChannelHub()
        var master: NodeAddress?
    }

    private let names: [String]
    private let node: NodeDriver
    private let exchange: ReportExchange
    private let audiences = Locked<[String: Audience]>([:])

    init(names: [String], of node: NodeDriver, _ exchange: ReportExchange) {
        (self.names, self.node, self.exchange) = (names, node, exchange)
    }

    func view(for host: String) -> SentinelView {
        let (statuses, local) = (exchange.statuses, exchange.localID)
        let others = statuses.compactMap { member, status -> ServingMember? in
            guard member != local, !status.isDraining, status.sentinelPort != 0 else { return nil }
            let address = status.address.flatMap { NodeAddress(host: $0.host, port: status.sentinelPort) }
            return address.map { ServingMember(node: member, address: $0) }
        }
        return SentinelView(
            names: names, local: local,
            master: choice(among: statuses).master(for: host).map {
                ServingMember(node: $0.node, address: $0.address)
            },
            sentinels: others.sorted { $0.address < $1.address })
    }

    /// Applies the subscription changes of the connection whose ID is `number`.
    func apply(
        _ changes: [SubscriptionChange], of number: Int64, at host: String,
        _ receiver: @escaping ChannelHub.Receiver
    ) {
        audiences.withLock { audiences in
            let audience =
                audiences[host]
                ?? Audience(master: choice(among: exchange.statuses).master(for: host)?.address)
            audience.hub.apply(changes, of: number, receiver)
            audiences[host] = audience.hub.topics.isEmpty ? nil : audience
        }
    }

    /// Publishes `+switch-master` to the subscribers whose master has changed.
    func announceSwitches() {
        audiences.withLock { audiences in
            guard !audiences.isEmpty else { return }
            let choice = choice(among: exchange.statuses)
            for (host, audience) in audiences {
                guard let new = choice.master(for: host)?.address, new != audience.master else { continue }
                let old = audience.master ?? new
                audiences[host]?.master = new
                for name in names {
                    let content = "\(name) \(old.host) \(old.port) \(new.host) \(new.port)"
                    audience.hub.deliver(
                        ChannelMessage(channel: Array("+switch-master".utf8), content: Array(content.utf8)))
                }
            }
        }
    }

    /// The candidates for master, which include draining nodes only if all ready nodes are draining.
    ///
    /// There are none until this node has heard from its peers, because it might choose a different master than they do.
    private func choice(among statuses: [NodeID: ClientReport.Status]) -> MasterChoice {
        guard exchange.isInformed else { return MasterChoice(candidates: []) }
        let ready = node.overview.members.compactMap {
            member -> (MasterChoice.Candidate, isDraining: Bool)? in
            guard let status = statuses[member.id], status.isReady, let address = status.address else {
                return nil
            }
            let candidate = MasterChoice.Candidate(
                node: member.id, address: address, peerHost: member.address.host, zone: member.zone)
            return (candidate, status.isDraining)
        }
        let staying = ready.filter { !$0.isDraining }
        return MasterChoice(candidates: (staying.isEmpty ? ready : staying).map(\.0))
    }
}
