import GridPlacement
import GridReplication
import GridVersioning

/// The watermarks that the other members have sent this node under one ownership.
///
/// A member's watermark counts when the member has this node's placement, and has delivered its writes up to the time when the
/// last member adopted that placement. The member must also have compared its copies of this node's slots since then, because a
/// member that is gone may have sent a write to only some owners, or to a node that is not an owner.
struct GatheredWatermarks: Sendable {
    let ownership: Ownership
    /// Whether the comparison is required.
    let needsComparison: Bool
    private var watermarks: [Watermark]

    init(_ ownership: Ownership, needsComparison: Bool = true) {
        self.ownership = ownership
        self.needsComparison = needsComparison
        watermarks = [Watermark](repeating: .none, count: ownership.table.members.count)
    }

    /// When the last member adopted this placement, as far as this node knows.
    var placedAt: HybridTimestamp { watermarks.reduce(ownership.placedAt) { max($0, $1.placedAt) } }

    mutating func receive(_ watermark: Watermark, from member: UInt16) {
        watermarks[Int(member)] = watermark
    }

    /// The members whose watermarks do not yet prove that this node has every write up to `stamp`.
    func missing(upTo stamp: HybridTimestamp) -> [UInt16] {
        let placedAt = placedAt
        return ownership.others.filter { member in
            let watermark = watermarks[Int(member)]
            return watermark.placement != ownership.table.fingerprint
                || watermark.delivered < max(stamp, placedAt)
                || needsComparison && watermark.compared < placedAt
        }
    }

    /// Up to which stamp this node has every write; `nil` until the watermarks of all members count.
    var completeUpTo: HybridTimestamp? {
        guard missing(upTo: .zero).isEmpty else { return nil }
        // A node that is alone has everything.
        return ownership.others.map { watermarks[Int($0)].delivered }.min() ?? HybridTimestamp(packed: .max)
    }
}
