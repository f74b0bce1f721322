package import GridSnapshot

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Objects as files below a folder, which only their owner may read.
///
/// A file is written under another name, synchronized and then renamed, so that it is whole after any crash.
///
/// Memory safety: paths and buffers are lent to the system for one call, with their lengths; an entry of a directory is copied
/// before the next one is read.
package struct FolderStore: ObjectStore {
    private let root: String

    /// Nothing is created before the first write.
    package init(path: String) { root = path.hasSuffix("/") ? path : path + "/" }

    package var description: String { "file://" + root }

    package func write(_ bytes: [UInt8], to name: String) throws(SnapshotError) {
        let path = root + name
        let (folder, draft) = (
            String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]), path + ".partial"
        )
        let flags = O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW
        var descriptor = unsafe open(draft, flags, 0o600)
        if descriptor < 0, errno == ENOENT {
            try makeFolders(upTo: folder)
            descriptor = unsafe open(draft, flags, 0o600)
        }
        guard descriptor >= 0 else { throw failure("create", draft) }
        defer { close(descriptor) }
        let count = transfer(bytes.count) { offset in
            unsafe bytes.withUnsafeBytes {
                unsafe pwrite(
                    descriptor, $0.baseAddress.map { unsafe $0 + offset }, $0.count - offset, off_t(offset))
            }
        }
        guard count == bytes.count, fsync(descriptor) == 0, unsafe rename(draft, path) == 0 else {
            let error = failure("write", path)
            unsafe unlink(draft)
            throw error
        }
        try synchronize(folder)
    }

    package func read(_ name: String, in range: Range<Int>?) throws(SnapshotError) -> [UInt8]? {
        let path = root + name
        // Opening a pipe would wait for its writer.
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else {
            if errno == ENOENT { return nil }
            throw failure("open", path)
        }
        defer { close(descriptor) }
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else { throw failure("read", path) }
        guard status.st_mode & S_IFMT == S_IFREG else { return nil }
        let wanted = (range ?? 0..<Int.max).clamped(to: 0..<Int(status.st_size))
        var problem: SnapshotError?
        let bytes = unsafe [UInt8](unsafeUninitializedCapacity: wanted.count) { buffer, count in
            let start = buffer.baseAddress
            let received = transfer(wanted.count) { offset in
                unsafe pread(
                    descriptor, start.map { unsafe $0 + offset }, wanted.count - offset,
                    off_t(wanted.lowerBound + offset))
            }
            if received == nil { problem = failure("read", path) }
            count = received ?? 0
        }
        if let problem { throw problem }
        return bytes
    }

    package func list(_ folder: String) throws(SnapshotError) -> [ListedObject] {
        let path = root + folder
        guard let directory = unsafe opendir(path) else {
            if errno == ENOENT { return [] }
            throw failure("list", path)
        }
        defer { unsafe closedir(directory) }
        var objects: [ListedObject] = []
        while true {
            errno = 0
            guard let entry = unsafe readdir(directory) else { break }
            // The entry may be shorter than its type.
            let start = unsafe UnsafeRawPointer(entry) + (MemoryLayout<dirent>.offset(of: \.d_name) ?? 0)
            let name = unsafe String(cString: start.assumingMemoryBound(to: CChar.self))
            var status = stat()
            guard unsafe stat(path + name, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { continue }
            objects.append(ListedObject(name: name, byteCount: Int(status.st_size)))
        }
        guard errno == 0 else { throw failure("list", path) }
        return objects
    }

    package func remove(_ name: String) throws(SnapshotError) {
        guard unsafe unlink(root + name) == 0 || errno == ENOENT else { throw failure("remove", root + name) }
        // Such a removal must outlast a power failure; the others only make room.
        if name.hasPrefix("clean/") { try synchronize(root + "clean") }
    }

    private func makeFolders(upTo folder: String) throws(SnapshotError) {
        var path = ""
        for component in folder.split(separator: "/") {
            let parent = path.isEmpty ? "/" : path
            path += "/" + component
            if unsafe mkdir(path, 0o700) == 0 {
                try synchronize(parent)
            } else if errno != EEXIST {
                throw failure("create", path)
            }
        }
    }

    private func synchronize(_ folder: String) throws(SnapshotError) {
        let descriptor = unsafe open(folder, O_RDONLY | O_CLOEXEC | O_DIRECTORY)
        guard descriptor >= 0 else { throw failure("open", folder) }
        defer { close(descriptor) }
        // Some file systems cannot do that for a folder.
        guard fsync(descriptor) == 0 || errno == EINVAL else { throw failure("synchronize", folder) }
    }

    /// Repeats a call from the offset that it has reached; returns how far it came, or `nil` after an error.
    private func transfer(_ byteCount: Int, _ call: (Int) -> Int) -> Int? {
        var offset = 0
        while offset < byteCount {
            let count = call(offset)
            if count == 0 { break }
            guard count > 0 || errno == EINTR else { return nil }
            offset += max(count, 0)
        }
        return offset
    }

    private func failure(_ action: String, _ path: String) -> SnapshotError {
        let reason = unsafe String(cString: strerror(errno))
        return SnapshotError(.unavailable, "cannot \(action) \(path): \(reason)")
    }
}
