/// A character that looks like ASCII, or like nothing, and usually comes from a web page or a word processor.
package enum StrayCharacter {
    case space
    case invisible
    case quote
    case dash
    case fullWidth

    init?(_ scalar: Unicode.Scalar) {
        switch scalar.value {
        case 0xA0, 0x2000...0x200A, 0x202F, 0x205F, 0x3000: self = .space
        case 0xAD, 0x200B, 0x200E, 0x200F, 0x2060, 0xFEFF: self = .invisible
        case 0x2018...0x201F: self = .quote
        case 0x2010...0x2015, 0x2212: self = .dash
        case 0xFF01...0xFF5E: self = .fullWidth
        default: return nil
        }
    }

    /// Names `scalar` and its replacement.
    func advice(about scalar: Unicode.Scalar) -> String {
        let code = scalar.codePointName
        switch self {
        case .space:
            let name = [0xA0, 0x2007, 0x202F].contains(scalar.value) ? "non-breaking" : "non-ASCII"
            return "replace the \(name) space (\(code)) with a normal space"
        case .invisible: return "remove the invisible character \(code)"
        case .quote: return "replace the typographic quote \(scalar) (\(code)) with a straight quote"
        case .dash: return "replace the typographic dash \(scalar) (\(code)) with '-'"
        case .fullWidth: return "replace the full-width character \(scalar) (\(code)) with its ASCII form"
        }
    }
}

extension StrayCharacter {
    /// The stray character that probably caused a syntax error in `line`, with what to do about it.
    ///
    /// The parser often fails a line late, so the previous line with content is searched too.
    package static func cause(
        ofErrorInLine line: Int, of bytes: ArraySlice<UInt8>
    ) -> (position: DocumentPosition, advice: String)? {
        let lines = String(decoding: bytes, as: UTF8.self)
            .split(omittingEmptySubsequences: false, whereSeparator: \.isNewline).prefix(line)
        let candidates = lines.indices.filter { ![nil, "#"].contains(lines[$0].first { $0 != " " }) }
        for index in candidates.suffix(2) {
            var previous: Unicode.Scalar = ":"
            for (offset, scalar) in lines[index].unicodeScalars.enumerated() where scalar != " " {
                // Inside a value these characters are harmless; they break the syntax where a token starts.
                let startsToken = ":-,[{".unicodeScalars.contains(previous)
                if let stray = StrayCharacter(scalar), startsToken || scalar == "\u{FF1A}" {
                    return (
                        DocumentPosition(line: index + 1, column: offset + 1), stray.advice(about: scalar)
                    )
                }
                if scalar == "#" { break }
                previous = scalar
            }
        }
        return nil
    }
}

extension String {
    /// What to do about the first character that only looks like ASCII, or is invisible; `nil` without one.
    package var strayCharacterAdvice: String? {
        unicodeScalars.lazy.compactMap { StrayCharacter($0)?.advice(about: $0) }.first
    }
}

extension Unicode.Scalar {
    /// As in `U+00A0`.
    package var codePointName: String {
        let digits = String(value, radix: 16, uppercase: true)
        return "U+" + String(repeating: "0", count: max(0, 4 - digits.count)) + digits
    }
}
