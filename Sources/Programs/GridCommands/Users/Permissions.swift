private import GridCollections

/// Commands, and the keys and channels that they may be used on: the rules of a user, or of one of its selectors.
struct Permissions: Hashable, Sendable {
    private struct KeyRule: Hashable, Sendable {
        let pattern: GlobPattern
        var access = KeyAccess.all
    }

    private static let allCommands = CommandTable.standard.commands.flatMap { [$0] + $0.subcommands }

    private var keyRules: [KeyRule] = []
    private var channelPatterns: [GlobPattern] = []
    /// The rules about commands in their order; later ones win.
    private var commandRules = ["-@all"]
    /// The full names of the commands that the rules permit.
    private var commands: Set<String> = []
    /// The permitted first arguments, in lower case, of commands that a rule such as `+select|0` restricts.
    private var firstArguments: [String: Set<String>] = [:]

    init() {}

    // MARK: Questions

    var coverEverything: Bool {
        commands.count == Self.allCommands.count && keyRules.contains(KeyRule(pattern: .everything))
            && channelPatterns.contains(.everything)
    }

    func cover(_ command: CommandSpecification, in request: RESPRequest) -> Bool {
        commands.contains(command.name)
            || request.count > 1
                && firstArguments[command.name]?.contains(request.text(at: 1).lowercased()) == true
    }

    /// Whether the rules grant `access` to `key`; `access` is evaluated only for rules that distinguish reading from writing.
    func cover(key: [UInt8], for access: @autoclosure () -> KeyAccess) -> Bool {
        keyRules.contains {
            ($0.access == .all || $0.access.contains(access())) && $0.pattern.matches(key.span)
        }
    }

    func coverAllKeys(for access: KeyAccess) -> Bool {
        keyRules.contains { $0.pattern == .everything && $0.access.contains(access) }
    }

    /// A pattern has to be that of a rule, because one that a rule only matches can cover other channels.
    func cover(_ topic: Topic) -> Bool {
        channelPatterns.contains {
            topic.kind == .pattern ? $0 == .everything || $0.bytes == topic.name : $0.matches(topic.name.span)
        }
    }

    // MARK: Rules

    /// Changes what is permitted; returns `false` when that is no rule about commands, keys or channels.
    mutating func apply(_ rule: Substring) -> Bool {
        let rest = rule.dropFirst()
        switch rule.lowercased() {
        case "allkeys": keyRules = [KeyRule(pattern: .everything)]
        case "resetkeys": keyRules = []
        case "allchannels": channelPatterns = [.everything]
        case "resetchannels": channelPatterns = []
        case "allcommands": return permit("@all", true)
        case "nocommands": return permit("@all", false)
        // Valkey writes this rule for a user who may select every database.
        case "alldbs": break
        case _ where rule.hasPrefix("~") || rule.hasPrefix("%"): return permitKeys(by: rule)
        case _ where rule.hasPrefix("&"): channelPatterns.append(GlobPattern(Array(rest.utf8)))
        case _ where rule.hasPrefix("+"): return permit(rest.lowercased(), true)
        case _ where rule.hasPrefix("-"): return permit(rest.lowercased(), false)
        default: return false
        }
        return true
    }

    private mutating func permitKeys(by rule: Substring) -> Bool {
        guard let tilde = rule.firstIndex(of: "~"), var access = KeyAccess(marker: rule[..<tilde]) else {
            return false
        }
        let pattern = GlobPattern(Array(rule[tilde...].utf8.dropFirst()))
        if let index = keyRules.firstIndex(where: { $0.pattern == pattern }) {
            access.formUnion(keyRules.remove(at: index).access)
        }
        keyRules.append(KeyRule(pattern: pattern, access: access))
        return true
    }

    /// Permits or forbids a command, or a category that begins with `@`; returns `false` when Redis has none of that name.
    private mutating func permit(_ target: String, _ isPermitted: Bool) -> Bool {
        let targets = Self.allCommands.filter { command in
            target == "@all" || command.categories.contains(target) || command.name == target
                || command.name.hasPrefix(target + "|")
        }
        guard
            !targets.isEmpty || RedisVocabulary.standard.contains(target)
                || isPermitted && permitArgument(target)
        else { return false }
        for command in targets {
            firstArguments[command.name] = nil
            if isPermitted { commands.insert(command.name) } else { commands.remove(command.name) }
        }
        if target == "@all" { commandRules = [] }
        commandRules.append((isPermitted ? "+" : "-") + target)
        return true
    }

    /// Takes `command|argument`, for a command that has no subcommands.
    private mutating func permitArgument(_ target: String) -> Bool {
        let parts = target.split(separator: "|").map(String.init)
        guard parts.count == 2 else { return false }
        guard let command = Self.allCommands.first(where: { $0.name == parts[0] }) else {
            return RedisVocabulary.standard.contains(parts[0])
        }
        guard command.subcommands.isEmpty else { return false }
        firstArguments[command.name, default: []].insert(parts[1])
        return true
    }

    // MARK: Descriptions

    var commandDescription: String { commandRules.joined(separator: " ") }

    var keyDescription: String {
        keyRules.map { $0.access.marker + "~" + $0.pattern.text }.joined(separator: " ")
    }

    var channelDescription: String { channelPatterns.map { "&" + $0.text }.joined(separator: " ") }

    /// The rules that make such permissions.
    var description: String {
        let reset = channelPatterns.contains(.everything) ? "" : "resetchannels"
        return [keyDescription, reset, channelDescription, commandDescription].filter { !$0.isEmpty }
            .joined(separator: " ")
    }
}

extension GlobPattern {
    fileprivate static let everything = GlobPattern([UInt8(ascii: "*")])

    fileprivate var text: String { String(decoding: bytes, as: UTF8.self) }
}
