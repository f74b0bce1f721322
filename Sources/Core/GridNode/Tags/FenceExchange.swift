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
/// One data plane of a node runs it, once the node has a fence. It sends one digest of all fences. If the peer's differs, the
/// peer answers with the digests of its segments, and this node sends the segments that differ, a few at a time. The node does
/// that at once with a member that has joined or missed an invalidation, and with one other member each second.
struct FenceExchange: ~Copyable {
    /// One walk through all segments with one member.
    private struct Pass: Sendable {
        let peer: NodeID
        /// How many segments are done.
        var doneCount = 0
        var isUnderWay = false
    }

    private static let interval = Duration.milliseconds(250)
    private static let intervalsPerTurn = 4
    /// The number of segments in one message, which then takes at most 280 KB.
    private static let segmentsAtOnce = 16

    private(set) var nextDeadline = Instant.distantFuture

    private let replica: Replica
    private let timeout: Duration
    private var passes: [Pass] = []
    /// The members that have had a pass, or are due for one.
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
        guard nextDeadline <= now.instant else { return }
        nextDeadline = now.instant + Self.interval
        intervalCount += 1
        let ownership = replica.ownership
        let (table, others) = (ownership.table, ownership.others)
        let formerIndexes = table.indexes(in: known)
        var due = replica.tags.takeMissed() + ownership.nodes(others.filter { formerIndexes[Int($0)] == nil })
        known = table
        if !others.isEmpty, intervalCount.isMultiple(of: Self.intervalsPerTurn) {
            due += ownership.nodes([others[intervalCount / Self.intervalsPerTurn % others.count]])
        }
        for peer in due where !passes.contains(where: { $0.peer == peer }) { passes.append(Pass(peer: peer)) }
        for pass in passes where !pass.isUnderWay { send([], to: pass.peer, over: &rpc, at: now) }
    }

    /// Reads the digests of a member, and sends it the next segments that differ.
    mutating func receive(
        _ reader: inout WireReader, from peer: NodeID, over rpc: inout PeerRPC, at now: Moment
    )
        throws(WireError)
    {
        var theirs: [UInt64] = []
        for _ in 0..<(try reader.readCount(of: "digests", maximum: TagFences.segmentCount)) {
            theirs.append(try reader.readUInt64())
        }
        guard let index = passes.firstIndex(where: { $0.peer == peer }) else { return }
        let own = replica.tags.fences.digests
        // Members that serve one joiner begin at different segments.
        let start = Int(replica.origin.rawValue) % own.count
        var segments: [Int] = []
        while theirs.count == own.count, passes[index].doneCount < own.count,
            segments.count < Self.segmentsAtOnce
        {
            let segment = (start + passes[index].doneCount) % own.count
            passes[index].doneCount += 1
            if own[segment] != theirs[segment], own[segment] != 0 { segments.append(segment) }
        }
        guard !segments.isEmpty else {
            passes.remove(at: index)
            return
        }
        send(segments.flatMap(replica.tags.fences.fences(ofSegment:)), to: peer, over: &rpc, at: now)
    }

    /// Restarts the pass with a member that cannot answer.
    mutating func fail(_ peer: NodeID) {
        if let index = passes.firstIndex(where: { $0.peer == peer }) { passes[index] = Pass(peer: peer) }
    }

    /// Takes the fences of a peer.
    mutating func serve(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let root = try reader.readUInt64()
        var fences: [TagFences.Fence] = []
        let maximum = Self.segmentsAtOnce * TagFences.fencesPerSegment
        for _ in 0..<(try reader.readCount(of: "fences", maximum: maximum)) {
            fences.append(
                TagFences.Fence(
                    tag: try reader.readUInt64(), stamp: HybridTimestamp(packed: try reader.readUInt64()),
                    isFloor: try reader.readUInt8() != 0))
        }
        // Fences that are too far ahead of the clock are refused, and a later pass brings them again.
        _ = replica.tags.raise(fences, at: now.wall)
        claim(at: now)
        let own = replica.tags.fences.digests
        let digests = own.reduce(0, &+) == root ? [] : own
        rpc.reply(kind: DataKind.fencesAnswer, to: message.header.request, on: message.link, at: now) {
            $0.writeCount(digests.count)
            for digest in digests { $0.write(digest) }
        }
    }

    private mutating func send(
        _ fences: [TagFences.Fence], to peer: NodeID, over rpc: inout PeerRPC, at now: Moment
    ) {
        let ownership = replica.ownership
        guard let node = ownership.table.index(of: peer), rpc.member(node, of: ownership, supports: .labels),
            let index = passes.firstIndex(where: { $0.peer == peer })
        else { return passes.removeAll { $0.peer == peer } }
        let root = replica.tags.fences.digests.reduce(0, &+)
        let request = rpc.ask(
            ownership.addresses[Int(node)], kind: DataKind.fences, purpose: .fences(peer), at: now
        ) { writer in
            writer.write(root)
            writer.writeCount(fences.count)
            for fence in fences {
                writer.write(fence.tag, fence.stamp.packed)
                writer.write(UInt8(fence.isFloor ? 1 : 0))
            }
        }
        guard let request else { return fail(peer) }
        passes[index].isUnderWay = true
        rpc.set(.request(request), at: now.instant + timeout)
    }
}
