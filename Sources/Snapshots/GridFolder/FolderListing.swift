#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// The names of the entries of a folder, in no particular order; `nil` if it cannot be listed.
package func entryNames(in folder: String) -> [String]? {
    // Safe because the folder stays open until the function returns, and each name is copied before the next `readdir`.
    guard let directory = unsafe opendir(folder) else { return nil }
    defer { unsafe closedir(directory) }
    var names: [String] = []
    while let entry = unsafe readdir(directory) {
        // Read the name through a pointer, because the entry may be allocated shorter than `dirent`.
        let start = unsafe UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
        names.append(unsafe String(cString: start.assumingMemoryBound(to: CChar.self)))
    }
    return names
}
