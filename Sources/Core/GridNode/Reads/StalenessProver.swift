import GridDeterminism
import GridIdentity
import GridLink
import GridPlacement
import GridReplication
import GridVersioning
import GridWire

/// How an owner finds out whether it has every write of its slots: it asks the other members for their watermarks.
///
/// It asks only while a read waits for a proof. A member whose watermark is not recent enough is asked again soon.
struct StalenessProver: Sendable {
    /// Who waits for a proof.
    enum Origin: Sendable {
        case user(BoundedReadCoordinator.Key, node: UInt16)
        case peer(LinkID, request: UInt64)
    }

    typealias Proof = (origin: Origin, answer: BoundedAnswer)

    private struct Reader: Sendable {
        let key: [UInt8]
        let slot: KeySlot
        let stamp: HybridTimestamp
        let origin: Origin
        /// When the read stops waiting for watermarks.
        let timesOutAt: Instant
    }

    /// When the next questions are due.
    private(set) var nextDeadline = Instant.distantFuture

    private let replica: Replica
    private let configuration: DataPlaneConfiguration
    private var readers: [Reader] = []
    private var watermarks = GatheredWatermarks(.none)
    /// The questions that are not answered.
    private var requests: [(member: UInt16, key: PeerRequest.Key)] = []

    init(replica: Replica, configuration: DataPlaneConfiguration) {
        self.replica = replica
        self.configuration = configuration
    }

    /// For how long a read waits for the members.
    var watermarkTimeout: Duration { configuration.readTimeout / 4 }

    /// Answers a read once this node has every write up to `stamp`, or names the members that prevent the proof.
    mutating func prove(
        _ key: [UInt8], upTo stamp: HybridTimestamp, for origin: Origin, over rpc: inout PeerRPC,
        at now: Moment
    ) -> [Proof] {
        let slot = KeySlot(of: key.span)
        guard !replica.isComplete(slot, upTo: stamp) else {
            return [(origin, .complete(replica.answer(forKey: key.span, in: slot, readAt: now.wall)))]
        }
        // A member that is considered dead may still accept writes, and the others' watermarks say nothing about those.
        let absentees = replica.completeness.absentees
        guard absentees.isEmpty, replica.owns(slot), readers.count < configuration.maximumOperationCount
        else {
            return [(origin, .incomplete(absentees))]
        }
        readers.append(
            Reader(
                key: key, slot: slot, stamp: stamp, origin: origin, timesOutAt: now.instant + watermarkTimeout
            )
        )
        return gather(over: &rpc, at: now)
    }

    /// Takes a member's watermark, which is `nil` when the member cannot answer.
    mutating func receive(_ watermark: Watermark?, to request: PeerRequest.Key, at now: Moment) -> [Proof] {
        guard let index = requests.firstIndex(where: { $0.key == request }) else { return [] }
        let member = requests.remove(at: index).member
        guard let watermark else { return [] }
        watermarks.receive(watermark, from: member)
        // If the watermark is too old, the member is asked again at the next deadline, not at once.
        return takeProofs(at: now)
    }

    mutating func reachedDeadline(over rpc: inout PeerRPC, at now: Moment) -> [Proof] {
        guard nextDeadline <= now.instant else { return [] }
        nextDeadline = .distantFuture
        return gather(over: &rpc, at: now)
    }

    /// Asks for the watermarks that the waiting reads still need.
    private mutating func gather(over rpc: inout PeerRPC, at now: Moment) -> [Proof] {
        let ownership = replica.ownership
        if watermarks.ownership !== ownership {
            forgetRequests(over: &rpc)
            watermarks = GatheredWatermarks(ownership)
        }
        let proofs = takeProofs(at: now)
        guard let latest = readers.map(\.stamp).max() else {
            forgetRequests(over: &rpc)
            return proofs
        }
        let placedAt = watermarks.placedAt
        for member in watermarks.missing(upTo: latest)
        where !requests.contains(where: { $0.member == member }) {
            let request = rpc.ask(
                ownership.addresses[Int(member)], kind: DataKind.watermark, purpose: .watermark, at: now
            ) {
                $0.write(placedAt.packed)
            }
            if let request { requests.append((member, request)) }
        }
        nextDeadline = min(nextDeadline, now.instant + configuration.watermarkInterval)
        return proofs
    }

    private mutating func forgetRequests(over rpc: inout PeerRPC) {
        for request in requests { rpc.take(request.key) }
        requests.removeAll()
    }

    /// Ends the reads for which this node has every write, and those that have waited long enough.
    private mutating func takeProofs(at now: Moment) -> [Proof] {
        let (replica, watermarks, ownership) = (replica, watermarks, watermarks.ownership)
        let clock = replica.clock.stamp(at: now.wall)
        // A member may have been declared dead, or a new placement may have become due, since the watermarks were requested.
        if !replica.isPlacementDue, replica.completeness.absentees.isEmpty,
            let stamp = watermarks.completeUpTo
        {
            replica.completeness.prove(ownership.localSlots, upTo: min(stamp, clock))
            // Another thread may have replaced the ownership meanwhile.
            replica.completeness.keep(replica.ownership.localSlots)
        }
        var proofs: [Proof] = []
        readers.removeAll { reader in
            if replica.isComplete(reader.slot, upTo: reader.stamp) {
                proofs.append(
                    (
                        reader.origin,
                        .complete(replica.answer(forKey: reader.key.span, in: reader.slot, readAt: now.wall))
                    ))
            } else if reader.timesOutAt <= now.instant {
                proofs.append(
                    (reader.origin, .incomplete(ownership.nodes(watermarks.missing(upTo: reader.stamp)))))
            } else {
                return false
            }
            return true
        }
        return proofs
    }
}
