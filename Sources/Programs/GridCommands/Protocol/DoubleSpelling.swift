/// A double as Redis writes it since 7.2: the fewest digits that give the same double when they are read.
///
/// Scores, and the numbers that scripts pass to commands or reply with, are spelled this way.
enum DoubleSpelling {
    /// The largest magnitude that is written as an integer with all its digits.
    private static var largestExactInteger: UInt64 { 1 << 62 }

    static func text(of number: Double) -> String {
        if number.isNaN { return "nan" }
        if number.isInfinite { return number < 0 ? "-inf" : "inf" }
        if let integer = Int64(exactly: number), integer.magnitude <= largestExactInteger {
            return "\(integer)"
        }
        let (digits, scale) = shortestDigits(of: number.magnitude)
        return String(
            decoding: (number < 0 ? [UInt8(ascii: "-")] : []) + layOut(digits, scale), as: UTF8.self)
    }

    /// The number is `digits` × 10^`scale`; neither the first digit nor the last one is zero.
    private static func shortestDigits(of magnitude: Double) -> (digits: [UInt8], scale: Int) {
        var (digits, scale, isInFraction) = ([UInt8](), 0, false)
        digits.reserveCapacity(32)
        let description = magnitude.description.utf8
        let end = description.firstIndex(of: UInt8(ascii: "e")) ?? description.endIndex
        for byte in description[..<end] {
            if isInFraction { scale -= 1 }
            if byte == UInt8(ascii: ".") {
                isInFraction = true
            } else if byte != zero || !digits.isEmpty {
                digits.append(byte)
            }
        }
        for _ in digits.indices where digits.last == zero {
            digits.removeLast()
            scale += 1
        }
        return (digits, scale + (Int(Substring(description[end...].dropFirst())) ?? 0))
    }

    /// The bounds between plain and scientific notation are those of Redis.
    private static func layOut(_ digits: [UInt8], _ scale: Int) -> [UInt8] {
        let (point, wholeCount) = (UInt8(ascii: "."), digits.count + scale)
        let exponent = wholeCount - 1
        if (0..<8).contains(scale) { return digits + repeatElement(zero, count: scale) }
        guard scale < 0, scale > -7 || abs(exponent) < 4 else {
            let fraction = digits.count > 1 ? [point] + digits.dropFirst() : []
            return digits.prefix(1) + fraction + Array("e\(exponent < 0 ? "" : "+")\(exponent)".utf8)
        }
        var text = digits
        if wholeCount <= 0 { text.insert(contentsOf: repeatElement(zero, count: 1 - wholeCount), at: 0) }
        text.insert(point, at: max(wholeCount, 1))
        return text
    }

    private static var zero: UInt8 { UInt8(ascii: "0") }
}
