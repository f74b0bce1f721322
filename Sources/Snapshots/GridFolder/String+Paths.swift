#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

extension String {
    /// The parent folder of this path, without a trailing slash; `/` and `.` are their own parents.
    var parentFolder: String {
        guard let slash = dropLast().lastIndex(of: "/") else { return self == "/" ? "/" : "." }
        return slash == startIndex ? "/" : String(self[..<slash])
    }

    /// This path from the root, without symbolic links in the part of it that exists.
    package var resolvingLinks: String {
        // Safe because the string that `realpath` allocates is copied before it is freed.
        if let resolved = unsafe realpath(self, nil) {
            defer { unsafe free(resolved) }
            return unsafe String(cString: resolved)
        }
        guard parentFolder != self, let name = split(separator: "/").last else { return self }
        let parent = parentFolder.resolvingLinks
        return (parent == "/" ? "" : parent) + "/" + name
    }

    /// Whether this path is `folder`, or below it.
    package func isWithin(_ folder: String) -> Bool {
        split(separator: "/").starts(with: folder.split(separator: "/"))
    }
}
