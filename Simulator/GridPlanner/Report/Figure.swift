/// Numbers as people read them.
struct Figure {
    static func decimal(_ value: Double, places: Int) -> String {
        let scale = (0..<places).reduce(1) { product, _ in product * 10 }
        let (whole, fraction) = Int((value * Double(scale)).rounded()).quotientAndRemainder(dividingBy: scale)
        return places == 0 ? "\(whole)" : "\(whole).\(String(scale + fraction).dropFirst())"
    }

    static func percentage(_ fraction: Double) -> String {
        decimal(fraction * 100, places: fraction > 0 && fraction < 0.01 ? 2 : 1) + "%"
    }

    static func count(_ count: Int) -> String {
        count < 1_000
            ? "\(count)" : Self.count(count / 1_000) + "," + String(1_000 + count % 1_000).dropFirst()
    }

    static func count(_ value: Double) -> String {
        value > 0 && value < 10 && value != value.rounded()
            ? decimal(value, places: 1) : count(Int(value.rounded()))
    }

    static func bytes(_ count: Int) -> String {
        let units = ["B", "KiB", "MiB", "GiB", "TiB"]
        let index = units.indices.last { count >= 1 << (10 * $0) } ?? 0
        let value = Double(count) / Double(1 << (10 * index))
        return decimal(value, places: value == value.rounded() || value >= 100 ? 0 : 1) + " " + units[index]
    }

    static func time(milliseconds: Int64) -> String {
        let seconds = Double(milliseconds) / 1_000
        let (size, unit): (Double, String) =
            seconds < 180 ? (1, "s") : seconds < 10_800 ? (60, "min") : (3_600, "h")
        return decimal(seconds / size, places: seconds < 10 * size ? 1 : 0) + " " + unit
    }

    static func count(_ count: Int, _ noun: String, _ plural: String? = nil) -> String {
        "\(Self.count(count)) \(count == 1 ? noun : plural ?? noun + "s")"
    }
}
