/// A plan as one HTML file, without scripts or links.
package struct PlanPage {
    /// More points than this are merged to their peaks.
    private static let maximumPointCount = 600

    private let plan: Plan
    private let tables: PlanTables

    package init(_ plan: Plan, _ source: Plan.Source) {
        (self.plan, tables) = (plan, PlanTables(plan: plan, source: source))
    }

    package var html: String {
        let facts = (tables.facts + [("skew", tables.skew)]).map {
            "<dt>\($0.label)</dt><dd>\(Self.escaped($0.text))</dd>"
        }
        let definitions = Incident.allCases.map { "<dt>\($0.title)</dt><dd>\($0.definition)</dd>" }
        let shares = plan.requestShares.enumerated().map {
            ["\($0.offset + 1)", Figure.percentage($0.element)]
        }
        return """
            <!DOCTYPE html>
            <html lang="en"><head><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
            <meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
            <title>Plan for \(Self.escaped(tables.name))</title>
            <style>\(String(decoding: PackageResources.plan_css, as: UTF8.self))</style></head><body>
            <h1>GridCache plan</h1><dl>\(facts.joined())</dl>
            <h2>Configuration of each node</h2><pre>\(plan.configuration.joined(separator: "\n"))</pre>
            <h2>Hit ratio against memory</h2>\(curveChart.svg)\(Self.table(tables.curve))
            <h2>Load on the origin</h2>
            <p>Reads that miss or fail. Each incident begins when the warm-up ends. All charts have the same axes.</p>
            <div class="multiples">\(originFigures.joined(separator: "\n"))</div>
            \(Self.table(tables.origin))<dl>\(definitions.joined())</dl>
            <h2>Hot keys and skew</h2><div class="beside">\(Self.table(tables.hotKeys(count: 10, characterCount: 120)))
            \(Self.table([["node", "requests as primary"]] + shares))</div>
            <h2>Assumptions</h2><ul>\(plan.assumptions(tables.source).map { "<li>\(Self.escaped($0))</li>" }.joined())</ul>
            </body></html>

            """
    }

    private var curveChart: LineChart {
        let logarithms = plan.curve.map { Self.binaryLogarithm(Double($0.memoryLimitInBytes)) }
        let (least, span) = (logarithms[0], logarithms[logarithms.count - 1] - logarithms[0])
        let places = logarithms.map { span > 0 ? ($0 - least) / span : 0.5 }
        var ticks: [(x: Double, label: String)] = []
        for (place, point) in zip(places, plan.curve) where place - (ticks.last?.x ?? -1) > 0.085 {
            ticks.append((place, Figure.bytes(point.memoryLimitInBytes)))
        }
        let line = LineChart.Line(
            points: zip(places, plan.curve).compactMap { x, point in
                plan.known(point.outcome.hitRatio.steady).map { (x, $0) }
            },
            marks: tables.curve.dropFirst().map { "\($0[0]): \($0[1])" },
            emphasizedIndex: plan.curve.firstIndex { $0.memoryLimitInBytes == plan.shape.memoryLimitInBytes })
        return LineChart(
            title: "Hit ratio against memory", line: line, xTicks: ticks, xLabel: "memory per node", top: 1
        ) {
            Figure.decimal($0 * 100, places: 0) + "%"
        }
    }

    /// One small chart for each course.
    private var originFigures: [String] {
        let courses = plan.origin.courses
        let count = max(1, courses.map(\.rates.count).max() ?? 1)
        let step = (count + Self.maximumPointCount - 1) / Self.maximumPointCount
        let top = LineChart.roundTop(above: courses.map(\.peak).max() ?? 0)
        let ticks = (0...2).map {
            (Double($0) / 2, Figure.time(milliseconds: Int64(count * plan.origin.windowSeconds * 500 * $0)))
        }
        return courses.map { course in
            // A rate holds for its whole window.
            let points = stride(from: 0, to: course.rates.count, by: step).flatMap { start in
                let rate = course.rates[start...].prefix(step).max() ?? 0
                return [start, min(start + step, count)].map { (x: Double($0) / Double(count), y: rate) }
            }
            let chart = LineChart(
                title: "Reads per second at the origin: \(course.title)",
                line: LineChart.Line(points: points),
                xTicks: ticks, xLabel: "time since it began", top: top, size: (width: 300, height: 190)
            ) { Figure.count($0) + "/s" }
            return "<figure><figcaption>\(course.title)</figcaption>\(chart.svg)</figure>"
        }
    }

    /// Exact for powers of two, and linear between them.
    private static func binaryLogarithm(_ value: Double) -> Double {
        Double(value.exponent) + value.significand - 1
    }

    private static func table(_ rows: [[String]]) -> String {
        let lines = rows.enumerated().map { index, row in
            "<tr>" + row.map { index == 0 ? "<th>\(escaped($0))</th>" : "<td>\(escaped($0))</td>" }.joined()
                + "</tr>"
        }
        return "<table>\(lines.joined(separator: "\n"))</table>"
    }

    private static func escaped(_ text: String) -> String {
        text.unicodeScalars.map { "&<>\"'".unicodeScalars.contains($0) ? "&#\($0.value);" : String($0) }
            .joined()
    }
}
