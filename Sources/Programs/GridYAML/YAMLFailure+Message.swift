import GridDocument

extension YAMLFailure {
    static let outOfMemoryMessage = "there is not enough memory to read the file"

    /// The error message for the user; `bytes` is the text that was parsed.
    func message(in bytes: ArraySlice<UInt8>) -> String {
        switch self {
        case .invalidUTF8:
            "the file is not valid UTF-8; save it as UTF-8"
        case .forbiddenCharacter(let value, offset: _):
            "the control character \(Unicode.Scalar(value)?.codePointName ?? "here") is not allowed; remove it"
        case .syntax(let complaint, _, let context):
            complaint.sentence(about: rest(of: bytes), in: context)
        case .outOfMemory:
            Self.outOfMemoryMessage
        }
    }

    /// Where in `bytes`, the text that was parsed, the failure lies.
    func position(in bytes: ArraySlice<UInt8>) -> DocumentPosition? {
        switch self {
        case .invalidUTF8(let offset), .forbiddenCharacter(_, let offset):
            DocumentPosition(ofByteAt: offset, in: bytes)
        case .syntax(let complaint, let place, let context):
            // The parser notices only at the end of the file, or in the next line, that something is not finished.
            complaint.concernsWholeContext ? context?.place.position ?? place.position : place.position
        case .outOfMemory:
            nil
        }
    }

    /// The stray character that probably caused a syntax error, with its own position.
    func strayCause(in bytes: ArraySlice<UInt8>) -> (position: DocumentPosition, advice: String)? {
        guard case .syntax = self, let line = position(in: bytes)?.line else { return nil }
        return StrayCharacter.cause(ofErrorInLine: line, of: bytes)
    }

    /// The first few characters from where the parser stopped.
    private func rest(of bytes: ArraySlice<UInt8>) -> String {
        guard case .syntax(_, let place, _) = self else { return "" }
        return String(String(decoding: bytes, as: UTF8.self).unicodeScalars.dropFirst(place.index).prefix(3))
    }
}

/// An error message from libyaml.
struct YAMLComplaint: Hashable {
    let text: String

    /// Whether the user should look at where the construct starts, and not at where the parser stopped.
    var concernsWholeContext: Bool {
        ["found unexpected end of stream", "could not find expected ':'"].contains(text)
    }

    /// Rewords the error for the user; messages that are clear or rare keep libyaml's wording.
    func sentence(about rest: String, in context: YAMLFailure.Context?) -> String {
        switch text {
        case "found character that cannot start any token" where rest == "```":
            "a Markdown code fence is not YAML or JSON; remove the lines that start with ```"
        case "found character that cannot start any token" where rest.first == "\t",
            "found a tab character that violates indentation":
            "tabs cannot indent YAML; use spaces"
        case "found character that cannot start any token":
            "an unquoted value cannot start with \(String(rest.prefix(1)).quotedForMessage); put it in quotes"
        case "mapping values are not allowed in this context":
            "a ':' is not allowed here; check the indentation, or put the value in quotes"
        case "block sequence entries are not allowed in this context":
            "a list item is not allowed here; start it on a line of its own"
        case "could not find expected ':'":
            "expected a ':' after the key"
        case "did not find expected key":
            "expected a key of\(construct("the map", context)); check the indentation and the quotes"
        case "did not find expected '-' indicator":
            "expected the next '-' of\(construct("the list", context)); check the indentation"
        case "did not find expected ',' or ']'":
            "expected ',' or ']' in\(construct("the list", context))"
        case "did not find expected ',' or '}'":
            "expected ',' or '}' in\(construct("the map", context))"
        case "did not find expected node content":
            "expected a value; strings with brackets or commas need quotes"
        case "did not find expected <document start>":
            "nothing may follow the end of the document"
        case "found unexpected end of stream":
            "the closing quote is missing"
        case "found invalid Unicode character escape code":
            "invalid Unicode escape; surrogates must come in pairs"
        default:
            "\(text)\(context.map { " \($0.message)" } ?? "")"
        }
    }

    private func construct(_ name: String, _ context: YAMLFailure.Context?) -> String {
        " \(name)\(context.map { " that starts on line \($0.place.position.line)" } ?? "")"
    }
}
