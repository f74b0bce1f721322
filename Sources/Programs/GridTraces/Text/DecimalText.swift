/// A number without sign or exponent, such as `12`, `1.5` or `1,5`.
struct DecimalText {
    let whole: Int64
    private(set) var billionths: Int64 = 0
    /// The separator if it could just as well group thousands, as in `1,024`.
    private(set) var ambiguousSeparator: UInt8?

    init?(_ bytes: ArraySlice<UInt8>) {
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

    /// Rounded down; `nil` if that does not fit.
    func times(_ unit: Int64) -> Int64? {
        let (product, overflows) = whole.multipliedReportingOverflow(by: unit)
        guard !overflows, product < Int64.max - unit else { return nil }
        return product + billionths * (unit / 1_000_000_000) + billionths * (unit % 1_000_000_000)
            / 1_000_000_000
    }
}
