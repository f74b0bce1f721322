extension Setting {
    /// The documentation, what is permitted, and the default.
    func explanation(_ defaults: SidecarConfiguration) -> String {
        let standard = derivedDefault ?? text(of: defaults)
        let ending = standard.isEmpty ? "" : " Default: \(standard)."
        return "\(documentation) Allowed: \(expectation).\(ending)"
    }
}

/// Breaks `text` between words into lines of at most `width` characters; a longer word has its own line.
func wrapped(_ text: String, width: Int) -> [String] {
    var lines: [String] = []
    for word in text.split(separator: " ") {
        if let last = lines.last, last.count + 1 + word.count <= width {
            lines[lines.count - 1] = "\(last) \(word)"
        } else {
            lines.append(String(word))
        }
    }
    return lines
}
