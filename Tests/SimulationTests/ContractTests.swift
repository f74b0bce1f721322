import GridDeterminism
import GridReplication
import Testing

@testable import GridSimulatedCluster
@testable import GridSimulator

@Suite("Fault windows")
struct FaultWindowTests {
    private static func second(_ count: Int) -> Instant { .zero + .seconds(count) }

    @Test("A cluster is healthy after its start, through joins and leaves, and once a fault has healed")
    func health() {
        var windows = FaultWindows(lastStart: Self.second(1))
        windows.noteReshaping(at: Self.second(7))
        #expect(!windows.isHealthy(since: Self.second(5)))
        #expect(windows.isHealthy(since: Self.second(6)))

        windows.noteFault(until: Self.second(10))
        #expect(!windows.isHealthy(since: Self.second(39)))
        #expect(windows.isHealthy(since: Self.second(40)))
    }

    @Test("A silent member is the only fault until a second one falls silent")
    func silence() {
        var windows = FaultWindows(lastStart: .zero)
        windows.noteSilence(of: 2, from: Self.second(10), until: Self.second(12))
        #expect(!windows.isHealthy(since: Self.second(11)))
        #expect(windows.soleSilentMember(since: Self.second(11)) == 2)

        windows.noteSilence(of: 1, from: Self.second(11), until: Self.second(12))
        #expect(windows.soleSilentMember(since: Self.second(11)) == nil)
    }
}

@Suite("Errors that the contract forbids")
struct ServiceCheckerTests {
    private static let timeout = OperationFailure.timedOut(answered: 0, required: 1, silent: [])

    private func violated(
        _ failure: OperationFailure, _ concern: WriteConcern = .one,
        _ circumstances: ServiceChecker.Circumstances
    ) -> Violation.Rule? {
        let call = ClientCall.request(
            .update(EntryUpdate(key: [1], value: .delete), concern: concern), keys: [0])
        guard let verdict = ServiceChecker().check(call, failure: failure, circumstances),
            case .violated = verdict.outcome
        else { return nil }
        return verdict.rule
    }

    @Test("A healthy cluster refuses a request only at a node that is starting or leaving")
    func healthy() {
        #expect(violated(Self.timeout, .one, .init(isReshaping: true)) == .service)
        #expect(violated(.notReady, .one, .init()) == .service)
        #expect(violated(.notReady, .one, .init(isJoining: true)) == nil)
        #expect(violated(.shuttingDown, .one, .init(isLeaving: true)) == nil)
    }

    @Test("One silent owner may fail a write that needs all owners, but not one that needs any")
    func silentOwner() {
        let circumstances = ServiceChecker.Circumstances(isHealthy: false, isOneOwnerSilent: true)

        #expect(violated(Self.timeout, .one, circumstances) == .standIn)
        #expect(violated(Self.timeout, .all, circumstances) == nil)
        #expect(violated(Self.timeout, .one, .init(isHealthy: false)) == nil)
    }
}

@Suite("Counts of checked and excused cases")
struct RuleCoverageTests {
    private var ample: RuleCoverage {
        var coverage = RuleCoverage()
        for rule in Violation.Rule.allCases { coverage[rule, isHealthy: true].checked = 9_500 }
        return coverage
    }

    @Test("A rule that checks too few cases fails a swarm that is large enough to tell")
    func minimum() {
        var coverage = ample
        #expect(coverage.shortcomings(ofRunCount: 50) == [])

        coverage[.flush, isHealthy: true].checked = 49
        #expect(coverage.shortcomings(ofRunCount: 50) == ["flush checked 49 cases, fewer than 50"])
        #expect(coverage.shortcomings(ofRunCount: 49) == [])
    }

    @Test("The rule about misses must excuse less than 5 % of its cases outside fault windows")
    func excuses() {
        var coverage = ample
        coverage[.miss, isHealthy: false].excused = 100_000
        coverage[.miss, isHealthy: true].excused = 499
        #expect(coverage.shortcomings(ofRunCount: 50) == [])

        coverage[.miss, isHealthy: true].excused = 500
        #expect(coverage.shortcomings(ofRunCount: 50).count == 1)
    }

    @Test("Sequences on a healthy cluster give the rules of the model their cases")
    func sequences() {
        var scenario = Scenario(name: "x")
        scenario.replicaCount = 2
        scenario.virtualNodeCount = 16
        (scenario.duration, scenario.settleTime) = (.seconds(9), .zero)
        scenario.workload.beginning = .seconds(6)
        scenario.workload.clientCount = 0
        scenario.workload.sequences = Sequences()
        scenario.workload.sequences?.flushInterval = .milliseconds(500)
        scenario.workload.sequences?.listingInterval = .milliseconds(500)

        let report = World(scenario, seed: 1).run()

        #expect(report.violations == [])
        for rule in [.order, .conditional, .ownWrites, .existence, .presence, .flush, .service]
            as [Violation.Rule]
        {
            #expect(report.coverage[rule].checked > 10, "\(rule)")
        }
    }
}
