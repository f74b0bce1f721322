import GridCommandLine
import GridRDB
import GridStore

/// Takes the keys of a file or of a server, and decides which of them go to the target.
struct Importer {
    let limits: RDBLimits
    var summary = ImportSummary()
    var progress: ImportProgress
    private var target: ImportTarget
    private let prefix: [UInt8]
    private var seenCount = 0

    init(to target: ImportTarget, prefix: [UInt8], limits: RDBLimits, progress: ImportProgress) {
        (self.target, self.prefix, self.limits, self.progress) = (target, prefix, limits, progress)
    }

    /// The time against which expiries are given, in milliseconds since 1970.
    var now: UInt64 { target.now }

    /// Whether the value of a key is wanted; if not, the key is counted as skipped.
    mutating func wants(_ key: [UInt8], in database: UInt64) throws(CommandProblem) -> Bool {
        guard key.starts(with: prefix) else {
            try skip(.filtered)
            return false
        }
        guard (1...StoreConfiguration.maximumKeyByteCount).contains(key.count) else {
            try skip(.invalidKey, .init(name: key, database: database))
            return false
        }
        return true
    }

    /// Sends a key that ``wants(_:in:)`` has accepted to the target, or counts it as skipped.
    mutating func take(
        _ key: [UInt8], in database: UInt64, expiry: UInt64?, _ content: RDBContent, tags: [UInt8]? = nil
    )
        throws(CommandProblem)
    {
        let now = now
        var example = ImportSummary.Example(name: key, database: database)
        guard expiry ?? .max > now else { return try skip(.expired) }
        switch content {
        case .unsupported(let type):
            example.detail = type
            try skip(.unsupportedType, example)
        case .oversized:
            example.detail = "above --max-value-size or \(limits.maximumElementCount) elements"
            try skip(.tooLarge, example)
        case .value(let value):
            guard value.elementCount > 0 else { return try skip(.empty, example) }
            guard let live = value.withoutExpiredFields(at: now) else { return try skip(.expired) }
            try target.add(
                .init(
                    name: key, database: database, expiry: expiry, payload: DumpPayload(live).bytes,
                    tags: tags),
                to: &summary)
            try advance()
        }
    }

    mutating func skip(_ reason: ImportSummary.Reason, _ example: ImportSummary.Example? = nil)
        throws(CommandProblem)
    {
        summary.note(reason, example)
        try advance()
    }

    /// Delivers the keys that are still under way; `problem` is what has stopped the source.
    mutating func finish(after problem: CommandProblem?) {
        summary.failure = problem?.message
        do throws(CommandProblem) {
            try target.finish(&summary)
        } catch {
            summary.failure = summary.failure ?? error.message
        }
        progress.end()
    }

    private mutating func advance() throws(CommandProblem) {
        seenCount += 1
        try progress.advance(to: seenCount)
    }
}
