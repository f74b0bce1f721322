/// The result of parsing the count of an array or the length of a bulk string.
enum NumberLine {
    case number(Int, end: Int)
    case incomplete
    case invalid

    /// Reads the number of a line `number CRLF`: at most ten digits, which is above every limit.
    static func read(in received: Span<UInt8>, from start: Int) -> NumberLine {
        // Nearly all numbers have one digit.
        if start + 2 < received.count, received[start + 1] == UInt8(ascii: "\r"),
            received[start + 2] == UInt8(ascii: "\n"), received[start] &- UInt8(ascii: "0") < 10
        {
            return .number(Int(received[start] &- UInt8(ascii: "0")), end: start + 3)
        }
        let isNegative = start < received.count && received[start] == UInt8(ascii: "-")
        let firstDigit = isNegative ? start + 1 : start
        var magnitude = 0
        var index = firstDigit
        while index < received.count {
            let digit = received[index] &- UInt8(ascii: "0")
            guard digit < 10 else { break }
            guard index - firstDigit < 10, index == firstDigit || magnitude > 0 else { return .invalid }
            magnitude = magnitude * 10 + Int(digit)
            index += 1
        }
        guard index < received.count else { return .incomplete }
        guard received[index] == UInt8(ascii: "\r"), index > firstDigit, !isNegative || magnitude > 0 else {
            return .invalid
        }
        guard index + 1 < received.count else { return .incomplete }
        guard received[index + 1] == UInt8(ascii: "\n") else { return .invalid }
        return .number(isNegative ? -magnitude : magnitude, end: index + 2)
    }

    /// The number and where its line ends; `nil` when it has not arrived completely.
    func value(
        orThrow error: RESPProtocolError
    ) throws(RESPProtocolError) -> (number: Int, end: Int)? {
        switch self {
        case .number(let number, let end): return (number, end)
        case .incomplete: return nil
        case .invalid: throw error
        }
    }
}
