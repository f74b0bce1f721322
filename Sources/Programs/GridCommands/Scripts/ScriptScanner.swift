/// Proves from the text of a script that it uses no key but `KEYS[1]`, whatever its arguments and whatever it finds.
///
/// Each `redis.call` and `redis.pcall` has to name its command literally, with `KEYS[1]` as the key or a variable that is declared as
/// `local name = KEYS[1]`. Those may appear nowhere else, so nothing assigns to them. In doubt there is no proof.
///
/// A ``Pipeline`` orders a script only against requests for its declared key. Without this proof later commands wait for the
/// script, because it could otherwise read what one of them writes to another key.
struct ScriptScanner {
    /// The names through which a script can reach `redis` and `KEYS` without naming them.
    private static let detours: Set<String> = ["_G", "loadstring"]
    private static let keylessCommands: Set<String> = ["time", "publish", "spublish"]
    /// What begins the next statement in usual scripts.
    private static let statementStarts: Set<String> = ["", ";", "local", "if", "for", "return", "redis"]

    /// Names, numbers, single other characters, and strings, which begin with a quotation mark.
    private var tokens: [String] = []

    init(_ code: [UInt8]) {
        var rest = code[...]
        while let first = rest.first {
            let start = rest
            if rest.starts(with: "--".utf8) {
                rest = Self.skipLongBracket(rest.dropFirst(2)) ?? rest.drop { $0 != 10 && $0 != 13 }
            } else if let behind = Self.skipLongBracket(rest) {
                rest = behind
                tokens.append("'")
            } else if first == UInt8(ascii: "'") || first == UInt8(ascii: "\"") {
                rest.removeFirst()
                while let byte = rest.popFirst(), byte != first {
                    if byte == UInt8(ascii: "\\") { _ = rest.popFirst() }
                }
                tokens.append(
                    "'" + String(decoding: start[..<rest.startIndex].dropFirst().dropLast(), as: UTF8.self))
            } else {
                rest = Self.isOfName(first) ? rest.drop(while: Self.isOfName) : rest.dropFirst()
                if first > 32 { tokens.append(String(decoding: start[..<rest.startIndex], as: UTF8.self)) }
            }
        }
    }

    var usesOnlyFirstKey: Bool {
        var (aliases, permitted) = (Set<String>(), Set<Int>())
        // Outside the local's scope its name refers to a global, and `_VERSION` is the only global string, so exclude that name.
        for index in tokens.indices
        where matches(["local", nil, "=", "KEYS", "[", "1", "]"], at: index)
            && Self.statementStarts.contains(self[index + 7]) && self[index + 1] != "_VERSION"
        {
            aliases.insert(self[index + 1])
            permitted.formUnion([index + 1, index + 3])
        }
        for (index, token) in tokens.enumerated() {
            if token == "redis" || token == "server" {
                guard self[index + 1] == "." else { return false }
                if self[index + 2] == "call" || self[index + 2] == "pcall" {
                    guard isCallOnFirstKey(at: index + 3, aliases) else { return false }
                    if self[index + 5] == "," { permitted.insert(index + 6) }
                }
            }
            let isGuarded = token == "KEYS" || aliases.contains(token)
            if Self.detours.contains(token) || isGuarded && !permitted.contains(index) { return false }
        }
        return true
    }

    /// Looks at the arguments of a call, from their opening parenthesis on.
    private func isCallOnFirstKey(at index: Int, _ aliases: Set<String>) -> Bool {
        guard self[index] == "(", self[index + 1].utf8.first == UInt8(ascii: "'"),
            [",", ")"].contains(self[index + 2])
        else { return false }
        let name = Array(self[index + 1].utf8.dropFirst())
        guard let command = CommandTable.standard.command(named: name.span) else { return false }
        if Self.keylessCommands.contains(command.name) { return true }
        let isDirect = matches([",", "KEYS", "[", "1", "]"], at: index + 2)
        guard command.keyedHandler != nil,
            isDirect || self[index + 2] == "," && aliases.contains(self[index + 3])
        else { return false }
        let next = self[index + (isDirect ? 7 : 4)]
        return next == ")" || next == "," && command.keys == .one
    }

    private subscript(index: Int) -> String { index < tokens.count ? tokens[index] : "" }

    private func matches(_ pattern: [String?], at index: Int) -> Bool {
        pattern.enumerated().allSatisfy { $1 == nil || $1 == self[index + $0] }
    }

    private static func isOfName(_ byte: UInt8) -> Bool {
        (97...122).contains(byte | 32) || (48...57).contains(byte) || byte == UInt8(ascii: "_")
    }

    /// What follows `[[…]]` or `[=[…]=]`; `nil` unless the bytes begin with one.
    private static func skipLongBracket(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        guard bytes.first == UInt8(ascii: "[") else { return nil }
        let level = bytes.dropFirst().prefix { $0 == UInt8(ascii: "=") }
        guard bytes.dropFirst(level.count + 1).first == UInt8(ascii: "[") else { return nil }
        let end = [UInt8(ascii: "]")] + level + [UInt8(ascii: "]")]
        var rest = bytes.dropFirst(level.count + 2)
        while !rest.isEmpty, !rest.starts(with: end) { rest.removeFirst() }
        return rest.dropFirst(end.count)
    }
}
