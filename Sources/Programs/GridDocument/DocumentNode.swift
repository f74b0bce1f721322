/// One value of a document, with the place where it starts.
///
/// YAML and JSON give the same tree. A scalar is kept as it was written: the setting that reads it decides
/// whether it is a number, a duration or a text, so `name: no` is the text "no" and never a boolean.
package struct DocumentNode: Hashable, Sendable {
    /// What a node can be.
    package enum Content: Hashable, Sendable {
        /// A single word or text; quotes and escapes are already resolved.
        case scalar(String, isQuoted: Bool)
        case list([DocumentNode])
        /// The fields in the order of the file; no key occurs twice.
        case map([DocumentField])
    }

    /// A value as it was written, with its references to environment variables.
    ///
    /// Messages show it in place of the expanded value, which may be a secret.
    package struct Template: Hashable, Sendable {
        package let text: String
        /// Why it could not be expanded.
        package let problem: ScalarProblem?
    }

    package let content: Content
    package let position: DocumentPosition
    /// `nil` unless the value refers to a variable.
    package let template: Template?

    package init(_ content: Content, at position: DocumentPosition, template: Template? = nil) {
        self.content = content
        self.position = position
        self.template = template
    }
}

/// One key of a map and its value.
package struct DocumentField: Hashable, Sendable {
    package let key: String
    package let keyPosition: DocumentPosition
    package let value: DocumentNode

    package init(key: String, keyPosition: DocumentPosition, value: DocumentNode) {
        self.key = key
        self.keyPosition = keyPosition
        self.value = value
    }
}

extension DocumentNode {
    /// Whether nothing is written here, as behind the colon of `tls:`.
    package var isEmpty: Bool { content == .scalar("", isQuoted: false) }

    /// Whether the file says `null` or `~`, which asks for the default as if the key were absent.
    package var isNull: Bool {
        content == .scalar("null", isQuoted: false) || content == .scalar("~", isQuoted: false)
    }

    /// What an error message says was found here.
    package var spelling: String {
        if let template { return "the value of \(template.text.quotedForMessage)" }
        return switch content {
        case .scalar(let text, isQuoted: false) where text.isEmpty: "nothing"
        case .scalar(let text, isQuoted: _): text.quotedForMessage
        case .list: "a list"
        case .map: "a map"
        }
    }

    /// ``spelling`` for a node that should be a map or list, with the stray character that made it a scalar.
    package var spellingWithCause: String {
        guard case .scalar(let text, isQuoted: _) = content, let advice = text.strayCharacterAdvice else {
            return spelling
        }
        return "\(spelling); \(advice)"
    }
}

extension DocumentNode {
    /// The items of a list, or of a comma-separated scalar, whose items all get the scalar's position; `nil` for a map.
    ///
    /// A key without a value has no items.
    package var items: [DocumentNode]? {
        switch content {
        case .list(let items): return items
        case .map: return nil
        case .scalar(let text, isQuoted: _):
            guard template?.problem == nil else { return [self] }
            guard text.contains(where: { $0 != " " }) else { return [] }
            return text.split(separator: ",", omittingEmptySubsequences: false).map { item in
                let trimmed = item.drop { $0 == " " }.reversed().drop { $0 == " " }.reversed()
                return DocumentNode(
                    .scalar(String(trimmed), isQuoted: !trimmed.isEmpty), at: position,
                    template: template)
            }
        }
    }
}
