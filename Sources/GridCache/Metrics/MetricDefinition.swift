/// A metric with its series, and how they are read from a `Snapshot`.
package struct MetricDefinition<Snapshot>: Sendable {
    package let name: String
    package let kind: MetricKind
    /// The help text, in one sentence.
    package let help: String
    /// The names of the labels.
    package let labels: [String]
    package let samples: @Sendable (Snapshot) -> [MetricSample]

    /// One series without labels.
    package init(
        _ kind: MetricKind, _ name: String, _ help: String,
        _ value: @escaping @Sendable (Snapshot) -> MetricValue
    ) {
        self.init(kind, name, help, labels: []) { [MetricSample(labels: [], value: value($0))] }
    }

    /// A series for each value of a label.
    package init(
        _ kind: MetricKind, _ name: String, by label: String, _ help: String,
        _ values: @escaping @Sendable (Snapshot) -> [(String, MetricValue)]
    ) {
        self.init(kind, name, help, labels: [label]) { snapshot in
            values(snapshot).map { MetricSample(labels: [(label, $0.0)], value: $0.1) }
        }
    }

    /// Series that have all of `labels`.
    package init(
        _ kind: MetricKind, _ name: String, _ help: String, labels: [String],
        _ samples: @escaping @Sendable (Snapshot) -> [MetricSample]
    ) {
        self.name = name
        self.kind = kind
        self.help = help
        self.labels = labels
        self.samples = samples
    }

    /// The same metric, read from a snapshot that contains its own.
    package func reading<Whole>(_ part: @escaping @Sendable (Whole) -> Snapshot) -> MetricDefinition<Whole> {
        MetricDefinition<Whole>(kind, name, help, labels: labels) { [samples] in samples(part($0)) }
    }
}

extension Duration {
    /// The seconds as a decimal fraction.
    package var secondsText: String {
        let (seconds, attoseconds) = components
        let nanoseconds = String(1_000_000_000 + attoseconds / 1_000_000_000).dropFirst()
        guard let last = nanoseconds.lastIndex(where: { $0 != "0" }) else { return "\(seconds)" }
        return "\(seconds).\(nanoseconds[...last])"
    }
}
