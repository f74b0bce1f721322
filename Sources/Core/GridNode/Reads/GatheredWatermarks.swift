import GridPlacement
import GridReplication
import GridVersioning

/// What the other members have told this node about the writes that they have for it, under one ownership.
///
/// A member counts when it places the slots as this node does, and when nothing is on its way any more that was sent before
/// the latest of them did. It has also compared since what it holds of this node's slots: a member that is gone may have told
/// only some of the owners, or one that is none.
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

    /// When the last member placed the slots so, as far as is known.
    var placedAt: HybridTimestamp { watermarks.reduce(ownership.placedAt) { max($0, $1.placedAt) } }

    mutating func receive(_ watermark: Watermark, from member: UInt16) {
        watermarks[Int(member)] = watermark
    }

    /// The members without whom nobody can say that this node has every write up to `stamp`.
    func missing(upTo stamp: HybridTimestamp) -> [UInt16] {
        let placedAt = placedAt
        return ownership.others.filter { member in
            let watermark = watermarks[Int(member)]
            return watermark.placement != ownership.table.fingerprint
                || watermark.delivered < max(stamp, placedAt)
                || needsComparison && watermark.compared < placedAt
        }
    }

    /// Up to which stamp this node has every write; `nil` while that is not known of everybody.
    var completeUpTo: HybridTimestamp? {
        guard missing(upTo: .zero).isEmpty else { return nil }
        // A node that is alone has everything.
        return ownership.others.map { watermarks[Int($0)].delivered }.min() ?? HybridTimestamp(packed: .max)
    }
}
