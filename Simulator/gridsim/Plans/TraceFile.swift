import GridCommandLine
import GridConfiguration
import GridGzip

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// A file or standard input that is read piece by piece, and unpacked if it is gzip.
///
/// Memory safety: every pointer is lent for one call.
final class TraceFile {
    /// For messages.
    let name: String
    private let input: GzipInput
    /// `nil` for a pipe.
    private let byteCount: Int?
    /// Whether the gzip stream has ended before its end.
    var isCut: Bool { input.isCut }

    /// `-` is standard input.
    init(_ path: String) throws(FileProblem) {
        name = path == "-" ? "standard input" : path
        let descriptor = path == "-" ? dup(STDIN_FILENO) : unsafe open(path, O_RDONLY | O_CLOEXEC)
        var status = stat()
        guard descriptor >= 0, unsafe fstat(descriptor, &status) == 0 else {
            throw FileProblem(errorNumber: errno)
        }
        guard status.st_mode & S_IFMT != S_IFDIR, let input = GzipInput(descriptor: descriptor) else {
            close(descriptor)
            throw .notRegular
        }
        self.input = input
        byteCount = status.st_mode & S_IFMT == S_IFREG && status.st_size > 0 ? Int(status.st_size) : nil
    }

    /// How much of the file has been read, if its size is known.
    var readFraction: Double? { byteCount.map { Double(input.offset) / Double($0) } }

    /// The next bytes; none at the end.
    func next() throws(CommandProblem) -> [UInt8] {
        do throws(GzipInput.Failure) { return try input.next() } catch {
            throw CommandProblem(message: "cannot read \(name): \(error.reason)")
        }
    }

    /// All bytes of a trace that a scenario names.
    static func contents(of path: String) throws(FileProblem) -> [UInt8] {
        let (file, limit) = (try TraceFile(path), 256 << 20)
        var bytes: [UInt8] = []
        while bytes.count <= limit {
            guard let piece = try? file.next(), !file.isCut else { throw FileProblem(errorNumber: EIO) }
            if piece.isEmpty { return bytes }
            bytes += piece
        }
        throw .tooLarge(maximumByteCount: limit)
    }
}
