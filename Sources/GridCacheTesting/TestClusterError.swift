internal import GridSimulatedCluster

/// A failure of a test cluster.
@nonexhaustive
public enum TestClusterError: Error, Hashable, Sendable {
    /// The cluster did not settle within that virtual time: one sentence for each disagreement, and the
    /// last lines of the event log.
    case notSettled(after: Duration, disagreements: [String], account: [String])
    /// An invariant was violated, which is a defect of GridCache.
    case violated(rule: String, details: String)
}

extension TestClusterError: CustomStringConvertible {
    /// The disagreements with the latest events, or the violated invariant.
    public var description: String {
        switch self {
        case .notSettled(let timeout, let disagreements, let account):
            """
            the cluster has not settled after \(timeout):
            \(disagreements.map { "  - \($0)" }.joined(separator: "\n"))
            latest events, in virtual seconds:
            \(account.joined(separator: "\n"))
            """
        case .violated(let rule, let details):
            "invariant violated (\(Violation.Rule(rawValue: rule)?.statement ?? rule)): \(details)"
        }
    }
}
