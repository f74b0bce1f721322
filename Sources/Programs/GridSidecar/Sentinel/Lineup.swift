import GridCommands
import GridIdentity
import GridReplication

/// The nodes that serve clients and are not suspected, from which a Sentinel takes masters, replicas and other Sentinels.
struct Lineup: Equatable {
    typealias Master = MasterAssignment.Master

    struct Member: Equatable {
        let candidate: MasterChoice.Candidate
        let status: ClientReport.Status
        let key: UInt64

        init(_ candidate: MasterChoice.Candidate, _ status: ClientReport.Status) {
            (self.candidate, self.status) = (candidate, status)
            key = MasterAssignment.key(of: candidate.node)
        }

        /// `nil` for port 0, which stands for one that the node does not have.
        func serving(at port: UInt16) -> ServingMember? {
            NodeAddress(host: candidate.address.host, port: port).flatMap {
                port == 0 ? nil : ServingMember(node: candidate.node, address: $0)
            }
        }
    }

    let local: NodeID
    let localKey: UInt64
    /// Ordered by address.
    let members: [Member]
    /// Whether this node has heard from its peers; until then it names no master, because it might contradict them.
    let isInformed: Bool
    /// The keys of the members that seem alive and have not reported yet.
    private let unheard: Set<UInt64>
    /// The ready nodes, which include draining ones only if all are draining.
    let candidates: [Member]

    init(local: NodeID, members: [Member] = [], unheard: [NodeID] = [], isInformed: Bool = false) {
        self.unheard = Set(unheard.map(MasterAssignment.key))
        (self.local, self.isInformed) = (local, isInformed)
        localKey = MasterAssignment.key(of: local)
        self.members = members.sorted { $0.candidate.address < $1.candidate.address }
        let ready = self.members.filter { isInformed && $0.status.isReady }
        candidates = ready.allSatisfy(\.status.isDraining) ? ready : ready.filter { !$0.status.isDraining }
    }

    var isHandingOver: Bool { members.contains(where: \.status.isHandingOver) }

    var localMember: Member? { members.first { $0.key == localKey } }

    /// The assigned master as long as it is a candidate, and otherwise the preferred one.
    ///
    /// It is `nil` while the assigned one has yet to report, so that a node which joins moves no host by its ignorance.
    func master(for host: String, assigned: Master?) -> Master? {
        if let assigned {
            if serving(assigned) != nil { return assigned }
            if unheard.contains(assigned.key) { return nil }
        }
        return choose(for: host, among: candidates)
    }

    /// The master that a new host would get, once this node is draining if `isLeaving`; `nil` if no node stays.
    func preferredMaster(for host: String, isLeaving: Bool) -> Master? {
        let staying = candidates.filter { !$0.status.isDraining && !(isLeaving && $0.key == localKey) }
        return choose(for: host, among: staying)
    }

    /// The node and address of a master; `nil` unless it is a candidate.
    func serving(_ master: Master) -> ServingMember? {
        candidates.first { $0.key == master.key }.flatMap {
            $0.serving(at: master.isPlainPort ? $0.candidate.address.port : $0.status.dataPort)
        }
    }

    /// The ports that call themselves replicas towards the hosts of `master`.
    ///
    /// The data ports of the other nodes come first, because StackExchange.Redis copes only with a new master that it has known as
    /// a replica. Of the replica ports, the master's own has the client's writes.
    func replicas(of master: Master) -> [ServingMember] {
        let dataPorts = candidates.filter { $0.key != master.key }.compactMap {
            $0.serving(at: $0.status.dataPort)
        }
        guard dataPorts.isEmpty else { return dataPorts }
        let own = candidates.filter { $0.key == master.key && $0.status.replicaPort != 0 }
        return (own.isEmpty ? candidates : own).compactMap { $0.serving(at: $0.status.replicaPort) }
    }

    var otherSentinels: [ServingMember] {
        members.filter { $0.key != localKey && !$0.status.isDraining }
            .compactMap { $0.serving(at: $0.status.sentinelPort) }
    }

    private func choose(for host: String, among members: [Member]) -> Master? {
        let chosen = MasterChoice(candidates: members.map(\.candidate)).master(for: host)
        return members.first { $0.candidate == chosen }.map {
            Master(key: $0.key, isPlainPort: $0.status.dataPort == 0)
        }
    }
}
