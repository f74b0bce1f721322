import GridDeterminism
import GridPlacement
import GridReplication
import GridVersioning
import GridWire

/// Asks the other members for their watermarks on behalf of background work, and gathers the answers.
struct WatermarkQuestions {
    private(set) var watermarks = GatheredWatermarks(.none)

    private let purpose: PeerRequest.Purpose
    private let timeout: Duration
    private var requests: [(member: UInt16, key: PeerRequest.Key)] = []

    init(for purpose: PeerRequest.Purpose, timeout: Duration) {
        self.purpose = purpose
        self.timeout = timeout
    }

    /// Whether the watermarks cover every member that may have accepted writes.
    func isCurrent(at replica: Replica) -> Bool {
        watermarks.ownership === replica.ownership && !replica.isPlacementDue
            && replica.completeness.absentees.isEmpty
    }

    /// Begins anew if the ownership has changed; returns whether it has.
    @discardableResult
    mutating func follow(_ ownership: Ownership, over rpc: inout PeerRPC) -> Bool {
        guard watermarks.ownership !== ownership else { return false }
        for request in exchange(&requests, with: []) { rpc.take(request.key) }
        // What a member wrote while it was away is in no outbox.
        let wasAnyLost = ownership.outboxes.contains { $0.map { $0.lostAt != .zero } ?? false }
        watermarks = GatheredWatermarks(ownership, needsComparison: wasAnyLost)
        return true
    }

    /// Asks the members whose watermarks do not reach `stamp`, unless they have yet to answer.
    mutating func ask(upTo stamp: HybridTimestamp, over rpc: inout PeerRPC, at now: Moment) {
        let (placedAt, needsComparison) = (watermarks.placedAt, watermarks.needsComparison)
        for member in watermarks.missing(upTo: stamp) where !requests.contains(where: { $0.member == member })
        {
            let request = rpc.ask(
                watermarks.ownership.addresses[Int(member)], kind: DataKind.watermark, purpose: purpose,
                at: now
            ) {
                $0.write(placedAt.packed)
                $0.write(UInt8(needsComparison ? 1 : 0))
            }
            guard let request else { continue }
            requests.append((member, request))
            rpc.set(.request(request), at: now.instant + timeout)
        }
    }

    /// Takes a member's watermark, which is `nil` when the member cannot answer; returns whether there is news.
    mutating func receive(_ watermark: Watermark?, to request: PeerRequest.Key) -> Bool {
        guard let index = requests.firstIndex(where: { $0.key == request }) else { return false }
        let member = requests.remove(at: index).member
        guard let watermark else { return false }
        watermarks.receive(watermark, from: member)
        return true
    }
}
