extension Int64 {
    /// Parses a number in canonical decimal form: no plus sign, no leading zeros, no spaces.
    package init?(decimal text: Span<UInt8>) {
        let isNegative = text.count > 0 && text[0] == UInt8(ascii: "-")
        let firstDigit = isNegative ? 1 : 0
        guard firstDigit < text.count, text.count - firstDigit <= 19 else { return nil }
        if text[firstDigit] == UInt8(ascii: "0") {
            guard text.count == 1 else { return nil }
        }
        var magnitude: UInt64 = 0
        for index in firstDigit..<text.count {
            let digit = text[index] &- UInt8(ascii: "0")
            guard digit < 10 else { return nil }
            // 19 digits are below 2^64.
            magnitude = magnitude &* 10 &+ UInt64(digit)
        }
        if isNegative {
            guard magnitude <= Int64.min.magnitude else { return nil }
            self = Int64(truncatingIfNeeded: 0 &- magnitude)
        } else {
            guard magnitude <= Int64.max.magnitude else { return nil }
            self = Int64(magnitude)
        }
    }
}
