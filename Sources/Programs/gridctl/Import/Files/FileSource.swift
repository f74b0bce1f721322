import GridCommandLine
import GridRDB

/// An RDB file, or an append-only file or folder, as the source of an import.
struct FileSource {
    typealias Copy = (inout Importer) throws(CommandProblem) -> Void

    /// In the order in which a server loads them.
    private let files: [InputFile]
    /// Whether a manifest says that these files are all there is.
    private let isListed: Bool

    /// Opens the files; `-` is standard input.
    init(_ path: String) throws(CommandProblem) {
        if let listed = try AppendOnlyFolder.files(at: path) {
            (files, isListed) = (listed, true)
        } else {
            (files, isListed) = ([try InputFile(path)], false)
        }
    }

    /// Does what can fail before the first key is sent, and returns the step that sends the keys.
    func prepare(within limits: RDBLimits, showing progress: inout ImportProgress) throws(CommandProblem)
        -> Copy
    {
        var purpose = RDBFileReader.Purpose.snapshot
        if !isListed, case let beginning = try files[0].beginning(),
            !LoggedCommandReader.canBegin(with: beginning.first)
        {
            purpose = Self.purpose(ofDump: beginning)
            if purpose == .snapshot, let copy = try Self.check(files[0], showing: &progress) { return copy }
        }
        let replay = try AppendOnlyReplay(of: files, within: limits, showing: &progress)
        guard purpose != .base || replay.hasCommands else {
            throw AppendOnlyFolder.problem(ofPart: files[0].name)
        }
        return replay.copy
    }

    private static func purpose(ofDump beginning: [UInt8]) -> RDBFileReader.Purpose {
        var chunk: [UInt8]? = beginning
        // Damage is reported when the whole file is read.
        var reader = try? RDBFileReader(byteCount: nil, within: .nothing) { chunk.take() ?? [] }
        _ = try? reader?.next()
        return reader?.purpose ?? .snapshot
    }

    /// Walks through a regular file without decoding values; returns `nil` if commands follow the dump.
    private static func check(_ file: InputFile, showing progress: inout ImportProgress)
        throws(CommandProblem) -> Copy?
    {
        var keyCount: Int?
        if let byteCount = file.byteCount {
            progress.begin("Checking", of: byteCount >> 20, "MiB")
            var (reader, count) = (try file.dumpReader(within: .nothing), 0)
            while let record = try file.explained({ () throws(RDBProblem) in try reader.next() }) {
                if case .entry = record { count += 1 }
                if count.isMultiple(of: 256) { try progress.advance(to: file.offset >> 20) }
            }
            file.rewind()
            guard !LoggedCommandReader.canBegin(with: reader.trailingByte) else { return nil }
            try requireEnd(of: file, after: reader)
            keyCount = count
        }
        return { [keyCount] importer throws(CommandProblem) in
            try copy(file, keyCount: keyCount, to: &importer)
        }
    }

    private static func copy(_ file: InputFile, keyCount: Int?, to importer: inout Importer)
        throws(CommandProblem)
    {
        importer.progress.begin("Importing", of: keyCount, "keys")
        var reader = try file.dumpReader(within: importer.limits)
        while let record = try file.explained({ () throws(RDBProblem) in try reader.next() }) {
            guard let entry = importer.summary.entry(of: record),
                try importer.wants(entry.key, in: entry.database)
            else { continue }
            try importer.take(entry.key, in: entry.database, expiry: entry.expiry, entry.content)
        }
        try requireEnd(of: file, after: reader)
        if reader.trailingByte != nil { importer.summary.note(.trailingBytes) }
    }

    /// Throws if commands or another dump follow; `redis-cli --rdb -` leaves a harmless marker there.
    private static func requireEnd(of file: InputFile, after reader: RDBFileReader) throws(CommandProblem) {
        try file.requireSoundInput()
        guard let byte = reader.trailingByte,
            LoggedCommandReader.canBegin(with: byte) || "RV".utf8.contains(byte)
        else { return }
        throw CommandProblem(
            message: "\(file.name): commands or another dump follow at byte \(reader.offset); "
                + "import each dump from a regular file of its own, with --replace")
    }
}

extension ImportSummary {
    /// The key in a record; any other record is noted as left out.
    mutating func entry(of record: RDBFileReader.Record) -> RDBFileReader.Entry? {
        switch record {
        case .entry(let entry): return entry
        case .functions(let name): note(.functions, .init(name: name))
        case .moduleState(let name): note(.moduleState, .init(name: Array(name.utf8)))
        }
        return nil
    }
}
