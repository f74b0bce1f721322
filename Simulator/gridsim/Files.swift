#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// The names of the files in a folder, sorted; none when the folder cannot be opened.
func namesOfFiles(in folder: String) -> [String] {
    // The folder stays open until the end of this function, and every entry is read before the next is asked for.
    guard let directory = unsafe opendir(folder) else { return [] }
    defer { unsafe closedir(directory) }
    var names: [String] = []
    while let entry = unsafe readdir(directory) {
        // Read the name through a pointer, because the entry may be allocated shorter than `dirent`.
        let start = unsafe UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
        let name = unsafe String(cString: start.assumingMemoryBound(to: CChar.self))
        if !name.hasPrefix(".") { names.append(name) }
    }
    return names.sorted()
}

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
