/// The severity of a log event.
package enum LogLevel: String, Hashable, Sendable, CaseIterable, Comparable {
    case debug, info, warn, error

    /// Whether `left` is less important.
    package static func < (left: LogLevel, right: LogLevel) -> Bool {
        guard let first = allCases.firstIndex(of: left), let second = allCases.firstIndex(of: right)
        else { preconditionFailure("a level is among all levels") }
        return first < second
    }
}
