/// A series that `/metrics` tells, or several that differ in their labels.
///
/// ``all`` is the one list of them; the answers and the reference are made from it.
package struct Metric: Sendable {
    /// What the numbers mean to Prometheus.
    enum Kind: String {
        /// Only grows, until the process ends.
        case counter
        case gauge
        case histogram
    }

    /// One series at one moment.
    struct Sample: Sendable {
        let labels: [(name: String, value: String)]
        let value: Value
    }

    enum Value: Sendable {
        /// A number as it is written.
        case number(String)
        case histogram(Histogram)

        static func count(_ count: some BinaryInteger) -> Value { .number("\(count)") }
        static func flag(_ flag: Bool) -> Value { .number(flag ? "1" : "0") }
        static func seconds(_ duration: Duration) -> Value { .number(duration.secondsText) }
    }

    package let name: String
    let kind: Kind
    /// One sentence.
    let help: String
    /// The names of the labels.
    let labels: [String]
    let samples: @Sendable (MetricSnapshot) -> [Sample]

    /// One series without labels.
    init(_ kind: Kind, _ name: String, _ help: String, _ value: @escaping @Sendable (MetricSnapshot) -> Value)
    {
        self.init(kind, name, help, labels: []) { [Sample(labels: [], value: value($0))] }
    }

    /// A series for each value of a label.
    init(
        _ kind: Kind, _ name: String, by label: String, _ help: String,
        _ values: @escaping @Sendable (MetricSnapshot) -> [(String, Value)]
    ) {
        self.init(kind, name, help, labels: [label]) { snapshot in
            values(snapshot).map { Sample(labels: [(label, $0.0)], value: $0.1) }
        }
    }

    /// Series that have all of `labels`.
    init(
        _ kind: Kind, _ name: String, _ help: String, labels: [String],
        _ samples: @escaping @Sendable (MetricSnapshot) -> [Sample]
    ) {
        self.name = name
        self.kind = kind
        self.help = help
        self.labels = labels
        self.samples = samples
    }
}

extension Duration {
    /// The seconds as a decimal fraction.
    var secondsText: String {
        let (seconds, attoseconds) = components
        let nanoseconds = String(1_000_000_000 + attoseconds / 1_000_000_000).dropFirst()
        guard let last = nanoseconds.lastIndex(where: { $0 != "0" }) else { return "\(seconds)" }
        return "\(seconds).\(nanoseconds[...last])"
    }
}
