/// The declaration of a type, or one extension of it.
struct TypePart: Hashable, Sendable {
    /// With the names of the types around it: `GridCache.Options`.
    let name: String
    /// Where its comment or, without one, its keyword stands.
    let line: Int
    /// From there to the closing brace, without the types declared inside.
    var lineCount: Int
}

extension TypePart {
    /// The parts in a Swift file, in the order in which they start.
    static func all(in code: Code, lines: [Substring]) -> [TypePart] {
        var parts: [TypePart] = []
        var enclosing: [(part: Int, end: Int)] = []
        for index in code.tokens.indices where code.declaresType(at: index) {
            guard let brace = (index..<code.tokens.count).first(where: { code[$0] == "{" }) else { break }
            enclosing.removeAll { $0.end < index }
            let end = min(code.closingBracket(of: brace), code.tokens.count - 1)
            let above = lines[..<(code.tokens[index].lines.lowerBound - 1)]
            let first = above.count + 1 - above.reversed().prefix(while: introduces).count
            let lineCount = code.tokens[end].lines.upperBound - first + 1
            var name = (index + 1..<brace).map { code[$0] }.prefix { ![":", "<", "where"].contains($0) }
                .joined()
            if let outer = enclosing.last?.part {
                name = "\(parts[outer].name).\(name)"
                parts[outer].lineCount -= lineCount
            }
            enclosing.append((parts.count, end))
            parts.append(TypePart(name: name, line: first, lineCount: lineCount))
        }
        return parts
    }

    private static func introduces(_ line: Substring) -> Bool { line.drop { $0 == " " }.hasPrefix("///") }
}

extension Code {
    /// Whether the token at `index` is the keyword of a type or an extension, unlike that of `class func`.
    fileprivate func declaresType(at index: Int) -> Bool {
        guard ["struct", "class", "enum", "actor", "protocol", "extension"].contains(self[index]),
            !isMember(at: index), self[index - 1] != "import"
        else { return false }
        return self[index + 1].first?.isUppercase == true || reads("extension", "[", at: index)
    }
}
