/// Shows on standard error how far a long job has come, if a person looks at it.
struct ProgressBar {
    private static let width = 30
    private static let interval = Duration.milliseconds(100)

    private let isShown = Terminal.showsProgress
    /// A short job shows nothing.
    private var nextLineAt = ContinuousClock.now + .milliseconds(500)

    /// `fraction`: `nil` when the end is not known.
    mutating func show(_ text: @autoclosure () -> String, fraction: @autoclosure () -> Double?) {
        guard isShown, ContinuousClock.now >= nextLineAt else { return }
        nextLineAt = .now + Self.interval
        let bar = fraction().map { fraction in
            let count = Int(min(1, fraction) * Double(Self.width))
            return
                "[\(String(repeating: "#", count: count))\(String(repeating: "-", count: Self.width - count))] "
        }
        writeToStandardError("\r\(bar ?? "")\(text())\u{1B}[K")
    }

    func erase() {
        if isShown { writeToStandardError("\r\u{1B}[K") }
    }
}
