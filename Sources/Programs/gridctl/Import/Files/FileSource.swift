import GridCommandLine
import GridRDB

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// An RDB file as the source of an import.
///
/// Memory safety: every pointer is lent for the call to which it is handed, with its length.
final class DumpFile {
    private static let chunkByteCount = 256 << 10

    private let path: String
    private let descriptor: Int32
    /// `nil` for a pipe, which can be read only once.
    private let byteCount: Int?
    private var keyCount: Int?
    private var readError: Int32?

    /// Opens the file; `-` is standard input.
    init(_ path: String) throws(CommandProblem) {
        self.path = path == "-" ? "standard input" : path
        descriptor = path == "-" ? dup(STDIN_FILENO) : unsafe open(path, O_RDONLY | O_CLOEXEC)
        var status = stat()
        guard descriptor >= 0, unsafe fstat(descriptor, &status) == 0 else {
            let hint = errno == ENOENT && path.contains(":") ? "; a server is named as redis://HOST:PORT" : ""
            throw CommandProblem(message: "cannot read \(path): \(Self.text(of: errno))\(hint)")
        }
        byteCount = status.st_mode & S_IFMT == S_IFREG ? Int(status.st_size) : nil
    }

    deinit { close(descriptor) }

    /// Walks through a regular file without decoding values, so that damage is found before anything is imported.
    func check(showing progress: inout ImportProgress) throws(CommandProblem) {
        guard let byteCount else { return }
        progress.begin("Checking", of: byteCount >> 20, "MiB")
        var count = 0
        _ = try read(within: .nothing) { record, offset throws(CommandProblem) in
            if case .entry = record { count += 1 }
            try progress.advance(to: offset >> 20)
        }
        keyCount = count
    }

    func copy(to importer: inout Importer) throws(CommandProblem) {
        importer.progress.begin("Importing", of: keyCount, "keys")
        let hasTrailingBytes = try read(within: importer.limits) { record, _ throws(CommandProblem) in
            switch record {
            case .entry(let entry):
                guard try importer.wants(entry.key, in: entry.database) else { return }
                try importer.take(entry.key, in: entry.database, expiry: entry.expiry, entry.content)
            case .functions(let name): importer.summary.note(.functions, .init(name: name))
            case .moduleState(let name): importer.summary.note(.moduleState, .init(name: Array(name.utf8)))
            }
        }
        if hasTrailingBytes { importer.summary.note(.trailingBytes) }
    }

    /// Visits each record with the offset of its end; returns whether bytes follow the dump.
    private func read(
        within limits: RDBLimits, _ visit: (RDBFileReader.Record, Int) throws(CommandProblem) -> Void
    ) throws(CommandProblem) -> Bool {
        if byteCount != nil { lseek(descriptor, 0, SEEK_SET) }
        var reader = try explained { () throws(RDBProblem) in
            try RDBFileReader(byteCount: byteCount, within: limits, nextChunk: nextChunk)
        }
        while let record = try explained({ () throws(RDBProblem) in try reader.next() }) {
            try visit(record, reader.offset)
        }
        return reader.hasTrailingBytes
    }

    private func nextChunk() -> [UInt8] {
        var chunk = [UInt8](repeating: 0, count: Self.chunkByteCount)
        let count = unsafe readBytes(descriptor, &chunk, chunk.count)
        if count < 0 { readError = errno }
        chunk.removeLast(chunk.count - max(0, count))
        return chunk
    }

    private func explained<Value>(_ step: () throws(RDBProblem) -> Value) throws(CommandProblem) -> Value {
        do throws(RDBProblem) {
            return try step()
        } catch {
            if let readError {
                throw CommandProblem(message: "cannot read \(path): \(Self.text(of: readError))")
            }
            let key = error.key.map { ", in the key \(ImportSummary.quoted($0))" } ?? ""
            throw CommandProblem(message: "\(path): \(error)\(key); \(error.remedy)")
        }
    }

    private static func text(of code: Int32) -> String { unsafe String(cString: strerror(code)) }
}

private func readBytes(_ descriptor: Int32, _ bytes: UnsafeMutableRawPointer, _ count: Int) -> Int {
    unsafe read(descriptor, bytes, count)
}
