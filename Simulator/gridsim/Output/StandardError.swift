#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

func printToStandardError(_ line: String) {
    writeToStandardError(line + "\n")
}

/// Writes text as it is, without the end of a line.
func writeToStandardError(_ text: String) {
    var bytes = Array(text.utf8)
    while !bytes.isEmpty {
        // The bytes outlive the call.
        let count = unsafe bytes.withUnsafeBytes { unsafe write(STDERR_FILENO, $0.baseAddress, $0.count) }
        guard count > 0 else { return }
        bytes.removeFirst(count)
    }
}
