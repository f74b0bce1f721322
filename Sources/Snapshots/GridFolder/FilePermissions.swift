#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// Whether `path` names a regular file that every user may read.
package func isWorldReadableFile(_ path: String) -> Bool {
    var status = stat()
    // Safe because `stat` does not keep the pointers.
    guard unsafe stat(path, &status) == 0 else { return false }
    return status.st_mode & S_IFMT == S_IFREG && status.st_mode & S_IROTH != 0
}
