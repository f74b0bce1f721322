/// A line between two axes, as SVG; its texts must be free of markup.
struct LineChart {
    struct Line {
        /// From 0 to 1 across, and in the unit of the chart upwards.
        let points: [(x: Double, y: Double)]
        /// What a mark on each point says; empty for none.
        var marks: [String] = []
        var emphasizedIndex: Int?
    }

    private static let margins = (left: 72.0, right: 36.0, top: 14.0, bottom: 48.0)

    let title: String
    let line: Line
    let xTicks: [(x: Double, label: String)]
    let xLabel: String
    let top: Double
    var size = (width: 760.0, height: 320.0)
    let yLabel: (Double) -> String

    /// The least number of 1, 2, 4 or 8 with zeros behind it that is not below `value`, so that quarters of it are round.
    static func roundTop(above value: Double) -> Double {
        var top = 1.0
        for step in 0..<72 where top < value { top *= step % 4 == 3 ? 1.25 : 2 }
        return top
    }

    var svg: String {
        var parts = [
            "<svg viewBox=\"0 0 \(Int(size.width)) \(Int(size.height))\" role=\"img\" aria-label=\"\(title)\">"
        ]
        for quarter in 0...4 {
            let value = top * Double(quarter) / 4
            parts.append(
                "<line x1=\"\(across(0))\" x2=\"\(across(1))\" y1=\"\(up(value))\" y2=\"\(up(value))\"/>")
            parts.append(
                "<text x=\"\(Self.margins.left - 8)\" y=\"\(up(value))\" dy=\"4\" text-anchor=\"end\">\(yLabel(value))</text>"
            )
        }
        for tick in xTicks + [(0.5, xLabel)] {
            let drop = tick.label == xLabel ? 42 : 20
            parts.append(
                "<text x=\"\(across(tick.x))\" y=\"\(up(0))\" dy=\"\(drop)\" text-anchor=\"middle\">\(tick.label)</text>"
            )
        }
        let points = line.points.map { "\(across($0.x)),\(up($0.y))" }.joined(separator: " ")
        parts.append("<polyline points=\"\(points)\"/>")
        for (index, (point, mark)) in zip(line.points, line.marks).enumerated() {
            let radius = index == line.emphasizedIndex ? 7 : 3.5
            parts.append(
                "<circle cx=\"\(across(point.x))\" cy=\"\(up(point.y))\" r=\"\(radius)\"><title>\(mark)</title></circle>"
            )
        }
        return parts.joined(separator: "\n") + "</svg>"
    }

    private func across(_ x: Double) -> String {
        Figure.decimal(
            Self.margins.left + x * (size.width - Self.margins.left - Self.margins.right), places: 1)
    }

    private func up(_ y: Double) -> String {
        Figure.decimal(
            Self.margins.top + (1 - min(1, y / top)) * (size.height - Self.margins.top - Self.margins.bottom),
            places: 1)
    }
}
