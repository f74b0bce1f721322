/// A number without sign, such as `12`, `1.5`, `1,5` or `1.5E+03`.
struct DecimalText {
    let whole: Int64
    private(set) var billionths: Int64 = 0
    /// The separator if it could just as well group thousands, as in `1,024`.
    private(set) var ambiguousSeparator: UInt8?
    private(set) var hasExponent = false

    init?(_ bytes: ArraySlice<UInt8>) {
        if let number = Self(plain: bytes) {
            self = number
        } else if let digits = Self.withoutExponent(bytes), let number = Self(plain: digits[...]) {
            self = number
            (ambiguousSeparator, hasExponent) = (nil, true)
        } else {
            return nil
        }
    }

    /// The digits with the separator moved by the exponent.
    private static func withoutExponent(_ bytes: ArraySlice<UInt8>) -> [UInt8]? {
        guard bytes.first?.isDigit == true,
            let mark = bytes.firstIndex(where: { $0 | 0x20 == UInt8(ascii: "e") }),
            Self(plain: bytes[..<mark]) != nil, let exponent = Int(bytes[(mark + 1)...].text),
            (-30...30).contains(exponent)
        else { return nil }
        let zeros = [UInt8](repeating: UInt8(ascii: "0"), count: 31)
        var digits = zeros + bytes[..<mark].filter(\.isDigit) + zeros
        digits.insert(UInt8(ascii: "."), at: zeros.count + bytes.prefix(while: \.isDigit).count + exponent)
        return digits
    }

    private init?(plain bytes: ArraySlice<UInt8>) {
        var (number, index) = (Int64(0), bytes.startIndex)
        while index < bytes.endIndex, bytes[index].isDigit {
            guard number < Int64.max / 10 else { return nil }
            (number, index) = (number * 10 + Int64(bytes[index] - 0x30), index + 1)
        }
        guard index > bytes.startIndex else { return nil }
        whole = number
        guard index < bytes.endIndex else { return }
        let (separator, fraction) = (bytes[index], bytes[(index + 1)...])
        guard separator == UInt8(ascii: ".") || separator == UInt8(ascii: ",") else { return nil }
        var scale: Int64 = 100_000_000
        for digit in fraction {
            guard digit.isDigit else { return nil }
            (billionths, scale) = (billionths + scale * Int64(digit - 0x30), scale / 10)
        }
        if fraction.count == 3, (1...999).contains(whole) { ambiguousSeparator = separator }
    }

    /// The number multiplied by `unit`, rounded down; `nil` on overflow.
    func times(_ unit: Int64) -> Int64? {
        let (product, overflows) = whole.multipliedReportingOverflow(by: unit)
        guard !overflows, product < Int64.max - unit else { return nil }
        return product + billionths * (unit / 1_000_000_000) + billionths * (unit % 1_000_000_000)
            / 1_000_000_000
    }
}
