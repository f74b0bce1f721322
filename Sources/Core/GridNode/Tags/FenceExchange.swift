import GridCollections
import GridDeterminism
import GridIdentity
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Anti-entropy for the fences of tags: brings them to members that have joined, have come back, or have missed an invalidation.
///
/// One data plane of a node runs it, once the node has a fence. It knows how much of this node's log of fences each member has
/// confirmed, and sends the rest: at once to a member that has joined or missed an invalidation, and to one other member each second.
///
/// Digests would save bytes. But those of two members differ for as long as invalidations go on, and so never show which fences
/// everyone has, which the ``FenceCollector`` must know.
struct FenceExchange: ~Copyable {
    private struct Peer: Sendable {
        let id: NodeID
        var confirmedPosition: UInt64 = 0
        var isDue = true
        /// The message that is under way: the position up to which it is complete, and its latest stamp.
        var sent: (position: UInt64, stamp: HybridTimestamp)?
    }

    /// How often the next member has its turn.
    static var turn: Duration { interval * intervalsPerTurn }

    private static let interval = Duration.milliseconds(250)
    private static let intervalsPerTurn = 4
    /// The number of fences in one message, which then takes 70 KB; members accept four times as many.
    private static let fencesAtOnce = 4_096
    /// How many digests a member of release 0.5.0 expects.
    private static let digestCount = 256

    private(set) var nextDeadline = Instant.distantFuture

    private let replica: Replica
    private let timeout: Duration
    /// The other members of the placement `known`, by their indexes in it.
    private var peers: [Peer?] = []
    private var known = PlacementTable.empty
    private var intervalCount = 0

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        timeout = configuration.batchTimeout
    }

    /// Starts the exchange on this data plane if the node has a fence, and no other plane has started it.
    mutating func claim(at now: Moment) {
        if replica.tags.claimExchange() { nextDeadline = now.instant + Self.interval }
    }

    mutating func ownershipChanged(at now: Moment) {
        if nextDeadline != .distantFuture { nextDeadline = now.instant }
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        // Fences may have come from a snapshot.
        if nextDeadline == .distantFuture { claim(at: now) }
        guard nextDeadline <= now.instant else { return }
        nextDeadline = now.instant + Self.interval
        intervalCount += 1
        let ownership = replica.ownership
        let (formerIndexes, former) = (ownership.table.indexes(in: known), peers)
        known = ownership.table
        peers = known.members.enumerated().map { index, member in
            guard index != ownership.localIndex.map(Int.init) else { return nil }
            return formerIndexes[index].flatMap { former[Int($0)] } ?? Peer(id: member.id)
        }
        for node in replica.tags.takeMissed().compactMap(known.index(of:)) { peers[Int(node)]?.isDue = true }
        let others = ownership.others
        if !others.isEmpty, intervalCount.isMultiple(of: Self.intervalsPerTurn) {
            peers[Int(others[intervalCount / Self.intervalsPerTurn % others.count])]?.isDue = true
        }
        for index in peers.indices { send(to: index, over: &rpc, at: now) }
        let confirmed = peers.compactMap { $0?.confirmedPosition }.min()
        replica.tags.collector.noteDelivered(upTo: confirmed ?? replica.tags.fences.position)
    }

    /// Takes the answer of a member, and sends it the next fences.
    mutating func receive(_ answer: PeerMessage, from peer: NodeID, over rpc: inout PeerRPC, at now: Moment) {
        guard let index = known.index(of: peer).map(Int.init), let sent = peers[index]?.sent else { return }
        peers[index]?.sent = nil
        // A member that has taken the fences has advanced its clock to them. One that has refused them gets them again.
        guard answer.header.clock >= sent.stamp else { return fail(peer) }
        peers[index]?.confirmedPosition = sent.position
        send(to: index, over: &rpc, at: now)
    }

    /// Notes that a member cannot answer; it gets the same fences again after the interval.
    mutating func fail(_ peer: NodeID) {
        guard let index = known.index(of: peer).map(Int.init) else { return }
        peers[index]?.sent = nil
        peers[index]?.isDue = true
    }

    /// Takes the fences of a peer.
    mutating func serve(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let digest = try reader.readUInt64()
        var fences: [TagFences.Fence] = []
        for _ in 0..<(try reader.readCount(of: "fences", maximum: 4 * Self.fencesAtOnce)) {
            fences.append(
                TagFences.Fence(
                    tag: try reader.readUInt64(), stamp: HybridTimestamp(packed: try reader.readUInt64()),
                    isFloor: try reader.readUInt8() != 0))
        }
        _ = replica.tags.raise(fences, at: now.wall)
        claim(at: now)
        // A member of release 0.5.0 sends a digest first, and then the fences for which the answer has other digests than its own.
        let digestCount = digest == 0 ? 0 : Self.digestCount
        rpc.reply(kind: DataKind.fencesAnswer, to: message.header.request, on: message.link, at: now) {
            $0.writeCount(digestCount)
            for _ in 0..<digestCount { $0.write(UInt64(0)) }
        }
    }

    private mutating func send(to index: Int, over rpc: inout PeerRPC, at now: Moment) {
        let ownership = replica.ownership
        guard var peer = peers[index], peer.isDue, peer.sent == nil,
            let node = ownership.table.index(of: peer.id)
        else { return }
        defer { peers[index] = peer }
        let (fences, end) = replica.tags.fences.fences(
            after: peer.confirmedPosition, limit: Self.fencesAtOnce)
        guard end > peer.confirmedPosition else {
            peer.isDue = false
            return
        }
        let request = rpc.ask(
            ownership.addresses[Int(node)], kind: DataKind.fences, purpose: .fences(peer.id), at: now
        ) { writer in
            writer.write(UInt64(0))
            writer.writeCount(fences.count)
            for fence in fences {
                writer.write(fence.tag, fence.stamp.packed)
                writer.write(UInt8(fence.isFloor ? 1 : 0))
            }
        }
        guard let request else { return }
        peer.sent = (end, fences.lazy.map(\.stamp).max() ?? .zero)
        peer.isDue = end < replica.tags.fences.position
        rpc.set(.request(request), at: now.instant + timeout)
    }
}
