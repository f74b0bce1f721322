/// Which target of a manifest depends on which, as far as its text shows.
struct TargetGraph {
    /// The tokens that each target or constant mentions; a string keeps its leading quotation mark.
    private var mentions: [String: [String]] = [:]

    init(manifest code: Code) {
        for index in code.tokens.indices {
            if code[index] == "let" {
                let rest = (index..<code.tokens.count).drop { code[$0] != "=" }
                guard let bracket = rest.first(where: { ["(", "["].contains(code[$0]) }) else { continue }
                mentions[code[index + 1], default: []] += Self.texts(inBracketAt: bracket, of: code)
            } else if ["module", "target", "systemLibrary"].contains(code[index]), code[index + 1] == "(" {
                let texts = Self.texts(inBracketAt: index + 1, of: code)
                // `module` takes the layer before the name.
                let names = texts.filter { $0.hasPrefix("\"") }.dropFirst(code[index] == "module" ? 1 : 0)
                if let name = names.first { mentions[name, default: []] += texts }
            }
        }
    }

    func contains(_ target: String) -> Bool { mentions["\"" + target] != nil }

    /// A shortest chain of dependencies from `source` to `target`, both included; `nil` if there is none.
    func chain(from source: String, to target: String) -> [String]? {
        var chains = [["\"" + source]][...]
        var seen: Set<String> = []
        while let chain = chains.popFirst(), let last = chain.last {
            if last == "\"" + target { return chain.map { String($0.trimmingPrefix("\"")) } }
            for next in mentions[last] ?? [] where seen.insert(next).inserted {
                chains.append(chain + [next])
            }
        }
        return nil
    }

    private static func texts(inBracketAt index: Int, of code: Code) -> [String] {
        (index..<code.closingBracket(of: index)).map { code[$0] }
    }
}
