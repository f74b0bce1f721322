/// A score of this node's own health, based on the replies that it expected and missed.
///
/// A node that is slow, or has a slow network, mistakes healthy members for dead. So the worse its score is, the less often
/// it probes and the longer it waits.
///
/// Source: Dadgar, Phillips, Currey, "Lifeguard: Local Health Awareness for More Accurate Failure Detection" (2018),
/// section IV-A.
package struct LocalHealth: Hashable, Sendable {
    /// The worst score.
    package static let worstScore = 8

    /// 0 for a healthy node.
    package private(set) var score = 0

    package init() {}

    /// By how much intervals and timeouts are longer than configured.
    package var multiplier: Int { score + 1 }

    /// Lowers the score, because a reply arrived in time.
    package mutating func improve() { score = max(0, score - 1) }

    /// Raises the score by `count` signs of trouble, such as missed replies.
    package mutating func worsen(by count: Int = 1) { score = min(Self.worstScore, score + count) }
}
