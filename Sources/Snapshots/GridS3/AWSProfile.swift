/// One section of a file in the format of `~/.aws/config` or `~/.aws/credentials`.
struct AWSProfile: Sendable {
    private var values: [String: String] = [:]

    /// Lines before the first section count as the default profile.
    init(_ file: [UInt8], named profile: String) {
        var section = "default"
        // The indentation of the current group, such as `s3 =`; its nested settings are indented further.
        var (group, groupIndentation) = ("", Int.max)
        for text in String(decoding: file, as: UTF8.self).trimmingPrefix("\u{FEFF}").split(
            whereSeparator: \.isNewline)
        {
            let (line, indentation) = (text.trimmed, text.prefix(while: \.isWhitespace).count)
            if line.hasPrefix("["), let end = line.firstIndex(of: "]") {
                section = String(line[..<end].dropFirst().trimmed.trimmingPrefix("profile ").trimmed.unquoted)
                groupIndentation = .max
            } else if section == profile, line.first?.isLetter == true,
                let sign = line.firstIndex(where: { $0 == "=" || $0 == ":" })
            {
                let value = Self.value(in: line[sign...].dropFirst())
                let name = line[..<sign].trimmingPrefix("export ").trimmed.lowercased()
                values[indentation > groupIndentation ? "\(group).\(name)" : name] = value
                guard indentation <= groupIndentation else { continue }
                group = name
                groupIndentation = value == nil ? indentation : .max
            }
        }
    }

    /// `name` is in lower case, and that of a nested setting is `group.name`; an empty value counts as none.
    subscript(name: String) -> String? { values[name] }

    /// The value without quotes or a trailing comment, which begins with `#` or `;` after white space; `nil` if it is empty.
    private static func value(in text: Substring) -> String? {
        let comment = zip(text.indices, text.dropFirst()).first { text[$0].isWhitespace && "#;".contains($1) }
        let value = text[..<(comment?.0 ?? text.endIndex)].trimmed.unquoted
        return value.isEmpty ? nil : String(value)
    }
}

extension Substring {
    /// Without white space at either end.
    var trimmed: Substring {
        var rest = drop(while: \.isWhitespace)
        while rest.last?.isWhitespace == true { rest.removeLast() }
        return rest
    }

    fileprivate var unquoted: Substring {
        guard let mark = first, mark == "\"" || mark == "'" else { return self }
        return dropFirst().prefix { $0 != mark }
    }
}
