import GridDocument

extension DocumentNode {
    /// The field of a map; it is empty if the map lacks it.
    subscript(key: String) -> DocumentNode {
        guard case .map(let fields) = content, let field = fields.first(where: { $0.key == key }) else {
            return DocumentNode(.scalar("", isQuoted: false), at: position)
        }
        return field.value
    }

    /// The elements of a list.
    var items: [DocumentNode] {
        guard case .list(let items) = content else { return [] }
        return items
    }

    /// A word, a text or a number as it is written; empty for `null`.
    var text: String {
        guard case .scalar(let text, _) = content, !isNull else { return "" }
        return text
    }

    /// The value as an integer; 0 when it is not one.
    var count: Int { Int(text) ?? 0 }
}
