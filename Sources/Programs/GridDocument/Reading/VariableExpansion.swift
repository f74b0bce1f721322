/// Replaces `${NAME}` and `${NAME:-default}` in values with environment variables.
///
/// Values are expanded after parsing, once, so a variable can add neither structure nor further references. `$${` is
/// a literal `${`; every other `$` stands for itself. As in a shell, the default also replaces an empty variable.
///
/// Source: POSIX.1-2017, Shell Command Language, section 2.6.2.
package struct VariableExpansion: Sendable {
    private let variables: [String: String]

    /// Of two variables with one name, the first counts.
    package init(_ environment: [(String, String)]) {
        variables = Dictionary(environment) { first, _ in first }
    }

    /// `node` with every value expanded; keys stay as they are, and list items that expand to nothing are left out.
    ///
    /// A value that cannot be expanded carries its problem, which is reported when the value is read.
    package func expanding(_ node: DocumentNode) -> DocumentNode {
        switch node.content {
        case .list(let items):
            let expanded = items.map(expanding).filter {
                $0.template == nil || $0.content != .scalar("", isQuoted: true)
            }
            return DocumentNode(.list(expanded), at: node.position)
        case .map(let fields):
            let expanded = fields.map {
                DocumentField(key: $0.key, keyPosition: $0.keyPosition, value: expanding($0.value))
            }
            return DocumentNode(.map(expanded), at: node.position)
        case .scalar(let text, isQuoted: _):
            guard text.contains("${") else { return node }
            do throws(ScalarProblem) {
                let (expanded, hasReference) = try expanding(text)
                let template = hasReference ? DocumentNode.Template(text: text, problem: nil) : nil
                return DocumentNode(.scalar(expanded, isQuoted: true), at: node.position, template: template)
            } catch {
                return DocumentNode(
                    node.content, at: node.position, template: .init(text: text, problem: error))
            }
        }
    }

    private func expanding(_ text: String) throws(ScalarProblem) -> (text: String, hasReference: Bool) {
        var (result, hasReference) = ("", false)
        var rest = text[...]
        while let opening = rest.firstRange(of: "${") {
            let before = rest[..<opening.lowerBound]
            rest = rest[opening.upperBound...]
            if before.last == "$" {
                result += before + "{"
                continue
            }
            guard let closing = rest.firstIndex(of: "}") else { throw Self.malformed }
            result += try before + value(of: rest[..<closing])
            rest = rest[closing...].dropFirst()
            hasReference = true
            guard result.utf8.count <= DocumentLimits.expandedValueSizeInBytes else {
                throw ScalarProblem(
                    message: "the value expands to more than \(DocumentLimits.expandedValueSizeInBytes) bytes"
                )
            }
        }
        return (result + rest, hasReference)
    }

    /// The value of what stands between `${` and `}`.
    private func value(of reference: Substring) throws(ScalarProblem) -> String {
        let name = String(reference.prefix { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") })
        let tail = reference.dropFirst(name.count)
        guard name.first?.isNumber == false, tail.isEmpty || tail.hasPrefix(":-") else {
            throw Self.malformed
        }
        guard !tail.contains("${") else {
            throw ScalarProblem(
                message: "the default of \(name.clippedForMessage) cannot contain another ${...}")
        }
        if let value = variables[name], tail.isEmpty || !value.isEmpty { return value }
        guard tail.isEmpty else { return String(tail.dropFirst(2)) }
        throw Self.unset(name.clippedForMessage)
    }

    /// The message omits the text, because it may be a password that happens to contain `${`.
    private static let malformed = ScalarProblem(
        message: "invalid variable reference; write ${NAME} or ${NAME:-default}, or $${ for a literal ${")

    private static func unset(_ name: String) -> ScalarProblem {
        let remedy =
            name == "HOSTNAME"
            ? "shells do not export it: run 'export HOSTNAME=$(hostname)', or add 'Environment=HOSTNAME=%H' to the "
                + "systemd unit"
            : "export it, or give a default with ${\(name):-default}"
        return ScalarProblem(message: "the environment variable \(name) is not set; \(remedy)")
    }
}

extension DocumentValue {
    /// The document with each `${` in its values escaped, so that expansion restores it.
    package var escapingReferences: DocumentValue {
        switch self {
        case .text(let text): .text(text.replacing("${", with: "$${"))
        case .literal: self
        case .list(let items): .list(items.map(\.escapingReferences))
        case .map(let fields): .map(fields.map { Field($0.key, $0.value.escapingReferences) })
        }
    }
}
