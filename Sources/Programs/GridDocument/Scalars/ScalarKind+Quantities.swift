extension ScalarKind where Value == Duration {
    /// Numbers with units from large to small: `5m`, `1h30m`, `250ms`, `1.5s`, `5 minutes`; or `0`.
    ///
    /// A bare number is refused, because it is unclear whether it means seconds or milliseconds.
    package static func duration(in range: ClosedRange<Duration>? = nil) -> Self {
        let expected = range.map {
            "a duration from \(ScalarSpelling.duration($0.lowerBound)) to \(ScalarSpelling.duration($0.upperBound))"
        }
        return ScalarKind(expected: expected ?? "a duration such as '5m', '1h30m' or '250ms'") { text in
            if NumberLiteral(text[...])?.integer == 0 { return check(.zero) }
            guard let terms = QuantityTerm.terms(of: text) else { return .mismatch(advice: advice) }
            var nanoseconds: Int64 = 0
            var unitsLeft = QuantityUnit.durations[...]
            for term in terms {
                guard !term.unit.isEmpty else { return .mismatch(advice: "add a unit: \(names)") }
                guard let unit = QuantityUnit.duration(named: term.unit) else {
                    return .mismatch(advice: advice)
                }
                guard let place = unitsLeft.firstIndex(where: { $0.name == unit.name }) else {
                    return .mismatch(advice: "use each unit once, largest first")
                }
                guard let amount = term.number.multiplied(by: unit.size) else {
                    return .mismatch(advice: "it must be a whole number of nanoseconds below 292 years")
                }
                let (sum, overflows) = nanoseconds.addingReportingOverflow(amount)
                guard !overflows else {
                    return .mismatch(advice: "it must be a whole number of nanoseconds below 292 years")
                }
                nanoseconds = sum
                unitsLeft = unitsLeft[(place + 1)...]
            }
            return check(.nanoseconds(nanoseconds))
        }

        func check(_ duration: Duration) -> Reading {
            range?.contains(duration) ?? true ? .value(duration) : .mismatch()
        }
    }

    private static var names: String { alternatives(QuantityUnit.durations.map(\.name).reversed()) }
    private static var advice: String {
        "the units are \(alternatives(QuantityUnit.durations.map(\.name).reversed(), conjunction: "and"))"
    }
}

extension ScalarKind where Value == Int {
    /// A number of bytes: `64MiB`, `512KB`, `1.5GB`, `512Mi`, or a bare number.
    ///
    /// `KB` is 1,000 bytes and `KiB` is 1,024, as the standard says.
    ///
    /// Source: IEC 80000-13, clause 4.
    package static func byteCount(in range: ClosedRange<Int>? = nil) -> Self {
        let expected = range.map {
            "a size from \(ScalarSpelling.byteCount($0.lowerBound)) to \(ScalarSpelling.byteCount($0.upperBound))"
        }
        return ScalarKind(expected: expected ?? "a size such as '64MiB', '512KB' or '1GB'") { text in
            guard let term = QuantityTerm.single(text), let unit = QuantityUnit.size(named: term.unit) else {
                return .mismatch(advice: sizeAdvice)
            }
            guard !["Kb", "Mb", "Gb", "Tb"].contains(term.unit) else {
                return .mismatch(advice: "\(term.unit) may mean bits; give bytes, with \(unit.name)")
            }
            guard let count = term.number.multiplied(by: unit.size) else {
                return .mismatch(advice: "it must be a whole number of bytes below 8EiB")
            }
            guard range?.contains(Int(count)) ?? true else { return .mismatch() }
            return .value(Int(count))
        }
    }

    /// A number of mebibytes: a bare number, or a size such as `2GB` or `512Mi`.
    ///
    /// Every unit is binary here, so that `max_memory_mb: 512MB` equals `max_memory_mb: 512`.
    package static func mebibytes(in range: ClosedRange<Int>) -> Self {
        let bare = integer(in: range)
        let expected = "a size from \(range.lowerBound) to \(range.upperBound) MiB"
        return ScalarKind(expected: expected) { text in
            if let count = Int(text), count > range.upperBound, count.isMultiple(of: 1 << 20) {
                return .mismatch(advice: "a number without a unit counts MiB; did you mean \(count >> 20)?")
            }
            guard let term = QuantityTerm.single(text), !term.unit.isEmpty else { return bare.reading(text) }
            guard let unit = QuantityUnit.size(named: term.unit, isBinary: true) else {
                return .mismatch(advice: sizeAdvice)
            }
            guard let count = term.number.multiplied(by: unit.size), count.isMultiple(of: 1 << 20) else {
                return .mismatch(advice: "it must be a whole number of MiB")
            }
            return range.contains(Int(count >> 20)) ? .value(Int(count >> 20)) : .mismatch()
        }
    }

    private static var sizeAdvice: String {
        "the units are \(alternatives(QuantityUnit.sizes.map(\.name), conjunction: "and"))"
    }

    /// A part of a whole, `0.25` or `25%`, in parts per million.
    ///
    /// An integer is exact on every platform, which replays of a simulation rely on.
    package static func fraction(inPartsPerMillion range: ClosedRange<Int> = 0...1_000_000) -> Self {
        let lower = ScalarSpelling.fraction(partsPerMillion: range.lowerBound)
        let upper = ScalarSpelling.fraction(partsPerMillion: range.upperBound)
        return ScalarKind(expected: "a fraction from \(lower) to \(upper), such as '0.25' or '25%'") { text in
            guard let term = QuantityTerm.single(text),
                term.unit.isEmpty || term.unit == "%"
            else { return .mismatch() }
            guard let parts = term.number.multiplied(by: term.unit.isEmpty ? 1_000_000 : 10_000) else {
                return .mismatch(advice: "the resolution is 0.000001")
            }
            guard range.contains(Int(parts)) else { return .mismatch() }
            return .value(Int(parts))
        }
    }
}
