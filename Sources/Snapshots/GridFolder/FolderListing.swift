#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// The names of the entries of a folder, `.` and `..` included, in no particular order.
///
/// Returns `nil` and sets `errno` if the folder cannot be opened or read to its end.
package func entryNames(in folder: String) -> [String]? {
    // Safe because each name is copied before the next `readdir`, and the folder is closed after the last one.
    guard let directory = unsafe opendir(folder) else { return nil }
    var names: [String] = []
    // Only `errno` tells a failure of `readdir` from the end of the folder.
    errno = 0
    while let entry = unsafe readdir(directory) {
        // Read the name through a pointer, because the entry may be allocated shorter than `dirent`.
        let start = unsafe UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
        names.append(unsafe String(cString: start.assumingMemoryBound(to: CChar.self)))
        errno = 0
    }
    let code = errno
    unsafe closedir(directory)
    errno = code
    return code == 0 ? names : nil
}
