/// Why a line makes no user.
package enum UserProblem: Error, Hashable, Sendable {
    /// It does not begin with `user` and a name.
    case notAUser
    case unknownRule(String)
    /// A parenthesis is not closed.
    case openSelector
    /// There is another line for this name.
    case repeated(String)
}

extension UserProblem: CustomStringConvertible {
    /// Whether an unknown rule is safe to show: it looks like a command rule, and not like a password that lacks its `>`.
    private static func mayBeTold(_ rule: String) -> Bool {
        guard let sign = rule.first, sign == "+" || sign == "-" else { return false }
        return rule.dropFirst().allSatisfy { $0.isASCII && ($0.isLowercase || "@|-_.".contains($0)) }
    }

    package var description: String {
        switch self {
        case .notAUser: "does not begin with 'user' and a name"
        case .unknownRule(let rule) where Self.mayBeTold(rule):
            "has '\(rule)', which names no command or command category"
        case .unknownRule(let rule) where rule.hasPrefix("#") || rule.hasPrefix("!"):
            "has a password digest that is not 64 hexadecimal digits; a comment needs a line of its own"
        case .unknownRule(let rule) where rule.hasPrefix("%"):
            "has a key pattern that does not begin with '%R~', '%W~' or '%RW~'"
        case .unknownRule:
            "has an unknown rule, which is not shown because it may be a password; a password needs the prefix '>'"
        case .openSelector: "has a selector without its ')'"
        case .repeated(let name): "defines '\(name)' twice"
        }
    }
}
