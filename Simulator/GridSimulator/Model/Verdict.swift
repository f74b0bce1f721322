import GridSimulatedCluster

/// What one rule says of one case.
struct Verdict: Hashable {
    enum Outcome: Hashable {
        case held
        /// The answer is not that of the sequential model, and the contract allows it for this key.
        case excused
        case violated(String)
    }

    let rule: Violation.Rule
    let outcome: Outcome

    init(_ rule: Violation.Rule, _ outcome: Outcome = .held) {
        self.rule = rule
        self.outcome = outcome
    }
}
