/// How well this node itself works, by what it should have heard and did not.
///
/// A node that is slow, or whose network is, takes others for dead. So it probes less often and waits longer the worse
/// its own health is.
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

    /// An answer came in time.
    package mutating func improve() { score = max(0, score - 1) }

    /// `count` things should have happened and did not.
    package mutating func worsen(by count: Int = 1) { score = min(Self.worstScore, score + count) }
}
