import GridSimulatedCluster

/// What a run came to, in numbers.
package struct Outcomes: Hashable, Sendable {
    /// In the order of the measures; `nil` where there was nothing to measure.
    private var values: [Int?]

    package init() {
        values = Measure.allCases.map { _ in nil }
    }

    package subscript(measure: Measure) -> Int? {
        get { values[measure.position] }
        set { values[measure.position] = newValue }
    }

    /// A measure that is not as expected.
    package struct Miss: Hashable, Sendable {
        package let measure: Measure
        /// Whether there was anything to measure.
        package let isMeasured: Bool
    }

    /// What is not as expected.
    package func misses(of expectations: Expectations) -> [Miss] {
        Measure.allCases.compactMap { measure in
            guard let bound = expectations[measure] else { return nil }
            guard let value = self[measure] else { return Miss(measure: measure, isMeasured: false) }
            return bound.contains(value) ? nil : Miss(measure: measure, isMeasured: true)
        }
    }

    /// What is not as expected, a sentence for each.
    package func failures(of expectations: Expectations) -> [String] {
        misses(of: expectations).map { miss in
            let bound = expectations[miss.measure]?.spelling(miss.measure.exactText) ?? ""
            let outcome = self[miss.measure].map { "is \(miss.measure.text(of: $0))" }
            return "\(miss.measure.rawValue) was expected to be \(bound), but "
                + (outcome ?? "there was nothing to measure")
        }
    }

    /// All numbers, each with its name, and with an exclamation mark if it is not as expected; equally wide.
    package func cells(expecting expectations: Expectations) -> [String] {
        shownMeasures(expecting: expectations).map { measure in
            let isMissed = expectations[measure].map { bound in
                self[measure].map { !bound.contains($0) } ?? true
            }
            let value = self[measure].map(measure.text) ?? "-"
            return "\(measure.rawValue) \(value)\(isMissed == true ? " !" : "")".padded(to: 30)
        }
    }

    /// All numbers in a table for people, with what was expected of them and what they mean.
    package func lines(expecting expectations: Expectations) -> [String] {
        shownMeasures(expecting: expectations).map { measure in
            let value = self[measure].map(measure.text) ?? "-"
            let line = "  " + measure.rawValue.padded(to: 21) + value
            let expected = expectations[measure].map { "expected: \($0.spelling(measure.exactText)). " } ?? ""
            return line.padded(to: 36) + expected + measure.documentation
        }
    }

    private func shownMeasures(expecting expectations: Expectations) -> [Measure] {
        Measure.allCases.filter { !$0.needsZones || self[.crossZoneBytes] != nil || expectations[$0] != nil }
    }
}

/// How many of several things are of a kind.
package struct Share: Hashable, Sendable {
    package private(set) var count = 0
    package private(set) var total = 0

    package init() {}

    package mutating func add(_ belongs: Bool) {
        total += 1
        if belongs { count += 1 }
    }

    /// `nil` of nothing.
    package var partsPerMillion: Int? { total == 0 ? nil : count * 1_000_000 / total }
}

extension String {
    /// The text with blanks behind it, and one at least.
    func padded(to width: Int) -> String {
        self + String(repeating: " ", count: max(1, width - count))
    }
}
