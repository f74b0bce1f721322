private import CZlib
import GridCommandLine
import GridConfiguration

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// A file or standard input that is read piece by piece, and unpacked if it is gzip.
///
/// This is the one file that touches zlib.
///
/// Memory safety: the handle lives as long as this object, and the buffer is lent for one call with its length.
@safe final class TraceFile {
    private static let pieceByteCount = 256 << 10

    /// For messages.
    let name: String
    private let handle: gzFile
    /// `nil` for a pipe.
    private let byteCount: Int?
    /// Whether the gzip stream has ended before its end.
    private(set) var isCut = false

    /// `-` is standard input.
    init(_ path: String) throws(FileProblem) {
        name = path == "-" ? "standard input" : path
        let descriptor = path == "-" ? dup(STDIN_FILENO) : unsafe open(path, O_RDONLY | O_CLOEXEC)
        var status = stat()
        guard descriptor >= 0, unsafe fstat(descriptor, &status) == 0 else {
            throw FileProblem(errorNumber: errno)
        }
        guard status.st_mode & S_IFMT != S_IFDIR, let handle = unsafe gzdopen(descriptor, "rb") else {
            close(descriptor)
            throw .notRegular
        }
        unsafe self.handle = handle
        byteCount = status.st_mode & S_IFMT == S_IFREG && status.st_size > 0 ? Int(status.st_size) : nil
        unsafe gzbuffer(handle, UInt32(Self.pieceByteCount))
    }

    deinit { unsafe gzclose_r(handle) }

    /// How much of the file has been read, if its size is known.
    var readFraction: Double? { byteCount.map { Double(unsafe gzoffset(handle)) / Double($0) } }

    /// The next bytes; none at the end.
    func next() throws(CommandProblem) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: Self.pieceByteCount)
        let count = unsafe gzread(handle, &bytes, UInt32(Self.pieceByteCount))
        var code = Z_OK
        let reason = unsafe gzerror(handle, &code).map { unsafe String(cString: $0) } ?? ""
        isCut = code == Z_BUF_ERROR
        guard count >= 0 || isCut else {
            throw CommandProblem(message: "cannot read \(name): \(reason.split(separator: ": ").last ?? "")")
        }
        bytes.removeLast(bytes.count - Int(max(0, count)))
        return bytes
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
