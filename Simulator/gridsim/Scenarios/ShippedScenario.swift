import CGridScenarios

/// A file of `configs/simulator`, compiled into the program so that it is available in any folder.
struct ShippedScenario: Sendable {
    /// The value of the file's `name` field, which is also the file's name without `.yaml`.
    let name: String
    let text: String

    static let all: [ShippedScenario] = {
        // The text is a constant that ends with a zero byte.
        let files = unsafe String(cString: grid_shipped_scenarios())
        return files.split(separator: "\u{0C}").map { ShippedScenario(text: $0) }
    }()

    private init(text: Substring) {
        let field = "name: "
        guard let line = text.split(whereSeparator: \.isNewline).first(where: { $0.hasPrefix(field) }) else {
            preconditionFailure("a shipped scenario has no line that begins with '\(field)':\n\(text)")
        }
        name = String(line.dropFirst(field.count))
        self.text = String(text)
    }
}
