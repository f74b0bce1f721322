package import GridIdentity
package import GridReplication

/// A structured log entry.
package struct LogEvent: Hashable, Sendable {
    /// A value of a field.
    package enum Value: Hashable, Sendable {
        case text(String)
        /// A whole number in decimal digits, of whatever size: epochs of peers take all 64 bits.
        case number(digits: String)
    }

    package let level: LogLevel
    /// What happened, as `subject.verb`.
    package let name: String
    /// The fields, in the order in which they are written.
    package private(set) var fields: [(name: String, value: Value)] = []

    package init(_ level: LogLevel, _ name: String) {
        self.level = level
        self.name = name
    }

    /// The event with one more field.
    package func with(_ name: String, _ text: some CustomStringConvertible) -> LogEvent {
        with(name, .text(text.description))
    }

    package func with(_ name: String, _ number: some BinaryInteger) -> LogEvent {
        with(name, .number(digits: number.description))
    }

    /// The line with the trace that it belongs to.
    package func with(_ trace: TraceContext) -> LogEvent {
        with("trace_id", trace.traceID).with("parent_id", trace.parentID)
    }

    private func with(_ name: String, _ value: Value) -> LogEvent {
        var copy = self
        copy.fields.append((name, value))
        return copy
    }

    package static func == (left: LogEvent, right: LogEvent) -> Bool {
        left.level == right.level && left.name == right.name
            && left.fields.elementsEqual(right.fields) { $0.name == $1.name && $0.value == $1.value }
    }

    package func hash(into hasher: inout Hasher) {
        hasher.combine(name)
    }
}
