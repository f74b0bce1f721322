/// A non-negative decimal number as a setting spells it, kept exactly.
///
/// Binary floating point would turn `0.1s` into something other than 100 ms.
struct NumberLiteral {
    private let whole: UInt64
    private let fraction: UInt64
    /// The power of ten by which `fraction` is divided.
    private let scale: UInt64

    /// The most digits after the point, so that `scale` fits.
    private static let maximumFractionDigitCount = 18

    /// Reads `12`, `1.5`, `.5`, `10_000` or `1.5e-3`; `nil` for anything else, or beyond 64 bits.
    init?(_ text: Substring) {
        let halves = text.split(omittingEmptySubsequences: false) { $0 == "e" || $0 == "E" }
        let parts = halves[0].split(separator: ".", omittingEmptySubsequences: false)
        guard halves.count <= 2, parts.count <= 2, parts.last?.isEmpty == false,
            let exponent = halves.count == 2 ? Int8(halves[1]).map(Int.init) : 0,
            let before = Self.ungrouped(parts[0])
        else { return nil }
        var digits = before + (parts.count == 2 ? Array(parts[1].utf8) : [])
        guard digits.allSatisfy({ (0x30...0x39).contains($0) }) else { return nil }

        let point = before.count + exponent
        digits = repeatElement(0x30, count: max(0, -point)) + digits
        digits += repeatElement(0x30, count: max(0, point - digits.count))
        var after = digits[max(0, point)...]
        while after.last == 0x30 { after.removeLast() }
        guard after.count <= Self.maximumFractionDigitCount, let whole = Self.value(digits[..<max(0, point)]),
            let fraction = Self.value(after)
        else { return nil }
        self.whole = whole
        self.fraction = fraction
        scale = after.reduce(1) { power, _ in power * 10 }
    }

    /// The number, unless it has a fractional part.
    var integer: UInt64? { fraction == 0 ? whole : nil }

    /// The product, when it is a whole number that fits.
    func multiplied(by unit: Int64) -> Int64? {
        precondition(unit > 0, "a unit of \(unit)")
        // The fraction is below the scale, so its product with the unit, over the scale, is below the unit.
        let part = scale.dividingFullWidth(fraction.multipliedFullWidth(by: UInt64(unit)))
        let (product, overflows) = whole.multipliedReportingOverflow(by: UInt64(unit))
        guard part.remainder == 0, !overflows, product <= UInt64(Int64.max) - part.quotient else {
            return nil
        }
        return Int64(product + part.quotient)
    }

    /// The digits without the underscores that separate thousands; `nil` when one stands elsewhere.
    private static func ungrouped(_ text: Substring) -> [UInt8]? {
        let groups = text.utf8.split(separator: UInt8(ascii: "_"), omittingEmptySubsequences: false)
        guard groups.count == 1 || !groups[0].isEmpty && groups.dropFirst().allSatisfy({ $0.count == 3 })
        else { return nil }
        return Array(groups.joined())
    }

    private static func value(_ digits: ArraySlice<UInt8>) -> UInt64? {
        digits.isEmpty ? 0 : UInt64(String(decoding: digits, as: UTF8.self))
    }
}
