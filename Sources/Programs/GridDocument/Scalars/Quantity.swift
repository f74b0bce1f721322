/// A unit and how many of the smallest unit it is.
struct QuantityUnit {
    let name: String
    let size: Int64

    /// From large to small; the smallest is a nanosecond.
    static let durations = [
        QuantityUnit(name: "d", size: 86_400_000_000_000),
        QuantityUnit(name: "h", size: 3_600_000_000_000),
        QuantityUnit(name: "m", size: 60_000_000_000),
        QuantityUnit(name: "s", size: 1_000_000_000),
        QuantityUnit(name: "ms", size: 1_000_000),
        QuantityUnit(name: "us", size: 1_000),
        QuantityUnit(name: "ns", size: 1),
    ]

    /// From small to large, the decimal units before the binary ones.
    static let sizes = [
        QuantityUnit(name: "B", size: 1),
        QuantityUnit(name: "KB", size: 1_000),
        QuantityUnit(name: "MB", size: 1_000_000),
        QuantityUnit(name: "GB", size: 1_000_000_000),
        QuantityUnit(name: "TB", size: 1_000_000_000_000),
        QuantityUnit(name: "KiB", size: 1 << 10),
        QuantityUnit(name: "MiB", size: 1 << 20),
        QuantityUnit(name: "GiB", size: 1 << 30),
        QuantityUnit(name: "TiB", size: 1 << 40),
    ]
}

extension QuantityUnit {
    /// Other names of the units of time, in lower case; each word may also end in `s`.
    private static let durationWords: KeyValuePairs = [
        "day": "d", "hour": "h", "hr": "h", "minute": "m", "min": "m", "second": "s", "sec": "s",
        "millisecond": "ms", "msec": "ms", "microsecond": "us", "usec": "us", "nanosecond": "ns",
        "nsec": "ns",
    ]

    /// The unit of time that `text` names, in any case; `M` is rejected, because it may mean months.
    static func duration(named text: Substring) -> QuantityUnit? {
        guard text != "M" else { return nil }
        // The micro sign and the Greek letter look the same.
        let word = ["\u{B5}s", "\u{3BC}s"].contains(text) ? "us" : text.lowercased()
        let name = durationWords.first { word == $0.key || word == $0.key + "s" }?.value ?? word
        return durations.first { $0.name == name }
    }

    /// The unit of size that `text` names, in any case and with or without its `B`.
    ///
    /// With `isBinary`, `KB`, `MB`, `GB` and `TB` are powers of 1,024 too.
    static func size(named text: Substring, isBinary: Bool = false) -> QuantityUnit? {
        var prefix = ["byte", "bytes"].contains(text.lowercased()) ? "" : text.lowercased()
        if prefix.hasSuffix("b") { prefix.removeLast() }
        if isBinary, prefix.count == 1 { prefix += "i" }
        return sizes.first { $0.name.lowercased() == prefix + "b" }
    }
}

/// A number and the unit after it, which may be missing.
struct QuantityTerm {
    let number: NumberLiteral
    let unit: Substring

    /// Splits `1h30m` or `1 h 30 m` into its terms; `nil` when the text is not numbers with units between them.
    static func terms(of text: String) -> [QuantityTerm]? {
        var terms: [QuantityTerm] = []
        var rest = text[...]
        while !rest.isEmpty {
            let digits = rest[..<endOfNumber(in: rest)]
            rest = rest[digits.endIndex...].drop(while: \.isWhitespace)
            let unit = rest.prefix { $0.isLetter || $0 == "%" }
            rest = rest[unit.endIndex...].drop(while: \.isWhitespace)
            guard let number = NumberLiteral(digits) else { return nil }
            terms.append(QuantityTerm(number: number, unit: unit))
        }
        return terms.isEmpty ? nil : terms
    }

    /// The term that `text` is, if it is exactly one.
    static func single(_ text: String) -> QuantityTerm? {
        terms(of: text).flatMap { $0.count == 1 ? $0[0] : nil }
    }

    private static func endOfNumber(in text: Substring) -> Substring.Index {
        let mantissa = text.prefix { $0.isASCIIDigit || $0 == "." || $0 == "_" }
        var rest = text[mantissa.endIndex...]
        guard let mark = rest.popFirst(), mark == "e" || mark == "E" else { return mantissa.endIndex }
        if rest.first == "-" || rest.first == "+" { rest.removeFirst() }
        let exponent = rest.prefix(while: \.isASCIIDigit)
        return exponent.isEmpty ? mantissa.endIndex : exponent.endIndex
    }
}

extension Character {
    var isASCIIDigit: Bool { isASCII && isNumber }
}
