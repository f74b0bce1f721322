import GridDeterminism
import Testing

@testable import GridSidecar

@Suite("Clients whose replies back up")
struct BacklogPolicyTests {
    /// The verdicts of looks that are one second apart, under a limit of 100 bytes.
    private func verdicts(sent: [Int], backlog: Int, isAffordable: Bool = true) -> [BacklogPolicy.Verdict] {
        var policy = BacklogPolicy(limitInBytes: 100)
        return sent.enumerated().map { second, sent in
            policy.judge(
                sentByteCount: sent, backlogByteCount: backlog, isAffordable: isAffordable,
                at: Instant(nanoseconds: 0) + .seconds(second)
            )
        }
    }

    @Test("A client that reads sets the pace, whatever its backlog", arguments: [100, 101])
    func reading(backlog: Int) {
        #expect(verdicts(sent: [1, 2, 3, 4, 5], backlog: backlog) == [.wait, .wait, .wait, .wait, .wait])
    }

    @Test("Within the limit the requests of a client that does not read run, until it reads again")
    func runningAhead() {
        #expect(
            verdicts(sent: [1, 1, 1, 1, 2], backlog: 100) == [.wait, .runAhead, .runAhead, .runAhead, .wait])
    }

    @Test("They wait while the node cannot afford their replies")
    func unaffordable() {
        #expect(verdicts(sent: [1, 1, 1], backlog: 100, isAffordable: false) == [.wait, .wait, .wait])
    }

    @Test("Above the limit a client is closed three seconds after it last read")
    func closing() {
        #expect(
            verdicts(sent: [1, 1, 2, 2, 2, 2], backlog: 101) == [.wait, .wait, .wait, .wait, .wait, .close])
    }
}
