import GridCollections
import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridStore
import GridVersioning
import GridWire

/// Runs reads with a maximum staleness: it asks the owners in turn until one can prove that its copy is recent enough.
struct BoundedReadCoordinator: ~Copyable {
    typealias Key = GenerationalTable<Read>.Key

    /// One read with a bound on its way through the owners of a key.
    struct Read: Sendable {
        let id: OperationID
        let key: [UInt8]
        let stamp: HybridTimestamp
        let ownership: Ownership
        let trace: TraceContext?
        /// The owners that may still be asked.
        var unasked: [UInt16]
        var waitingFor: [UInt16] = []
        /// The members whose missing watermarks kept the owners from giving a proof.
        var holders: [NodeID] = []
        var requests: [PeerRequest.Key] = []

        /// The error for a read that ends without a proof; it names the `holders` and the owners that have not answered.
        var failure: OperationFailure {
            .stalenessUnproven(
                holders: holders + ownership.nodes(waitingFor).filter { !holders.contains($0) })
        }
    }

    private enum Task: Sendable {
        case expire
        case askNextOwner
    }

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var reads = GenerationalTable<Read>()
    private var timetable = Timetable<(key: Key, task: Task)>()
    private var prover: StalenessProver

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
        prover = StalenessProver(replica: replica, configuration: configuration)
    }

    var count: Int { reads.count }

    var nextDeadline: Instant { min(timetable.next, prover.nextDeadline) }

    /// Begins a read; its answer is a ``CompletedOperation``.
    mutating func begin(
        _ id: OperationID, key: [UInt8], maximumStaleness: Duration, tracedBy trace: TraceContext?,
        over rpc: inout PeerRPC, at now: Moment
    ) throws(OperationFailure) {
        try replica.check(key: key)
        let (ownership, slot) = (replica.ownership, KeySlot(of: key.span))
        guard let localIndex = ownership.localIndex else { throw .notReady }
        let read = reads.insert(
            Read(
                id: id, key: key, stamp: replica.latestStamp(before: maximumStaleness, at: now.wall),
                ownership: ownership, trace: trace,
                unasked: (ownership.owns(slot) ? [localIndex] : [])
                    + otherOwners(of: key, in: ownership, at: now.wall)))
        timetable.add((read, .expire), at: now.instant + configuration.readTimeout)
        askNextOwner(for: read, over: &rpc, at: now)
    }

    /// Takes an owner's proven answer, or its report that it has no proof; `answer` is `nil` when the owner does not respond.
    mutating func receive(
        _ answer: BoundedAnswer?, from node: UInt16, for key: Key, over rpc: inout PeerRPC, at now: Moment
    ) {
        guard var read = reads[key] else { return }
        switch answer ?? .incomplete(read.ownership.nodes([node])) {
        case .complete(.held(let form)):
            complete(key, with: replica.answer(from: form, ofKey: read.key.span, at: now.wall), over: &rpc)
        case .complete(.nothing):
            complete(key, with: .missing, over: &rpc)
        case .incomplete(let holders):
            read.waitingFor.removeAll { $0 == node }
            read.holders += holders.filter { !read.holders.contains($0) }
            reads[key] = read
            askNextOwner(for: key, over: &rpc, at: now)
        }
    }

    /// Takes a member's watermark, which is `nil` when the member cannot answer.
    mutating func receive(
        _ watermark: Watermark?, to request: PeerRequest.Key, over rpc: inout PeerRPC, at now: Moment
    ) {
        tell(prover.receive(watermark, to: request, at: now), over: &rpc, at: now)
    }

    /// Proves a read for a peer.
    mutating func serve(
        _ reader: inout WireReader, _ header: DataHeader, on link: LinkID, over rpc: inout PeerRPC,
        at now: Moment
    ) throws(WireError) {
        let key = try reader.readKey()
        let stamp = HybridTimestamp(packed: try reader.readUInt64())
        let proofs = prover.prove(
            key, upTo: stamp, for: .peer(link, request: header.request), over: &rpc, at: now)
        tell(proofs, over: &rpc, at: now)
    }

    /// Sends this node's watermark to an owner that asks for it.
    func serveWatermark(
        _ message: PeerMessage, _ reader: inout WireReader, over rpc: inout PeerRPC, at now: Moment
    ) throws(WireError) {
        let placedAt = HybridTimestamp(packed: try reader.readUInt64())
        let wantsComparison = reader.remainingByteCount > 0 ? try reader.readUInt8() != 0 : true
        var watermark = Watermark.none
        if let outbox = rpc.outbox(behind: message.link, in: replica.ownership) {
            watermark = Watermarks(replica: replica).watermark(for: outbox, at: now.wall)
            rpc.effects.prompt(outbox)
            let since = max(placedAt, watermark.placedAt)
            if watermark.placement != 0, wantsComparison {
                rpc.effects.wake(
                    outbox,
                    after: Watermarks(replica: replica).compare(with: outbox, since: since, at: now.wall))
            }
        }
        rpc.reply(kind: DataKind.watermarkAnswer, to: message.header.request, on: message.link, at: now) {
            $0.write(watermark)
        }
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) {
        while let (key, task) = timetable.takeDue(at: now.instant) {
            switch task {
            case .askNextOwner: askNextOwner(for: key, over: &rpc, at: now)
            case .expire:
                if let read = reads[key] {
                    complete(key, with: .failed(read.failure), over: &rpc)
                }
            }
        }
        tell(prover.reachedDeadline(over: &rpc, at: now), over: &rpc, at: now)
    }

    // MARK: Private

    /// The other owners, nearest first; one that has ordered a recent write of this node comes before them, since they may lack it.
    private func otherOwners(of key: [UInt8], in ownership: Ownership, at wall: WallTime) -> [UInt16] {
        let fingerprint = replica.fingerprint(of: key.span)
        let owners = ownership.nearestOwners(of: fingerprint.slot)
        var writer = ownership.ordering.primary(of: fingerprint.slot)
        switch replica.recentWrites.requirement(ofKey: key.span, fingerprint, at: replica, wall) {
        case .nothing: return owners
        case .primary: break
        case .atLeast(let version):
            writer =
                owners.first { OriginTag(of: ownership.table.members[Int($0)].id) == version.origin }
                ?? writer
        }
        return owners.filter { $0 == writer } + owners.filter { $0 != writer }
    }

    /// Asks one more owner, and fails the read when no owner is left to ask or to wait for.
    private mutating func askNextOwner(for key: Key, over rpc: inout PeerRPC, at now: Moment) {
        guard var read = reads[key] else { return }
        guard !read.unasked.isEmpty else {
            if read.waitingFor.isEmpty {
                complete(key, with: .failed(read.failure), over: &rpc)
            }
            return
        }
        let node = read.unasked.removeFirst()
        read.waitingFor.append(node)
        reads[key] = read
        guard node != read.ownership.localIndex else {
            let proofs = prover.prove(
                read.key, upTo: read.stamp, for: .user(key, node: node), over: &rpc, at: now)
            return tell(proofs, over: &rpc, at: now)
        }
        // A silent owner must not keep the others from being asked.
        timetable.add((key, .askNextOwner), at: now.instant + prover.watermarkTimeout * 3 / 2)
        let request = rpc.ask(
            read.ownership.addresses[Int(node)], kind: DataKind.boundedRead,
            purpose: .boundedRead(key, node: node), tracedBy: read.trace, at: now
        ) { writer in
            writer.writeCountedBytes(read.key.span)
            writer.write(read.stamp.packed)
        }
        guard let request else {
            return receive(nil, from: node, for: key, over: &rpc, at: now)
        }
        _ = reads.update(key) { $0.requests.append(request) }
    }

    private mutating func tell(_ proofs: [StalenessProver.Proof], over rpc: inout PeerRPC, at now: Moment) {
        for (origin, answer) in proofs {
            switch origin {
            case .user(let key, let node):
                receive(answer, from: node, for: key, over: &rpc, at: now)
            case .peer(let link, let request):
                rpc.reply(kind: DataKind.boundedAnswer, to: request, on: link, at: now) { $0.write(answer) }
            }
        }
    }

    private mutating func complete(_ key: Key, with answer: CacheAnswer, over rpc: inout PeerRPC) {
        guard let read = reads.remove(key) else { return }
        for request in read.requests { rpc.take(request) }
        timetable.skip { [reads] in !reads.contains($0.key) }
        rpc.complete(read.id, with: answer)
    }
}
