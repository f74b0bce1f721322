/// Which of day and month comes first in a date such as `3/4/2026`.
package enum DateOrder: String, CaseIterable, Sendable {
    case dayFirst = "dmy"
    case monthFirst = "mdy"
}

/// Reads the times of one trace that end their date with the year: `3/4/2026 10:00:00`, `3/4/26 1:05 PM` or `04.03.2026 10:00`.
///
/// Only the time between rows matters. So the order of day and month is needed only when the date changes, and a later row may prove it.
struct LocalDates {
    private struct Date: Equatable {
        let (first, second, year): (Int, Int, Int)

        /// Since 1970; `nil` if there is no such day.
        func dayCount(in order: DateOrder) -> Int? {
            let (day, month) = order == .dayFirst ? (first, second) : (second, first)
            guard (1...12).contains(month), day >= 1 else { return nil }
            let count = CalendarText.dayCount(year: year, month: month, day: day)
            return count < CalendarText.dayCount(year: year + month / 12, month: month % 12 + 1, day: 1)
                ? count : nil
        }
    }

    static let remedy = "give --date-order dmy or mdy"

    /// The order that was given, or that the rows have proven.
    private var known: DateOrder?
    /// The order by which rows were read before that.
    private var assumed: DateOrder?
    private var start: (date: Date, dayCount: Int)?

    init(order: DateOrder? = nil) { known = order }

    /// Whether the times depend on an order that no row has proven.
    var isAmbiguous: Bool { known == nil && assumed != nil }

    /// Since 1970; `nil` for a text of another form.
    mutating func nanoseconds(of text: ArraySlice<UInt8>) throws(LineProblem) -> Int64? {
        let words = text.split(separator: UInt8(ascii: " "), maxSplits: 1)
        guard words.count == 2, let time = Self.time(words[1].trimmed) else { return nil }
        let isDotted = words[0].contains(UInt8(ascii: "."))
        let parts = words[0].split(separator: UInt8(ascii: isDotted ? "." : "/"))
        let numbers = parts.compactMap(\.wholeNumber)
        guard parts.count == 3, numbers.count == 3, numbers[0] < 32, numbers[1] < 32,
            parts[2].count == 2 || (1970...2200).contains(numbers[2])
        else { return nil }
        let date = Date(
            first: numbers[0], second: numbers[1], year: numbers[2] + (parts[2].count == 2 ? 2_000 : 0))
        // A date with dots always has the day first.
        if isDotted, known == nil { known = .dayFirst }
        guard let order = order(of: date), let dayCount = date.dayCount(in: order) else {
            throw LineProblem(
                "\(words[0].quoted) is no date, or does not have the order of day and month of the rows before; \(Self.remedy)"
            )
        }
        let start = start ?? (date, dayCount)
        self.start = start
        let shift = start.dayCount - (start.date.dayCount(in: order) ?? start.dayCount)
        return Int64(dayCount + shift) * 86_400_000_000_000 + time
    }

    private mutating func order(of date: Date) -> DateOrder? {
        if let known { return known }
        let steps = DateOrder.allCases.compactMap { order -> (order: DateOrder, dayCount: Int)? in
            guard let end = date.dayCount(in: order), let begin = (start?.date ?? date).dayCount(in: order)
            else { return nil }
            // A row may be a little early, but not by weeks.
            return end - begin >= -1 ? (order, end - begin) : nil
        }
        guard let nearest = steps.min(by: { $0.dayCount < $1.dayCount }) else { return nil }
        if steps.count == 1 {
            guard assumed ?? nearest.order == nearest.order else { return nil }
            known = nearest.order
        } else if assumed == nil, steps[0].dayCount != steps[1].dayCount {
            assumed = nearest.order
        }
        return known ?? assumed ?? nearest.order
    }

    /// Nanoseconds since midnight of `H:MM`, with seconds and `AM` or `PM` or without.
    private static func time(_ text: ArraySlice<UInt8>) -> Int64? {
        let half = ["am", "pm"].firstIndex(of: text.suffix(2).lowercasedText)
        let clock = half == nil ? text : text.dropLast(2).trimmed
        let digits = clock.prefix(while: \.isDigit)
        guard var hour = digits.wholeNumber, hour < (half == nil ? 24 : 13) else { return nil }
        if let half { hour = hour % 12 + 12 * half }
        let rest = clock.dropFirst(digits.count)
        let seconds = rest.count == 3 ? Array(":00".utf8) : []
        return CalendarText(ArraySlice("\(hour < 10 ? "0" : "")\(hour)".utf8) + rest + seconds)?.nanoseconds
    }
}
