private import GridTLS

/// An ACL user, who may run certain commands on certain keys.
///
/// Source: redis.io, "ACL", whose rules these are.
package struct User: Hashable, Sendable {
    let name: String
    private(set) var isEnabled = false
    private(set) var needsNoPassword = false
    private var passwords: [SecureDigest] = []
    /// The user's own permissions, then those of its selectors; one of them has to cover a whole request.
    private(set) var permissions = [Permissions()]

    private init(name: String) { self.name = name }

    /// The unrestricted default user, which every client is if no users are configured.
    static let everybody = {
        var user = User(name: "default")
        for rule in ["on", "nopass", "allkeys", "allchannels", "allcommands"] { _ = user.apply(rule[...]) }
        return user
    }()

    /// A default user who is not permitted to do anything.
    static let nobody = User(name: "default")

    /// Makes a user of a line such as `user app on >password ~app:* +@read (~log:* +append)`.
    ///
    /// - Throws: ``UserProblem`` with the word that is no rule.
    init(_ line: Substring) throws(UserProblem) {
        let words = line.split(whereSeparator: \.isWhitespace)
        guard words.count >= 2, words[0].lowercased() == "user" else { throw .notAUser }
        self.init(name: String(words[1]))
        var rest = words.dropFirst(2)
        while let word = rest.first {
            if word.hasPrefix("(") {
                guard let end = rest.firstIndex(where: { $0.hasSuffix(")") }) else { throw .openSelector }
                try addSelector(rest[...end].joined(separator: " ").dropFirst().dropLast())
                rest = rest[(end + 1)...]
            } else {
                guard apply(rest.removeFirst()) else { throw .unknownRule(String(word)) }
            }
        }
    }

    // MARK: Questions

    var mayDoEverything: Bool { isEnabled && permissions.contains(where: \.coverEverything) }

    func hasPassword(_ password: [UInt8]) -> Bool {
        isEnabled && (needsNoPassword || passwords.contains(SecureDigest(of: password)))
    }

    /// Whether the user may know that there is such a key.
    func mayUse(key: [UInt8]) -> Bool { permissions.contains { $0.cover(key: key, for: []) } }

    // MARK: Rules

    /// Changes what the user may do; returns `false` when that is no rule.
    private mutating func apply(_ rule: Substring) -> Bool {
        switch rule.lowercased() {
        case "on": isEnabled = true
        case "off": isEnabled = false
        case "nopass": (needsNoPassword, passwords) = (true, [])
        case "resetpass": (needsNoPassword, passwords) = (false, [])
        case "reset": self = User(name: name)
        case "clearselectors": permissions = [permissions[0]]
        // These rules concern the checking of `RESTORE` payloads; they are accepted and have no effect.
        case "sanitize-payload", "skip-sanitize-payload": break
        default: return changePasswords(by: rule) || permissions[0].apply(rule)
        }
        return true
    }

    /// Adds a password after `>` or a digest after `#`; removes one after `<` or `!`.
    private mutating func changePasswords(by rule: Substring) -> Bool {
        guard let sign = rule.first, "><#!".contains(sign) else { return false }
        let rest = rule.dropFirst()
        let digest: SecureDigest? =
            "><".contains(sign) ? SecureDigest(of: Array(rest.utf8)) : SecureDigest(hexadecimal: String(rest))
        guard let digest else { return false }
        passwords.removeAll { $0 == digest }
        if ">#".contains(sign) { (needsNoPassword, passwords) = (false, passwords + [digest]) }
        return true
    }

    private mutating func addSelector(_ rules: Substring) throws(UserProblem) {
        var selector = Permissions()
        for rule in rules.split(separator: " ") {
            guard selector.apply(rule) else { throw .unknownRule(String(rule)) }
        }
        permissions.append(selector)
    }

    // MARK: Descriptions

    var flags: [String] { [isEnabled ? "on" : "off"] + (needsNoPassword ? ["nopass"] : []) }
    var passwordDigests: [String] { passwords.map(\.hexadecimal) }

    /// The line of the file that makes such a user, with digests in place of passwords.
    var description: String { line(with: flags + passwordDigests.map { "#" + $0 }) }

    /// The user's line without anything about passwords.
    var rules: String { line(with: ["on"]) }

    private func line(with words: [String]) -> String {
        let selectors = permissions.dropFirst().map { "(\($0.description))" }
        return "user \(name) " + (words + [permissions[0].description] + selectors).joined(separator: " ")
    }
}
