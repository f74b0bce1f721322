import GridCommandLine
import GridDocument
import GridSimulator

/// What a person wants to have of one run, besides whether it passed.
struct RunOutput {
    private let recordPath: String?
    private let tracePath: String?
    private let pagePath: String?
    private let junitPath: String?
    private let window: ClosedRange<Duration>?
    private let isVerbose: Bool

    /// Takes its options; files are opened when the run begins.
    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        isVerbose = arguments.contains("--verbose")
        window = try arguments["--html-window"].map(Self.window)
        recordPath = arguments["--record"]
        tracePath = arguments["--trace"]
        pagePath = arguments["--html"]
        junitPath = arguments["--junit"]
        guard window == nil || pagePath != nil else {
            throw CommandProblem(message: "--html-window requires --html FILE")
        }
    }

    private static func window(_ text: String) throws(CommandProblem) -> ClosedRange<Duration> {
        let kind = ScalarKind<Duration>.duration(in: .zero ... .seconds(604_800))
        let ends = text.split(separator: "-", omittingEmptySubsequences: false).map { kind.parse(String($0)) }
        guard ends.count == 2, case .success(let begin) = ends[0], case .success(let end) = ends[1],
            begin <= end
        else {
            throw CommandProblem(message: "--html-window must be a time range such as 12s-15s, not '\(text)'")
        }
        return begin...end
    }

    /// Runs a world and writes what is wanted.
    ///
    /// `path`: where the scenario was read from. `prepare` may change the world before it begins.
    func run(
        _ scenario: Scenario, seed: UInt64, path: String, _ prepare: (World) -> Void = { _ in }
    ) throws(CommandProblem) -> SimulationReport {
        // All before the run, so that nothing is run in vain.
        let recordFile = try recordPath.map(OutputFile.init)
        let traceFile = try tracePath.map(OutputFile.init)
        let pageFile = try pagePath.map(OutputFile.init)
        let junitFile = try junitPath.map(OutputFile.init)
        traceFile?.write(TraceFrame.opening(scenario, seed: seed) + "\n")
        let world = World(
            scenario, seed: seed, traceSink: traceFile.map { file in { file.write($0.line + "\n") } })
        if pageFile != nil { world.recorder = Recorder(window: window) }
        prepare(world)
        let report = world.run()
        recordFile?.write(report.recorded.document.jsonText)
        try recordFile?.close()
        traceFile?.write(TraceFrame.closing(report) + "\n")
        try traceFile?.close()
        if let pageFile, let recording = world.recorder?.recording {
            pageFile.write(RunPage(report, recording, path: path).html)
            try pageFile.close()
        }
        if let junitFile {
            var junit = JUnitReport(path: path)
            junit.add(report)
            junitFile.write(junit.xml)
            try junitFile.close()
        }
        return report
    }

    /// Tells a person how the run was.
    func tell(_ report: SimulationReport, path: String) {
        let style = TextStyle(hasColors: Terminal.showsColors)
        print(isVerbose ? report.account(path: path) : report.summary(path: path, style: style))
    }
}
