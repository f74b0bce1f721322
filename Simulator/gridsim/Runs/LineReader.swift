import GridCommandLine

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// What another process of this program, or of another build of it, prints, line by line.
///
/// The stream is closed by the reader, which alone knows it.
@safe
struct LineReader: ~Copyable {
    private let stream: UnsafeMutablePointer<FILE>

    /// Starts a process with these arguments.
    ///
    /// `program`: the path of another build; this one unless given.
    init(ofOutputFrom arguments: [String], by program: String? = nil) throws(CommandProblem) {
        let words = [program ?? CommandLine.arguments[0]] + arguments
        guard let stream = unsafe popen(words.map(\.quotedForShell).joined(separator: " "), "r") else {
            throw CommandProblem(message: "cannot start another gridsim process")
        }
        unsafe self.stream = stream
    }

    /// The next line, or `nil` at the end.
    mutating func next() -> String? {
        var line: UnsafeMutablePointer<CChar>?
        var capacity = 0
        // The line belongs to this function, which frees it.
        defer { unsafe free(line) }
        let count = unsafe getline(&line, &capacity, stream)
        guard count > 0, let line = unsafe line else { return nil }
        return unsafe String(cString: line)
    }

    /// Waits for the end of the process; returns its exit status, or `nil` when it did not end by itself.
    ///
    /// Whatever it still prints is lost.
    consuming func finish() -> Int32? {
        let status = unsafe pclose(stream)
        discard self
        return status & 0x7F == 0 ? status >> 8 & 0xFF : nil
    }

    deinit {
        unsafe pclose(stream)
    }
}
