package import GridIdentity

/// Reads single texts, such as the values of flags and environment variables.
package enum ScalarParser {
    package static func boolean(_ text: String) -> Result<Bool, ScalarProblem> {
        ScalarKind.boolean.parse(text)
    }

    package static func integer<Number: FixedWidthInteger>(
        _ text: String, in range: ClosedRange<Number>
    ) -> Result<Number, ScalarProblem> {
        ScalarKind.integer(in: range).parse(text)
    }

    package static func duration(
        _ text: String, in range: ClosedRange<Duration>? = nil
    ) -> Result<Duration, ScalarProblem> {
        ScalarKind.duration(in: range).parse(text)
    }

    package static func byteCount(
        _ text: String, in range: ClosedRange<Int>? = nil
    ) -> Result<Int, ScalarProblem> {
        ScalarKind.byteCount(in: range).parse(text)
    }

    /// In parts per million.
    package static func fraction(
        _ text: String, inPartsPerMillion range: ClosedRange<Int> = 0...1_000_000
    ) -> Result<Int, ScalarProblem> {
        ScalarKind.fraction(inPartsPerMillion: range).parse(text)
    }

    package static func address(
        _ text: String, allowsAnyPort: Bool = false
    ) -> Result<NodeAddress, ScalarProblem> {
        ScalarKind.address(allowsAnyPort: allowsAnyPort).parse(text)
    }

    /// The words of a phrase such as `At most 500 ms`, with each unit joined to its number.
    ///
    /// Words of letters only are in lower case; anything else, such as `zone:North`, keeps its case.
    package static func words(of text: String) -> [String] {
        text.split(whereSeparator: \.isWhitespace).reduce(into: []) { words, word in
            let isUnit =
                word == "%" || QuantityUnit.duration(named: word) != nil
                || QuantityUnit.size(named: word) != nil
            if isUnit, let last = words.last, NumberLiteral(last.drop { $0 == "-" }) != nil {
                words[words.count - 1] += word
            } else {
                words.append(word.allSatisfy(\.isLetter) ? word.lowercased() : String(word))
            }
        }
    }
}
