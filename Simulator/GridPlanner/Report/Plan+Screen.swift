extension Plan {
    private static let screenWidth = 100
    private static let labelWidth = 11

    /// The plan on one screen.
    package func screen(_ source: Source) -> String {
        let tables = PlanTables(plan: self, source: source)
        let facts = tables.facts.map { Self.labelled($0.label, $0.text) }
        var lines = facts[0]
        if sizing?.shape != nil {
            lines += configuration.map { String(repeating: " ", count: Self.labelWidth + 2) + $0 }
        }
        lines += facts.dropFirst().joined()
        var left = Self.aligned(tables.curve)
        for (index, point) in curve.enumerated() {
            left[index + 1] += point.memoryLimitInBytes == shape.memoryLimitInBytes ? " <" : ""
        }
        let right =
            traffic.hotKeys.isEmpty
            ? [] : Self.aligned(tables.hotKeys(count: max(5, curve.count), characterCount: 26))
        lines.append("")
        for index in 0..<max(left.count, right.count) {
            let text = index < left.count ? left[index] : ""
            lines.append(index < right.count ? Self.padded(text, to: 50) + right[index] : text)
        }
        lines += [""] + Self.aligned(tables.origin) + [""] + Self.labelled("skew", tables.skew)
        for (index, note) in assumptions(source).enumerated() {
            lines += Self.labelled(index == 0 ? "assumed" : "", note)
        }
        return lines.joined(separator: "\n")
    }

    private static func padded(_ text: String, to width: Int) -> String {
        text + String(repeating: " ", count: max(0, width - text.count))
    }

    /// The first column stands to the left, the others to the right.
    private static func aligned(_ rows: [[String]]) -> [String] {
        let widths = rows[0].indices.map { column in rows.map { $0[column].count }.max() ?? 0 }
        return rows.map { row in
            zip(row, widths).dropFirst().reduce(padded(row[0], to: widths[0])) {
                $0 + padded("", to: $1.1 + 2 - $1.0.count) + $1.0
            }
        }
    }

    private static func labelled(_ label: String, _ text: String) -> [String] {
        var lines = [padded(label, to: labelWidth - 1)]
        for (index, word) in text.split(separator: " ").enumerated() {
            if index > 0, lines[lines.count - 1].count + word.count >= screenWidth {
                lines.append(padded("", to: labelWidth + 1))
            }
            lines[lines.count - 1] += " " + word
        }
        return lines
    }
}
