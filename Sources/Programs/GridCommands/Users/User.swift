private import GridCollections
private import GridTLS

/// Somebody who may use some commands on some keys.
///
/// Source: redis.io, "ACL", whose rules these are.
package struct User: Hashable, Sendable {
    let name: String
    private(set) var isEnabled = false
    private(set) var needsNoPassword = false
    private var passwords: [SecureDigest] = []
    private var keyPatterns: [GlobPattern] = []
    private var channelPatterns: [GlobPattern] = []
    /// The rules about commands in their order; later ones win.
    private var commandRules = ["-@all"]
    /// The full names of the commands that the rules permit.
    private var commands: Set<String> = []

    private init(name: String) { self.name = name }

    /// Whoever connects, where nobody has to authenticate.
    static let everybody = {
        var user = User(name: "default")
        for rule in ["on", "nopass", "allkeys", "allchannels", "allcommands"] { _ = user.apply(rule) }
        return user
    }()

    /// Nobody: a default user who is not permitted to do anything.
    static let nobody = User(name: "default")

    /// Makes a user of a line such as `user app on >password ~app:* +@read`.
    ///
    /// - Throws: ``UserProblem`` with the word that is no rule.
    init(_ line: Substring) throws(UserProblem) {
        let words = line.split(whereSeparator: \.isWhitespace)
        guard words.count >= 2, words[0] == "user" else { throw .notAUser }
        self.init(name: String(words[1]))
        for word in words.dropFirst(2) {
            guard apply(String(word)) else { throw .unknownRule(String(word)) }
        }
    }

    // MARK: Questions

    var mayDoEverything: Bool {
        isEnabled && commands.count == Self.allCommands.count && keyPatterns.contains(.everything)
            && channelPatterns.contains(.everything)
    }

    func hasPassword(_ password: [UInt8]) -> Bool {
        isEnabled && (needsNoPassword || passwords.contains(SecureDigest(of: password)))
    }

    func mayUse(_ command: CommandSpecification) -> Bool { commands.contains(command.name) }

    func mayUse(key: [UInt8]) -> Bool { keyPatterns.contains { $0.matches(key.span) } }

    func mayUse(channel: [UInt8]) -> Bool { channelPatterns.contains { $0.matches(channel.span) } }

    // MARK: Rules

    /// Changes what the user may do; returns `false` when that is no rule.
    private mutating func apply(_ rule: String) -> Bool {
        let rest = String(rule.dropFirst())
        switch rule {
        case "on": isEnabled = true
        case "off": isEnabled = false
        case "nopass": (needsNoPassword, passwords) = (true, [])
        case "resetpass": (needsNoPassword, passwords) = (false, [])
        case "allkeys": keyPatterns = [.everything]
        case "resetkeys": keyPatterns = []
        case "allchannels": channelPatterns = [.everything]
        case "resetchannels": channelPatterns = []
        case "allcommands": return permit("@all", true)
        case "nocommands": return permit("@all", false)
        case _ where rule.hasPrefix(">"):
            (needsNoPassword, passwords) = (false, passwords + [SecureDigest(of: Array(rest.utf8))])
        case _ where rule.hasPrefix("#"):
            guard let digest = SecureDigest(hexadecimal: rest) else { return false }
            (needsNoPassword, passwords) = (false, passwords + [digest])
        case _ where rule.hasPrefix("~"): keyPatterns.append(GlobPattern(Array(rest.utf8)))
        case _ where rule.hasPrefix("&"): channelPatterns.append(GlobPattern(Array(rest.utf8)))
        case _ where rule.hasPrefix("+"): return permit(rest.lowercased(), true)
        case _ where rule.hasPrefix("-"): return permit(rest.lowercased(), false)
        default: return false
        }
        return true
    }

    private static let allCommands = CommandTable.standard.commands.flatMap { [$0] + $0.subcommands }

    /// Permits or forbids a command, or a class of them that begins with `@`; returns `false` when there is none of that name.
    private mutating func permit(_ target: String, _ isPermitted: Bool) -> Bool {
        let targets = Self.allCommands.filter { command in
            target == "@all" || command.categories.contains(target) || command.name == target
                || command.name.hasPrefix(target + "|")
        }
        guard !targets.isEmpty else { return false }
        for command in targets {
            if isPermitted { commands.insert(command.name) } else { commands.remove(command.name) }
        }
        if target == "@all" { commandRules = [] }
        commandRules.append((isPermitted ? "+" : "-") + target)
        return true
    }

    // MARK: Descriptions

    var flags: [String] { [isEnabled ? "on" : "off"] + (needsNoPassword ? ["nopass"] : []) }
    var passwordDigests: [String] { passwords.map(\.hexadecimal) }
    var commandDescription: String { commandRules.joined(separator: " ") }
    var keyDescription: String { Self.describe(keyPatterns, "~") }
    var channelDescription: String { Self.describe(channelPatterns, "&") }

    /// The line of the file that makes such a user, with digests in place of passwords.
    var description: String {
        let isEveryChannel = channelPatterns.contains(.everything)
        let parts =
            flags + passwordDigests.map { "#" + $0 }
            + [keyDescription, isEveryChannel ? "" : "resetchannels", channelDescription, commandDescription]
        return "user \(name) " + parts.filter { !$0.isEmpty }.joined(separator: " ")
    }

    private static func describe(_ patterns: [GlobPattern], _ marker: String) -> String {
        patterns.map { marker + String(decoding: $0.bytes, as: UTF8.self) }.joined(separator: " ")
    }
}

/// Why a line makes no user.
package enum UserProblem: Error, Hashable, Sendable {
    /// It does not begin with `user` and a name.
    case notAUser
    case unknownRule(String)
    /// There is another line for this name.
    case repeated(String)
}

extension UserProblem: CustomStringConvertible {
    /// Whether a word that is no rule cannot well be a password without its sign: it names a command.
    private static func mayBeTold(_ rule: String) -> Bool {
        guard let sign = rule.first, sign == "+" || sign == "-" else { return false }
        return rule.dropFirst().allSatisfy { $0.isASCII && ($0.isLowercase || "@|-".contains($0)) }
    }

    package var description: String {
        switch self {
        case .notAUser: "does not begin with 'user' and a name"
        case .unknownRule(let rule) where Self.mayBeTold(rule):
            "has '\(rule)', which names no command or command category"
        case .unknownRule: "has an unknown rule; a password needs the prefix '>'"
        case .repeated(let name): "defines '\(name)' twice"
        }
    }
}

extension GlobPattern {
    fileprivate static let everything = GlobPattern([UInt8(ascii: "*")])
}
