/// What a setting of one kind allows, and how its text becomes a value.
///
/// Files, flags and environment variables share the kinds, so that `5m` is the same everywhere. A module adds its own
/// in an extension:
///
///     extension ScalarKind where Value == NodeID {
///         static var nodeID: Self { ScalarKind(expected: "a node name") { … } }
///     }
package struct ScalarKind<Value> {
    /// The outcome of reading one text.
    package enum Reading {
        case value(Value)
        /// The text is something else; the advice says how to correct it when that is not obvious.
        ///
        /// Where the text may hold a secret, `found` is what the message says in its place.
        case mismatch(found: String? = nil, advice: String? = nil)
    }

    /// What is allowed, as it follows the word "expected".
    package let expected: String
    private let read: (String) -> Reading

    package init(expected: String, read: @escaping (String) -> Reading) {
        self.expected = expected
        self.read = read
    }

    /// Reads `text`; white space around it counts only where it makes a valid value, as in a name.
    package func reading(_ text: String) -> Reading {
        let reading = read(text)
        guard case .mismatch = reading, let first = text.firstIndex(where: { !$0.isWhitespace }),
            let last = text.lastIndex(where: { !$0.isWhitespace }), text[first...last] != text
        else { return reading }
        return read(String(text[first...last]))
    }

    /// The same kind, with `unit` allowed after the value: `20%`, `64MB/s`.
    package func allowing(suffix unit: String) -> Self {
        ScalarKind(expected: expected) { reading($0.hasSuffix(unit) ? String($0.dropLast(unit.count)) : $0) }
    }

    /// Reads `text`, or says what is wrong with it.
    package func parse(_ text: String) -> Result<Value, ScalarProblem> {
        switch reading(text) {
        case .value(let value):
            .success(value)
        case .mismatch(let found, let advice):
            .failure(
                ScalarProblem(
                    expected: expected,
                    found: found ?? (text.isEmpty ? "an empty string" : text.quotedForMessage),
                    advice: (found == nil ? text.strayCharacterAdvice : nil) ?? advice))
        }
    }

    /// Reads a node of a document; a key without a value is the empty string, where that is valid.
    package func parse(_ node: DocumentNode) -> Result<Value, ScalarProblem> {
        if let problem = node.template?.problem { return .failure(problem) }
        guard case .scalar(let text, isQuoted: _) = node.content, !node.isNull else {
            return .failure(ScalarProblem(expected: expected, found: node.spelling))
        }
        if node.isEmpty, case .mismatch = reading("") {
            return .failure(
                ScalarProblem(
                    expected: expected, found: node.spelling, advice: "add a value or remove the key"))
        }
        guard node.template != nil, case .mismatch(found: nil, let advice) = reading(text) else {
            return parse(text)
        }
        // Drop advice that quotes a part of the value, as a composite kind's may, because the expanded value may be a secret.
        let safeAdvice = text.isEmpty ? "it is empty" : advice.flatMap { $0.contains("found '") ? nil : $0 }
        return .failure(ScalarProblem(expected: expected, found: node.spelling, advice: safeAdvice))
    }

    /// Reads an item of a list, which may not be left empty.
    package func parse(item: DocumentNode) -> Result<Value, ScalarProblem> {
        item.isEmpty ? .failure(ScalarProblem(expected: expected, found: "an empty list item")) : parse(item)
    }
}

extension ScalarKind where Value == String {
    /// Any text.
    package static var text: Self { ScalarKind(expected: "a string") { .value($0) } }
}

extension ScalarKind where Value == Bool {
    /// `true` or `false` in any case; also `yes`, `no`, `on` and `off` of YAML 1.1, and `1` and `0`.
    package static var boolean: Self {
        ScalarKind(expected: "true or false") { text in
            switch text.lowercased() {
            case "true", "yes", "on", "1": .value(true)
            case "false", "no", "off", "0": .value(false)
            default: .mismatch()
            }
        }
    }
}

extension ScalarKind where Value: FixedWidthInteger {
    /// A whole decimal number in `range`: `512`, `512.0`, `1e6`, `10_000`.
    ///
    /// Two forms are ambiguous and refused: `010` is eight in YAML 1.1, and `1.000` is a thousand in many countries.
    package static func integer(in range: ClosedRange<Value>) -> Self {
        let expected =
            switch (Value.isSigned && range.lowerBound == .min, range.upperBound == .max) {
            case (true, true): "an integer"
            case (false, true): "an integer of at least \(range.lowerBound)"
            case (true, false): "an integer of at most \(range.upperBound)"
            case (false, false): "an integer from \(range.lowerBound) to \(range.upperBound)"
            }
        return ScalarKind(expected: expected) { text in
            let digits = text.hasPrefix("-") || text.hasPrefix("+") ? text.dropFirst() : text[...]
            if let advice = ambiguity(ofInteger: digits) { return .mismatch(advice: advice) }
            guard let magnitude = NumberLiteral(digits)?.integer,
                let value = Value((text.hasPrefix("-") ? "-" : "") + String(magnitude)), range.contains(value)
            else { return .mismatch() }
            return .value(value)
        }
    }

    /// How to write `digits` instead, if they have two readings.
    private static func ambiguity(ofInteger digits: Substring) -> String? {
        if digits.first == "0" {
            return digits.dropFirst().first?.isASCIIDigit == true ? "write it without leading zeros" : nil
        }
        let groups = digits.split(omittingEmptySubsequences: false) { $0 == "." || $0 == "," }
        let isGrouped =
            groups.count > 1 && (1...3).contains(groups[0].count)
            && groups.dropFirst().allSatisfy { $0.count == 3 } && groups.joined().allSatisfy(\.isASCIIDigit)
        return isGrouped ? "write it without a point or comma" : nil
    }
}

extension ScalarKind {
    /// One of `words`, in any case.
    package static func choice(_ words: KeyValuePairs<String, Value>) -> Self {
        choice(among: words.map { ($0.key, $0.value) })
    }

    private static func choice(among words: [(name: String, value: Value)]) -> Self {
        let names = words.map(\.name)
        precondition(!names.isEmpty, "a choice without words")
        let quoted = alternatives(names.map { "'\($0)'" })
        return ScalarKind(expected: names.count == 1 ? quoted : "one of \(quoted)") { text in
            let text = text.lowercased()
            if let word = words.first(where: { $0.name.lowercased() == text }) { return .value(word.value) }
            return .mismatch(advice: nearestName(to: text, among: names).map { "did you mean '\($0)'?" })
        }
    }
}

extension ScalarKind where Value: CaseIterable & RawRepresentable, Value.RawValue == String {
    /// One of the cases, by its raw value.
    package static var word: Self { choice(among: Value.allCases.map { ($0.rawValue, $0) }) }
}
