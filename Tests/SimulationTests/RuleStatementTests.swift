import GridSimulator
import Testing

@testable import GridSimulatedCluster

@Suite("The wording of rules")
struct RuleStatementTests {
    @Test("Replay files and traces name a rule as released versions did")
    func storedNames() {
        let released: [(Violation.Rule, String)] = [
            (.clock, "a node's stamps only grow, and stay near its wall clock"),
            (.provenance, "an entry keeps the stamp that it was given, wherever it goes"),
            (.value, "every value that is read was written to that key"),
            (.expiry, "nothing is served past its expiry"),
            (.survival, "an acknowledged write stays while a node that held it stays"),
            (.comeback, "what all owners have replaced or deleted does not come back"),
            (.monotony, "a replica never goes back to an older version"),
            (.recency, "while nothing changes, overlapping quorums see acknowledged writes"),
            (.copies, "an acknowledged write has the copies that were asked for, and owners hold them"),
            (.staleness, "an answer of a proven age misses no write from before"),
            (.token, "a read that names a write gets nothing older"),
            (.majority, "who was always with most members gives nothing up"),
            (.miss, "an unreachable owner is never a miss"),
            (.deadline, "every operation ends within its deadline"),
            (.unknownAnswer, "every answer belongs to one operation"),
            (.falseDeath, "nobody who is reachable is declared dead"),
            (.incarnation, "only a member itself raises its incarnation"),
            (.agreement, "all members come to the same view and the same placement"),
            (.convergence, "all owners of a key come to hold the same version"),
            (.digest, "any two owners of a slot come to the same digest"),
            (.repair, "owners that are the same repair nothing"),
            (.leftover, "who does not own a key any more comes to forget it"),
            (.availability, "after everything has settled, every node answers rightly"),
            (.drained, "outboxes drain"),
            (.forgotten, "an outbox forgets nothing that an owner misses"),
            (.flood, "no message causes many"),
            (.bounded, "queues and connections stay bounded"),
            (.stability, "connections stay while the network is healthy"),
            (.expectation, "the run comes to what the scenario expects"),
            (.endlessRun, "the world comes to rest"),
        ]

        for (rule, name) in released { #expect(rule.rawValue == name) }
    }

    @Test("No two rules read the same in a report")
    func statements() {
        #expect(Set(Violation.Rule.allCases.map(\.statement)).count == Violation.Rule.allCases.count)
    }
}
