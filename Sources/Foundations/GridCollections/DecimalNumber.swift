/// A decimal number with at most 20 digits before the point and 17 behind it.
///
/// Sums are exact, unlike those of binary fractions: 0.1 and 0.2 are 0.3.
package struct DecimalNumber: Hashable, Sendable {
    private static let fractionDigitCount = 17
    private static let unitsOfOne: Int128 = 100_000_000_000_000_000
    /// The greatest magnitude; two of them together fit into 128 bits.
    private static let maximumUnits = unitsOfOne * unitsOfOne * 1_000
    /// The longest text that is parsed as a number.
    package static let maximumTextByteCount = 256

    // Stored in two halves, because an `Int128` would align every request that can hold a number to 16 bytes.
    private let low: UInt64
    private let high: Int64

    /// The number in units of the last digit.
    private var units: Int128 { Int128(high) << 64 | Int128(low) }

    private init(units: Int128) {
        (low, high) = (UInt64(truncatingIfNeeded: units), Int64(units >> 64))
    }

    /// Parses text such as `10`, `-0.5`, `.5` or `5.0e3`, rounding it to 17 decimal places.
    package init?(_ text: Span<UInt8>) {
        guard (1...Self.maximumTextByteCount).contains(text.count) else { return nil }
        let isNegative = text[0] == UInt8(ascii: "-")
        var index = isNegative || text[0] == UInt8(ascii: "+") ? 1 : 0
        var digits: [UInt8] = []
        var pointPosition: Int?
        while index < text.count, text[index].lowercasedASCII != UInt8(ascii: "e") {
            if text[index] == UInt8(ascii: "."), pointPosition == nil {
                pointPosition = digits.count
            } else {
                let digit = text[index] &- UInt8(ascii: "0")
                guard digit < 10 else { return nil }
                digits.append(digit)
            }
            index += 1
        }
        guard !digits.isEmpty else { return nil }
        var exponent = 0
        if index < text.count {
            guard let number = Self.exponent(text.extracting((index + 1)...)) else { return nil }
            exponent = number
        }
        let shift = Self.fractionDigitCount + exponent - (digits.count - (pointPosition ?? digits.count))
        guard let magnitude = Self.units(of: digits, shift: shift) else { return nil }
        self.init(units: isNegative ? -magnitude : magnitude)
    }

    /// The sum, or `nil` when it is too large.
    package func adding(_ other: DecimalNumber) -> DecimalNumber? {
        let sum = units + other.units
        return sum.magnitude <= Self.maximumUnits ? DecimalNumber(units: sum) : nil
    }

    private static func exponent(_ text: Span<UInt8>) -> Int? {
        let isPositive = text.count > 1 && text[0] == UInt8(ascii: "+")
        let digits = isPositive ? text.extracting(1...) : text
        guard let number = Int64(decimal: digits), (-1_000...1_000).contains(number) else { return nil }
        return isPositive && number < 0 ? nil : Int(number)
    }

    /// What the digits amount to when the last of them stands for `10^shift` units.
    private static func units(of digits: [UInt8], shift: Int) -> Int128? {
        var units: Int128 = 0
        for (index, digit) in digits.enumerated() {
            let power = digits.count - 1 - index + shift
            if power >= 0 { units = units * 10 + Int128(digit) }
            if power == -1, digit >= 5 { units += 1 }
            guard units <= maximumUnits else { return nil }
        }
        for _ in 0..<max(0, shift) where units > 0 {
            units *= 10
            guard units <= maximumUnits else { return nil }
        }
        return units
    }
}

extension DecimalNumber: CustomStringConvertible {
    /// The digits, without zeros at the end of the fraction.
    package var description: String {
        let (whole, fraction) = units.magnitude.quotientAndRemainder(dividingBy: UInt128(Self.unitsOfOne))
        var text = "\(units < 0 ? "-" : "")\(whole)"
        guard fraction > 0 else { return text }
        let digits = "\(fraction)"
        text += "." + String(repeating: "0", count: Self.fractionDigitCount - digits.count) + digits
        while text.last == "0" { text.removeLast() }
        return text
    }
}
