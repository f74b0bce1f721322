import GridCommandLine
import GridDeterminism
import GridRDB
import GridRuntime

/// Computes the keys that a server would load from append-only files.
///
/// The commands are not sent to the target: it would show old values meanwhile, expire keys that a later command keeps alive, and
/// apply `FLUSHALL` or `RENAME` to keys of its own. As in a server that loads, nothing expires before the last command.
struct AppendOnlyReplay {
    /// During the replay a value may grow to this size even above `--max-value-size`, since it may shrink to within the limit again.
    private static let minimumValueByteCount = 64 << 20

    /// Whether the files have anything besides dumps.
    private(set) var hasCommands = false
    private let keys: ReplayedKeys
    /// The base time for relative TTLs, which are rare because servers log absolute ones.
    private let now = SystemClock().wall.milliseconds
    private var database: UInt64 = 0
    /// The commands since `MULTI`, which count only with their `EXEC`.
    private var transaction: [LoggedCommandReader.Command] = []
    private var transactionByteCount = 0
    private var notes = ImportSummary()

    init(of files: [InputFile], within limits: RDBLimits, showing progress: inout ImportProgress)
        throws(CommandProblem)
    {
        keys = try ReplayedKeys(
            within: RDBLimits(
                maximumByteCount: max(limits.maximumByteCount, Self.minimumValueByteCount),
                maximumElementCount: limits.maximumElementCount))
        for file in files {
            progress.begin("Replaying", of: file.byteCount.map { $0 >> 20 }, "MiB")
            guard let cut = try replay(file, showing: &progress) else { continue }
            guard file === files.last else {
                throw CommandProblem(
                    message: "\(file.name) ends within the command or transaction at byte \(cut), "
                        + "although another file follows it; copy the folder again")
            }
            notes.note(.truncatedTail, .init(name: Array(file.name.utf8), detail: "from byte \(cut)"))
        }
    }

    func copy(to importer: inout Importer) throws(CommandProblem) {
        importer.summary = notes
        importer.progress.begin("Importing", of: try keys.count(), "keys")
        try keys.forEach { key, database, record throws(CommandProblem) in
            guard try importer.wants(key, in: database) else { return }
            switch record.outcome {
            case .known(let content):
                try importer.take(
                    key, in: database, expiry: record.expiry, content.limited(to: importer.limits))
            case .unknown where record.expiry ?? .max <= importer.now: try importer.skip(.expired)
            case .unknown(let cause):
                try importer.skip(.notReplayed, .init(name: key, database: database, detail: cause))
            }
        }
    }

    /// Returns the offset from which the file is incomplete, if it is.
    private mutating func replay(_ file: InputFile, showing progress: inout ImportProgress)
        throws(CommandProblem) -> Int?
    {
        let first = try file.beginning().first
        guard first != nil || file.name.hasSuffix(".rdb") else { return nil }
        var reader =
            LoggedCommandReader.canBegin(with: first)
            ? file.commandReader() : try loadDump(of: file, showing: &progress)
        database = 0
        let maximum = keys.limits.maximumEncodedByteCount
        var (cut, count) = (Int?.none, 0)
        while let command = try file.explained({ () throws(RDBProblem) -> LoggedCommandReader.Command? in
            do throws(RDBProblem) { return try reader.next(maximumArgumentByteCount: maximum) } catch {
                guard error.cause == .truncated else { throw error }
                cut = error.offset
                return nil
            }
        }) {
            (hasCommands, count) = (true, count + 1)
            try receive(command, of: file)
            if count.isMultiple(of: 256) { try progress.advance(to: file.offset >> 20) }
        }
        try file.requireSoundInput()
        return transaction.first?.offset ?? cut
    }

    private mutating func loadDump(of file: InputFile, showing progress: inout ImportProgress)
        throws(CommandProblem)
        -> LoggedCommandReader
    {
        var (reader, count) = (try file.dumpReader(within: keys.limits), 0)
        while let record = try file.explained({ () throws(RDBProblem) in try reader.next() }) {
            guard let entry = notes.entry(of: record) else { continue }
            try keys.load(entry)
            count += 1
            if count.isMultiple(of: 256) { try progress.advance(to: file.offset >> 20) }
        }
        return LoggedCommandReader(after: reader)
    }

    private mutating func receive(_ command: LoggedCommandReader.Command, of file: InputFile)
        throws(CommandProblem)
    {
        let name = LoggedCall.word(command.arguments[0])
        guard name == "multi" || !transaction.isEmpty else { return try apply(command, of: file) }
        transaction.append(command)
        transactionByteCount += command.byteCount
        guard transactionByteCount <= LoggedCommandReader.maximumByteCount else {
            throw CommandProblem(
                message:
                    "\(file.name): the transaction at byte \(transaction[0].offset) is too large; \(LoggedCall.remedy)"
            )
        }
        guard name == "exec" else { return }
        transactionByteCount = 0
        for queued in exchange(&transaction, with: []) { try apply(queued, of: file) }
    }

    private mutating func apply(_ command: LoggedCommandReader.Command, of file: InputFile)
        throws(CommandProblem)
    {
        let call = LoggedCall(command, on: keys, in: database, at: now)
        do throws(CommandProblem) {
            switch call.name {
            case "select": database = try call.databaseNumber(1)
            case "function":
                if try ["load", "restore"].contains(call.word(1)) { notes.note(.functions) }
            default: try call.apply()
            }
        } catch {
            throw CommandProblem(
                message: "\(file.name): cannot replay \(ImportSummary.quoted(command.arguments[0])) at byte "
                    + "\(command.offset): \(error.message)")
        }
    }
}

extension RDBContent {
    fileprivate func limited(to limits: RDBLimits) -> RDBContent {
        guard case .value(let value) = self else { return self }
        let byteCount =
            switch value {
            case .string(let bytes): bytes.count
            case .list(let items), .set(let items): items.reduce(0) { $0 + $1.count }
            case .sortedSet(let members): members.reduce(0) { $0 + $1.member.count + 8 }
            case .hash(let fields): fields.reduce(0) { $0 + $1.name.count + $1.value.count }
            }
        return byteCount > limits.maximumByteCount ? .oversized : self
    }
}
