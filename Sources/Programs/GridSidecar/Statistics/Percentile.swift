/// A latency percentile that `INFO latencystats` reports.
struct Percentile: Hashable, Sendable, LosslessStringConvertible {
    static let standard = [500_000, 990_000, 999_000].map(Percentile.init(perMillion:))

    let perMillion: Int

    private init(perMillion: Int) { self.perMillion = perMillion }

    /// Reads a number from 0 to 100.
    init?(_ text: String) {
        guard let percentage = Double(text), (0...100).contains(percentage) else { return nil }
        perMillion = Int((percentage * 10_000).rounded())
    }

    var description: String {
        perMillion.isMultiple(of: 10_000) ? "\(perMillion / 10_000)" : "\(Double(perMillion) / 10_000)"
    }
}
