import GridCollections
import GridCommands
import GridDeterminism
import GridDriver
import GridIdentity
import GridLink
import GridMembership
import GridNode
import GridPlacement
import GridReplication
import GridRuntime

/// The topology for clients of Redis Cluster, kept ready so that no silent member delays them; from any thread.
///
/// It asks for missing client addresses in the background. A command waits only for a member that has just joined, and at most
/// for one read timeout.
final class ClusterDirectory: Sendable {
    private struct Snapshot {
        let table: PlacementTable
        let local: NodeID
        let served: [ServingMember]
        let topology: ClusterTopology
    }

    private let node: NodeDriver
    private let exchange: ReportExchange
    private let usesTLS: Bool
    private let book = Locked(AddressBook())
    private let latest = Locked<Snapshot?>(nil)
    private let share = Locked(ListingShare())
    /// This node's seniority, and its own record when that was last reviewed.
    private let standing = Locked((seniority: ClientReport.Seniority(), record: Member?.none))

    init(of node: NodeDriver, _ exchange: ReportExchange, usesTLS: Bool) {
        (self.node, self.exchange, self.usesTLS) = (node, exchange, usesTLS)
    }

    /// Starts asking for the members' client addresses in the background.
    func start() {
        let plane = node.planes[0]
        plane.loop.submit { [self] in
            let timer = LoopTimer(on: plane.loop)
            timer.onFire = { [self] in
                let (now, peers) = (SystemClock().monotonic, peersWithoutReport)
                ask(book.withLock { $0.takeDue(among: peers, at: now) }, on: plane) {}
                timer.arm(at: now + AddressBook.retryInterval)
            }
            timer.arm(at: SystemClock().monotonic + AddressBook.retryInterval)
        }
    }

    /// The topology as currently known, without suspected members; `nil` before this node has joined.
    var topology: ClusterTopology? { snapshot?.topology }

    private var snapshot: Snapshot? {
        let ownership = node.replica.ownership
        guard let localIndex = ownership.localIndex, let localAddress = node.replica.clients.address else {
            return nil
        }
        let (table, book) = (ownership.table, book.withLock { $0 })
        let local = table.members[Int(localIndex)].id
        let suspects = node.overview.members.filter { $0.state != .alive }.map(\.id)
        let statuses = exchange.statuses
        let served = table.members.compactMap { member -> ServingMember? in
            let status = statuses[member.id]
            let known = suspects.contains(member.id) ? nil : status?.address ?? book.address(of: member.id)
            guard let address = member.id == local ? localAddress : known else { return nil }
            var serving = ServingMember(node: member.id, address: address)
            (serving.replicaPort, serving.isDraining) = (
                status?.replicaPort ?? 0, status?.isDraining ?? false
            )
            return serving
        }
        if let known = latest.withLock({ $0 }), known.table.fingerprint == table.fingerprint,
            known.served == served
        {
            return known
        }
        let topology = ClusterTopology(table, served: served, local: local, usesTLS: usesTLS)
        let snapshot = Snapshot(table: table, local: local, served: served, topology: topology)
        latest.withLock { $0 = snapshot }
        return snapshot
    }

    /// Notes that a client is about to get a slot map, which it may keep for good.
    func noteMapInUse() {
        guard !standing.withLock({ Swift.exchange(&$0.seniority.isMapInUse, with: true) }) else { return }
        announceSeniority()
    }

    /// Reviews this node's seniority; call it on the first loop whenever the members or their statuses may have changed.
    func followMembers() {
        guard let announced = exchange.status.seniority else { return }
        let local = exchange.localID
        let others = exchange.statuses.filter { $0.key != local }.values.compactMap(\.seniority)
        let record = node.overview.members.first { $0.id == local }
        let isListed = exchange.isInformed && !exchange.status.isDraining
        let seniority = standing.withLock { standing in
            // A node that has refuted a suspicion was missing from slot maps meanwhile.
            if standing.record?.id != record?.id || standing.record?.incarnation != record?.incarnation {
                standing.seniority.follow(others, isListed: false)
            }
            standing.record = record
            standing.seniority.follow(others, isListed: isListed)
            return standing.seniority
        }
        if seniority != announced { announceSeniority() }
    }

    private func announceSeniority() {
        exchange.announce(
            hosts: [], changing: { [self] status in status.seniority = standing.withLock { $0.seniority } })
    }

    /// Asks newly joined members for their addresses, then calls `completion` with the topology on the plane's loop.
    func findTopology(on plane: PlaneDriver, _ completion: @escaping (ClusterTopology?) -> Void) {
        let peers = peersWithoutReport
        ask(book.withLock { $0.strangers(among: peers) }, on: plane) { completion(self.topology) }
    }

    /// Where a draining node redirects a client for a slot; `nil` if no other node can take it.
    ///
    /// That is the slot's master, unless it has started later than this node. In a rolling restart Lettuce may not have seen it return,
    /// and fails a request that is redirected to an unknown address. So the node that has run longest takes its place.
    func successor(for slot: KeySlot) -> NodeAddress? {
        guard let master = topology?.remoteMaster(of: slot) else { return nil }
        guard master.node.epoch > node.identity.node.epoch else { return master.address }
        let staying = exchange.statuses.filter { $1.isReady && !$1.isDraining }
        return staying.min { $0.key.epoch < $1.key.epoch }?.value.address ?? master.address
    }

    /// Runs a cluster query; a `share` query is limited to this node's ``ListingShare``.
    func perform(
        _ clusterQuery: ClusterQuery, on plane: PlaneDriver,
        _ completion: @escaping (Result<ClusterQueryResults, OperationFailure>) -> Void
    ) {
        guard case .share(let whole, nil) = clusterQuery else {
            return plane.perform(clusterQuery, completion)
        }
        findTopology(on: plane) { _ in
            plane.perform(.share(whole, slots: self.slots(for: whole)), completion)
        }
    }

    private func slots(for clusterQuery: ClusterQuery) -> SlotSet? {
        guard let snapshot else { return nil }
        let (statuses, own) = (exchange.statuses, snapshot.topology.localSlots)
        let slots =
            share.withLock {
                $0.slots(of: snapshot.local, in: snapshot.table, served: snapshot.served, statuses: statuses)
            } ?? own
        // Jedis sends a pattern with a hash tag only to the master of that tag.
        guard case .list(_, _, let pattern?) = clusterQuery, pattern.bytes.contains(UInt8(ascii: "{")) else {
            return slots
        }
        return slots.union(own)
    }

    /// The members whose address has to be asked for, because they have only just joined.
    private var peersWithoutReport: [NodeID] {
        let statuses = exchange.statuses
        return node.replica.ownership.peers.filter { statuses[$0]?.address == nil }
    }

    private func ask(_ members: [NodeID], on plane: PlaneDriver, _ completion: @escaping () -> Void) {
        RollCall.ask(members, .clientAddress, on: plane) { [self] answers in
            let now = SystemClock().monotonic
            book.withLock { book in
                for member in members { book.note(answers[member], of: member, at: now) }
            }
            completion()
        }
    }
}

extension Ownership {
    /// All members but this node.
    var peers: [NodeID] {
        table.members.indices.filter { UInt16($0) != localIndex }.map { table.members[$0].id }
    }
}
