import GridSimulator

/// A simulation that is to be run.
struct PlannedRun: Sendable {
    let scenario: Scenario
    let seed: UInt64
    /// What a person types to get the scenario.
    let path: String
}

/// Runs simulations, `jobCount` at a time.
///
/// `next` gives one after the other, until it has no more. `finished` hears of each run at once; `take` gets the reports
/// in the order in which the runs were given, and returns whether it wants more.
func runSimulations(
    jobCount: Int, next: () -> PlannedRun?, finished: (SeedResult) -> Void, take: (SimulationReport) -> Bool
) async {
    await withTaskGroup(of: (Int, CrashNotice, SeedResult).self) { group in
        var notices = CrashNotice.prepared(count: jobCount)
        var order = ReportOrder()
        var startedCount = 0
        var wantsMore = true
        for _ in 0..<jobCount { startNext() }
        while let (position, notice, result) = await group.next() {
            notice.clear()
            notices.append(notice)
            finished(result)
            for report in order.add(result.report, at: position) where wantsMore { wantsMore = take(report) }
            if wantsMore { startNext() }
        }

        func startNext() {
            guard let run = next(), let notice = notices.popLast() else { return }
            notice.note("gridsim: crashed while running: gridsim run \(run.path) --seed \(run.seed)")
            let position = startedCount
            startedCount += 1
            group.addTask {
                let start = ContinuousClock.now
                let report = World(run.scenario, seed: run.seed).run()
                return (position, notice, SeedResult(report: report, time: ContinuousClock.now - start))
            }
        }
    }
}

/// Puts reports back into the order of their runs, so that nothing depends on which job was faster.
private struct ReportOrder {
    private var next = 0
    /// What is ready too early.
    private var waiting: [Int: SimulationReport] = [:]

    /// Takes the report of a run; returns those whose turn it is now.
    mutating func add(_ report: SimulationReport, at position: Int) -> [SimulationReport] {
        waiting[position] = report
        var ready: [SimulationReport] = []
        while let report = waiting.removeValue(forKey: next) {
            ready.append(report)
            next += 1
        }
        return ready
    }
}
