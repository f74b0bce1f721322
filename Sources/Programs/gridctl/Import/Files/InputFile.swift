import GridCommandLine
import GridGzip
import GridRDB

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// One file or pipe of an import, plain or in gzip.
///
/// Memory safety: no call keeps a pointer that is passed to it, and the string from `strerror` is copied at once.
final class InputFile {
    /// For messages.
    let name: String
    /// The size on disk; `nil` for a pipe, which can be read only once.
    let byteCount: Int?
    private let input: GzipInput
    /// The first chunk, once it has been looked at and until it is read.
    private var pending: [UInt8]?
    private var failure: String?

    /// Opens the file; `-` is standard input.
    init(_ path: String) throws(CommandProblem) {
        name = path == "-" ? "standard input" : path
        let descriptor = path == "-" ? dup(STDIN_FILENO) : unsafe open(path, O_RDONLY | O_CLOEXEC)
        var status = stat()
        guard descriptor >= 0, unsafe fstat(descriptor, &status) == 0,
            let input = GzipInput(descriptor: descriptor)
        else {
            let hint = errno == ENOENT && path.contains(":") ? "; a server is named as redis://HOST:PORT" : ""
            throw CommandProblem(
                message: "cannot read \(path): \(unsafe String(cString: strerror(errno)))\(hint)")
        }
        self.input = input
        byteCount = status.st_mode & S_IFMT == S_IFREG ? Int(status.st_size) : nil
    }

    /// How many bytes of a regular file have been read from disk.
    var offset: Int { max(0, input.offset) }

    /// The first bytes, which stay unread.
    ///
    /// - Precondition: nothing has been read.
    func beginning() throws(CommandProblem) -> [UInt8] {
        let chunk = nextChunk()
        pending = chunk
        try requireSoundInput()
        return chunk
    }

    /// - Precondition: the file is not a pipe.
    func rewind() {
        pending = nil
        input.rewind()
    }

    func dumpReader(within limits: RDBLimits) throws(CommandProblem) -> RDBFileReader {
        try explained { () throws(RDBProblem) in
            try RDBFileReader(byteCount: contentByteCount, within: limits, nextChunk: nextChunk)
        }
    }

    func commandReader() -> LoggedCommandReader {
        LoggedCommandReader(byteCount: contentByteCount, nextChunk: nextChunk)
    }

    /// Runs `step`, and adds the file name and a remedy to a format error that it throws.
    func explained<Value>(_ step: () throws(RDBProblem) -> Value) throws(CommandProblem) -> Value {
        do throws(RDBProblem) {
            return try step()
        } catch {
            try requireSoundInput()
            let key = error.key.map { ", in the key \(ImportSummary.quoted($0))" } ?? ""
            throw CommandProblem(message: "\(name): \(error)\(key); \(error.remedy)")
        }
    }

    /// Throws if a read has failed, which looks like the end of the file to a reader.
    func requireSoundInput() throws(CommandProblem) {
        guard let failure else { return }
        throw CommandProblem(message: "cannot read \(name): \(failure); copy or save it again")
    }

    private var contentByteCount: Int? { input.isCompressed ? nil : byteCount }

    private func nextChunk() -> [UInt8] {
        if let chunk = pending.take() { return chunk }
        do throws(GzipInput.Failure) {
            let chunk = try input.next()
            if input.isCut { failure = "the gzip stream is incomplete" }
            return chunk
        } catch {
            failure = error.reason
            return []
        }
    }
}
