import GridSimulatedCluster

/// What many runs of one scenario came to: the least, the median and the greatest number of each measure.
package struct OutcomeSpread: Sendable {
    /// In the order of the measures.
    private var values: [[Int]]

    package init() {
        values = Measure.allCases.map { _ in [] }
    }

    package mutating func add(_ outcomes: Outcomes) {
        for measure in Measure.allCases {
            if let value = outcomes[measure] { values[measure.position].append(value) }
        }
    }

    /// A table for people, without the measures of which there was nothing to measure.
    package var lines: [String] {
        let rows = Measure.allCases.compactMap { measure -> [String]? in
            let sorted = values[measure.position].sorted()
            guard let least = sorted.first, let greatest = sorted.last else { return nil }
            return [measure.rawValue] + [least, sorted[sorted.count / 2], greatest].map(measure.text)
        }
        guard !rows.isEmpty else { return [] }
        return ([["outcomes", "least", "median", "greatest"]] + rows).map { row in
            row[0].padded(to: 22) + row[1].padded(to: 18) + row[2].padded(to: 18) + row[3]
        }
    }
}
