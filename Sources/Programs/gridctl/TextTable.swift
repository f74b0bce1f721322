/// A text table with aligned columns.
struct TextTable {
    /// The terminal colour codes of the member states that are highlighted (ECMA-48, section 8.3.117).
    private static let colours = ["alive": "32", "suspected": "33", "quarantined": "33", "dead": "31"]

    private var rows: [[String]]

    init(_ titles: String...) {
        rows = [titles]
    }

    /// Adds a row.
    ///
    /// - Precondition: it has a cell for each title.
    mutating func append(_ cells: String...) {
        precondition(cells.count == rows[0].count, "\(cells.count) cells for \(rows[0].count) columns")
        rows.append(cells)
    }

    /// The table; columns that hold nothing but numbers are flush right, and the column `State` may have colours.
    func text(hasColours: Bool = false) -> String {
        let columns = rows[0].indices.map { column in
            let cells = rows.map { $0[column] }
            let isNumeric = cells.count > 1 && cells.dropFirst().allSatisfy(Self.isNumber)
            return (width: cells.map(\.count).max() ?? 0, isNumeric: isNumeric, title: cells[0])
        }
        let lines = rows.map { row in
            let cells = zip(row, columns).map { cell, column in
                let space = String(repeating: " ", count: column.width - cell.count)
                let text = hasColours && column.title == "State" ? Self.coloured(cell) : cell
                return column.isNumeric ? space + text : text + space
            }
            let line = cells.joined(separator: "  ")
            return line.lastIndex { $0 != " " }.map { String(line[...$0]) } ?? ""
        }
        return lines.joined(separator: "\n")
    }

    private static func coloured(_ state: String) -> String {
        colours[state].map { "\u{1B}[\($0)m\(state)\u{1B}[0m" } ?? state
    }

    /// Whether the cell is a number, with a unit or without, or stands for none.
    private static func isNumber(_ cell: String) -> Bool {
        cell == "-" || cell.split(separator: " ").first.map { Double($0) != nil } ?? false
    }
}
