/// A time in the notation of ISO 8601: `2026-01-31T12:00:00.25Z`, also with a blank for the `T`, an offset, or no date.
struct CalendarText {
    /// Since 1970, or since midnight without a date.
    let nanoseconds: Int64

    init?(_ bytes: ArraySlice<UInt8>) {
        var (rest, seconds) = (bytes, 0)
        func take(_ count: Int, before separators: String) -> Int? {
            guard rest.count >= count, let number = rest.prefix(count).wholeNumber else { return nil }
            rest = rest.dropFirst(count)
            guard !separators.isEmpty else { return number }
            return rest.popFirst().map(separators.utf8.contains) == true ? number : nil
        }
        if rest.dropFirst(2).first != UInt8(ascii: ":") {
            guard let year = take(4, before: "-/"), let month = take(2, before: "-/"),
                let day = take(2, before: "Tt "),
                (1970...2200).contains(year), (1...12).contains(month), (1...31).contains(day)
            else { return nil }
            seconds = Self.dayCount(year: year, month: month, day: day) * 86_400
        }
        guard let hour = take(2, before: ":"), let minute = take(2, before: ":"), hour < 24, minute < 60
        else { return nil }
        let digits = rest.prefix { $0.isDigit || $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: ",") }
        guard let second = DecimalText(digits), second.whole <= 60 else { return nil }
        rest = rest[digits.endIndex...].trimmed
        if !["", "z", "utc"].contains(rest.lowercasedText) {
            let sign = rest.removeFirst()
            guard "+-".utf8.contains(sign), let hours = take(2, before: "") else { return nil }
            guard let minutes = rest.isEmpty ? 0 : rest.drop(while: { $0 == UInt8(ascii: ":") }).wholeNumber,
                minutes < 60
            else { return nil }
            seconds += (hours * 60 + minutes) * (sign == UInt8(ascii: "+") ? -60 : 60)
        }
        nanoseconds =
            (Int64(seconds + hour * 3_600 + minute * 60) + second.whole) * 1_000_000_000 + second.billionths
    }

    /// Days since 1970, with years that begin in March so that leap days come last.
    static func dayCount(year: Int, month: Int, day: Int) -> Int {
        let (year, month) = month > 2 ? (year, month - 3) : (year - 1, month + 9)
        return year * 365 + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 + day - 719_469
    }
}
