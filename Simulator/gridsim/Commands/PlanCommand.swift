import GridCommandLine
import GridConfiguration
import GridDocument
import GridPlanner
import GridTraces

/// Predicts hit ratio and origin load from a trace.
struct PlanCommand {
    static let options =
        PlanArguments.options + [
            CommandOption("--rate", "N", "Requests per second of a trace without times (default: 10000)."),
            CommandOption(
                "--format", "NAME",
                "monitor, twitter, csv, gridsim or keys (default: recognised by the content).",
                completedBy: .words(TraceFormat.allCases.map(\.rawValue))),
            CommandOption(
                "--columns", "PAIRS",
                "What the columns of a CSV file are, if their headings do not tell: such as key=lbn,time_ms=ts,size=len."
            ),
            CommandOption(
                "--date-order", "ORDER",
                "dmy or mdy, for dates such as 3/4/2026 (default: as the dates show).",
                completedBy: .words(DateOrder.allCases.map(\.rawValue))),
            CommandOption("--json", "", "Print JSON instead of the summary."),
            CommandOption(
                "--html", "FILE", "Also write the plan as one HTML page with curves.", completedBy: .file),
        ]

    private let path: String
    private let wanted: PlanArguments
    private let format: TraceFormat?
    private let columns: ColumnNames
    private let dateOrder: DateOrder?
    private let requestsPerSecond: Int
    private let wantsJSON: Bool
    private let pagePath: String?

    init(_ arguments: ParsedCommand) throws(CommandProblem) {
        (path, wanted) = (arguments.requiredOperand, try PlanArguments(arguments))
        format = try arguments.value("--format", .word)
        guard let columns = ColumnNames(arguments["--columns"] ?? "") else {
            throw .misuse(
                "--columns takes pairs such as key=lbn,time_ms=ts, for each of key, time, operation, size, ttl, key_size and client at most once"
            )
        }
        guard arguments["--columns"] == nil || format ?? .csv == .csv else {
            throw .misuse("--columns needs the format csv")
        }
        self.columns = columns
        dateOrder = try arguments.value("--date-order", .word)
        requestsPerSecond = try arguments.number("--rate", in: 1...1_000_000_000) ?? 10_000
        (wantsJSON, pagePath) = (arguments.contains("--json"), arguments["--html"])
        guard pagePath != path else { throw .misuse("--html would overwrite the trace; name another file") }
    }

    func run() throws(CommandProblem) -> ExitStatus {
        var bar = ProgressBar()
        defer { bar.erase() }
        let (traffic, source) = try read(showing: &bar)
        let pageFile = try pagePath.map(OutputFile.init)
        let plan = Planner(traffic, options: wanted.options).plan(for: wanted.shape) {
            subject, doneCount, count in
            bar.show("simulating: \(subject)", fraction: Double(doneCount) / Double(count))
        }
        bar.erase()
        pageFile?.write(PlanPage(plan, source).html)
        try pageFile?.close()
        print(wantsJSON ? String(plan.document(source).jsonText.dropLast()) : plan.screen(source))
        return plan.reachesTarget ? .passed : .violated
    }

    private func read(showing bar: inout ProgressBar) throws(CommandProblem) -> (Traffic, Plan.Source) {
        let file: TraceFile
        do throws(FileProblem) {
            file = try TraceFile(path)
        } catch {
            throw CommandProblem(message: "the file \(path) \(error)")
        }
        var decoder = TraceDecoder(
            fileName: file.name, format: format, columns: columns, dateOrder: dateOrder)
        var sampler = TrafficSampler(for: wanted.shape.settings, requestsPerSecond: requestsPerSecond)
        var isLast = false
        while !isLast {
            let bytes = try file.next()
            isLast = bytes.isEmpty
            do throws(DocumentProblem) {
                try decoder.read(bytes, isLast: isLast) { sampler.add($0) }
            } catch {
                throw CommandProblem(message: error.description)
            }
            bar.show("reading: \(decoder.requestCount) requests", fraction: file.readFraction)
        }
        let traffic = sampler.finish(recordedPartsPerMillion: decoder.samplePartsPerMillion)
        guard traffic.requestCount > 0, let format = decoder.format else {
            throw CommandProblem(
                message: (["\(file.name) has no request to a key."] + decoder.notes).joined(separator: " "))
        }
        guard traffic.readCount > 0 || wanted.options.targetHitRatio == nil else {
            throw CommandProblem(message: "\(file.name) has no read, so no cluster reaches a hit ratio")
        }
        let notes = (file.isCut ? ["The gzip file is cut; only its beginning is used."] : []) + decoder.notes
        return (traffic, Plan.Source(name: file.name, format: format.title, notes: notes))
    }
}
