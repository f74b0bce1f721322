/// One argument of a command, or a group of them, as `COMMAND DOCS` reports it; `redis-cli` builds its hints from this.
///
/// It is read from the notation of manuals: `KEYWORD`, `name`, `[optional]`, `(one | another)`, and `…` behind what may be repeated.
///
/// Source: redis.io, "Redis command arguments".
struct CommandSyntax {
    private static let integerNames = [
        "count", "cursor", "end", "id", "index", "milliseconds", "number", "offset", "seconds", "start",
    ]

    private var name: String
    private var type: String
    private var token: String?
    private var flags: [String] = []
    private var parts: [CommandSyntax] = []

    /// The arguments that `notation` names.
    static func arguments(_ notation: Substring) -> [CommandSyntax] {
        let spaced = String(notation.flatMap { "[]()".contains($0) ? " \($0) " : "\($0)" })
        var words = spaced.split(separator: " ")[...]
        return sequence(&words)
    }

    /// Reads up to the next bar or closing bracket.
    private static func sequence(_ words: inout ArraySlice<Substring>) -> [CommandSyntax] {
        var arguments: [CommandSyntax] = []
        while let word = words.first, !["|", "]", ")"].contains(word) {
            words.removeFirst()
            switch word {
            case "…": arguments[arguments.count - 1].flags.append("multiple")
            case "[", "(":
                var choices: [CommandSyntax] = []
                repeat { choices.append(group(sequence(&words), as: "block")) } while words.popFirst() == "|"
                arguments.append(group(choices, as: "oneof"))
                if word == "[" { arguments[arguments.count - 1].flags.insert("optional", at: 0) }
            default: arguments.append(single(String(word)))
            }
        }
        return arguments
    }

    private static func single(_ word: String) -> CommandSyntax {
        guard word == word.lowercased() else {
            return CommandSyntax(name: word.lowercased(), type: "pure-token", token: word)
        }
        return CommandSyntax(
            name: word,
            type: word.hasSuffix("key") ? "key" : integerNames.contains(word) ? "integer" : "string")
    }

    private static func group(_ parts: [CommandSyntax], as type: String) -> CommandSyntax {
        guard parts.count > 1 else { return parts[0] }
        return CommandSyntax(name: parts.map(\.name).joined(separator: "-"), type: type, parts: parts)
    }

    /// Writes the field that lists these arguments.
    static func write(_ arguments: [CommandSyntax], to reply: inout RESPWriter) {
        reply.writeBulk("arguments")
        reply.beginArray(count: arguments.count)
        for argument in arguments {
            let texts =
                ["name", argument.name, "type", argument.type] + (argument.token.map { ["token", $0] } ?? [])
            reply.beginMap(
                count: texts.count / 2 + [argument.flags.isEmpty, argument.parts.isEmpty].count { !$0 })
            for text in texts { reply.writeBulk(text) }
            if !argument.flags.isEmpty {
                reply.writeBulk("flags")
                reply.writeStatusSet(argument.flags)
            }
            if !argument.parts.isEmpty { write(argument.parts, to: &reply) }
        }
    }
}
