/// How many reads reach the origin, in steady state and during incidents.
struct OriginLoad: Sendable {
    struct Course: Sendable {
        /// `nil` for the steady state.
        let incident: Incident?
        /// Reads per second in each window after the warm-up.
        let rates: [Double]
        /// How many more reads than in steady state.
        let extraReadCount: Double
        let isComplete: Bool

        var peak: Double { rates.max() ?? 0 }

        var title: String { incident?.title ?? "steady state" }
    }

    /// With fewer sampled misses in a window, its rate is mostly chance.
    private static let leastSampledCount = 100.0

    let readsPerSecond: Double
    let steadyReadsPerSecond: Double
    /// Over how many seconds a peak is averaged.
    let windowSeconds: Int
    /// The steady state first.
    let courses: [Course]

    /// `readCount`, `milliseconds`: what follows the warm-up.
    init(
        steady: Replay.Outcome, incidents: [(Incident, Replay.Outcome)], readCount: Double,
        milliseconds: Int64
    ) {
        let (seconds, secondCount) = (
            max(1, Double(milliseconds) / 1_000), max(1, Int((milliseconds + 100) / 1_000))
        )
        readsPerSecond = readCount / seconds
        let rate = readsPerSecond * (1 - steady.hitRatio.steady)
        let windows = [1, 2, 5, 10, 30, 60].filter { $0 <= secondCount }
        let window =
            windows.first { steady.scale == 1 || rate * steady.scale * Double($0) >= Self.leastSampledCount }
            ?? windows.last ?? 1
        let watchedCount = min(secondCount, max(1, incidents.map(\.1.originReads.count).max() ?? 1))
        func course(_ incident: Incident?, _ outcome: Replay.Outcome) -> Course {
            let reads = Array(outcome.originReads.prefix(watchedCount))
            let rates = stride(from: 0, through: reads.count - window, by: window).map {
                reads[$0..<$0 + window].reduce(0, +) / Double(window)
            }
            return Course(
                incident: incident, rates: rates,
                extraReadCount: max(
                    0, reads.reduce(0, +) - steady.originReads.prefix(reads.count).reduce(0, +)),
                isComplete: outcome.isComplete)
        }
        (steadyReadsPerSecond, windowSeconds) = (rate, window)
        courses = [course(nil, steady)] + incidents.map(course)
    }
}
