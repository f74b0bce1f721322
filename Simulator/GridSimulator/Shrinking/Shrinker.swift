import GridDeterminism
import GridSimulatedCluster

/// Makes a failing run as small as it still fails: fewer faults, then fewer nodes, requests and less time.
///
/// Every decision of a run has an address of its own, so what is taken away does not change the rest. A candidate
/// counts when it violates the same rule first; when that is about what the scenario expects, the same measure has to miss its
/// bound in the same way, so that a run does not count in which there is nothing left to measure.
///
/// Source: Zeller, Hildebrandt, "Simplifying and Isolating Failure-Inducing Input" (IEEE TSE 2002), algorithm ddmin.
package struct Shrinker {
    /// The smallest scenario so far.
    package private(set) var scenario: Scenario
    /// How many candidates were run.
    package private(set) var runCount = 0
    /// What happened in the smallest run so far.
    package private(set) var report: SimulationReport

    private let seed: UInt64
    private let failure: Failure
    private let isOver: () -> Bool
    private let keep: (SimulationReport) -> Void

    /// What has to be the same in a smaller run.
    private struct Failure {
        private let rule: Violation.Rule
        /// The first of the measures that are not as expected, when that is what failed.
        private let miss: Outcomes.Miss?

        /// `nil` of a run that passed.
        init?(of report: SimulationReport) {
            guard let rule = report.violations.first?.rule else { return nil }
            self.rule = rule
            miss = rule == .expectation ? report.misses.first : nil
        }

        func isRepeated(by report: SimulationReport) -> Bool {
            report.violations.first?.rule == rule && miss.map(report.misses.contains) ?? true
        }
    }

    /// Starts from a run that fails; `nil` when it passes.
    ///
    /// `isOver`: asked before each run, whether to stop with what has been reached. `keep`: called with each run that is smaller than
    /// all before, and with the first one.
    package init?(
        _ scenario: Scenario, seed: UInt64, isOver: @escaping () -> Bool,
        keep: @escaping (SimulationReport) -> Void = { _ in }
    ) {
        self.scenario = scenario.materialized(seed: seed)
        self.seed = seed
        self.isOver = isOver
        self.keep = keep
        report = World(self.scenario, seed: seed).run()
        guard let failure = Failure(of: report) else { return nil }
        self.failure = failure
        keep(report)
    }

    /// Takes away whatever can be; calls `tell` after each kind of thing.
    package mutating func shrink(_ tell: (Shrinker) -> Void) {
        shorten()
        // The fewer nodes there are, the less time each further run takes.
        removeNodes()
        tell(self)
        removeFaults()
        tell(self)
        removeNodes()
        tell(self)
        removeRequests()
        tell(self)
        shorten()
        removeFaults()
        tell(self)
    }

    /// Makes `candidate` the smallest scenario if it fails in the same way.
    private mutating func accept(_ candidate: Scenario) -> Bool {
        guard !isOver(), !candidate.presentNodes.isEmpty else { return false }
        runCount += 1
        let result = World(candidate, seed: seed).run()
        guard failure.isRepeated(by: result) else { return false }
        (scenario, report) = (candidate, result)
        keep(result)
        return true
    }

    private mutating func removeFaults() {
        minimize(scenario.timeline) { scenario, timeline in scenario.timeline = timeline }
    }

    /// Leaves nodes away, with the faults that are about them alone.
    ///
    /// The others keep their names, their clients and their luck. In the end those behind the last one are forgotten, if
    /// the run bears that its clients are divided anew.
    private mutating func removeNodes() {
        let present = minimize(scenario.presentNodes) { scenario, present in
            scenario.absentNodes = (0..<scenario.nodeCount).filter { !present.contains($0) }
            scenario.timeline = scenario.timeline.compactMap { timed in
                timed.fault.limited(to: present).map { TimedFault(at: timed.at, $0) }
            }
        }
        guard let last = present.last, last + 1 < scenario.nodeCount else { return }
        var candidate = scenario
        candidate.nodeCount = last + 1
        candidate.absentNodes.removeAll { $0 > last }
        candidate.replicaCount = min(candidate.replicaCount, candidate.nodeCount)
        _ = accept(candidate)
    }

    /// Removes whole clients first, then ranges of requests.
    private mutating func removeRequests() {
        let counts = report.requestCounts
        let spans =
            scenario.workload.selection?.spans
            ?? counts.indices.filter { counts[$0] > 0 }.map { client in
                RequestSelection.Span(client: client, numbers: 0...counts[client] - 1)
            }
        var kept = spans
        var halves = spans
        repeat {
            kept = minimize(halves) { scenario, spans in scenario.workload.selection = RequestSelection(spans)
            }
            halves = kept.flatMap(\.halves)
        } while halves.count > kept.count && !isOver()
    }

    /// Ends the clients and the faults when the rule was violated, and the run with them if it is not about what follows.
    private mutating func shorten() {
        let end = report.endedAt.elapsed(since: .zero)
        if end < scenario.duration {
            var candidate = scenario
            candidate.duration = .seconds(Int64(end.components.seconds) + 1)
            candidate.timeline.removeAll { $0.at > candidate.duration }
            _ = accept(candidate)
        }
        guard scenario.settleTime > .zero else { return }
        var candidate = scenario
        candidate.settleTime = .zero
        candidate.timeline.removeAll { $0.at > candidate.duration }
        _ = accept(candidate)
    }

    /// Removes ever smaller parts of a list, as long as the run still fails without them.
    ///
    /// - Returns: what is left of the list.
    @discardableResult
    private mutating func minimize<Element>(
        _ whole: [Element], _ put: (inout Scenario, [Element]) -> Void
    ) -> [Element] {
        var elements = whole
        var partCount = 1
        while !elements.isEmpty, !isOver() {
            let size = max(1, elements.count / partCount)
            var start = 0
            var hasRemoved = false
            while start < elements.count, !isOver() {
                var rest = elements
                rest.removeSubrange(start..<min(start + size, elements.count))
                var candidate = scenario
                put(&candidate, rest)
                if accept(candidate) {
                    elements = rest
                    hasRemoved = true
                } else {
                    start += size
                }
            }
            if size == 1, !hasRemoved { break }
            if size > 1 { partCount = min(partCount * 2, max(1, elements.count)) }
        }
        return elements
    }
}

extension SimulationReport {
    fileprivate var misses: [Outcomes.Miss] { outcomes.misses(of: scenario.expectations) }
}

extension RequestSelection.Span {
    /// The span in two, if it has more than one request.
    fileprivate var halves: [RequestSelection.Span] {
        guard numbers.count > 1 else { return [self] }
        let middle = numbers.lowerBound + numbers.count / 2
        return [
            RequestSelection.Span(client: client, numbers: numbers.lowerBound...middle - 1),
            RequestSelection.Span(client: client, numbers: middle...numbers.upperBound),
        ]
    }
}
