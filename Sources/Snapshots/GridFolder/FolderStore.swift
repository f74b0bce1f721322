private import GridCollections
package import GridSnapshotFormat

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Objects as files below a folder, which only their owner may read, unless the folder is shared; see ``FolderSharing``.
///
/// A file is written as a draft, synchronized and then renamed, so that it is whole after any crash. Each write has a draft of
/// its own, `NAME.RANDOM.partial`, which is listed and removed like an object.
///
/// Memory safety: system calls get paths and buffers with their lengths, and keep no pointer.
package final class FolderStore: ObjectStore {
    private static let draftSuffix = ".partial"
    /// A draft that has not changed for this long belongs to a write that was killed.
    private static let draftLifetimeInSeconds = 3_600
    /// An object up to this size may be a marker, whose presence has a meaning, so its removal must survive a power failure.
    ///
    /// Removing a larger one only makes room, and synchronizing for each would delay a save.
    private static let maximumMarkByteCount = 4_096
    /// The most attempts to create something in a new folder, which other writers may replace meanwhile.
    private static let maximumAttemptCount: Int = 16
    private static let sameGroup = gid_t.max

    private let root: String
    /// Whether the folder does not outlast the process, so that a write would not be durable.
    private let isTemporary: Bool
    private let keepsOwner: Bool
    /// When each folder was last searched for old drafts.
    private let sweeps = Locked([String: Int]())

    /// Nothing is created before the first write.
    ///
    /// With `keepsOwner`, what root creates belongs to the owner of its folder, so that a node of that user can read it.
    package init(path: String, keepsOwner: Bool = false, temporary: PrivateTemporaryFolders = .ofProcess) {
        root = path.hasSuffix("/") ? path : path + "/"
        isTemporary = temporary.contain(path)
        self.keepsOwner = keepsOwner && geteuid() == 0
    }

    package var description: String { "file://" + root }

    package func write(_ bytes: [UInt8], to name: String) throws(SnapshotError) {
        guard !isTemporary else {
            throw SnapshotError(.unavailable, "\(root) \(PrivateTemporaryFolders.advice)")
        }
        let path = root + name
        let folder = path.parentFolder
        let draft: String = Self.draftName(for: path)
        removeOldDrafts(in: folder)
        let descriptor = try create(draft, for: path)
        defer { close(descriptor) }
        do throws(SnapshotError) {
            if let sharing = try sharing(for: path), !sharing.share(file: descriptor) {
                throw failure("create", path)
            }
            try passOwnership(of: path) { fchown(descriptor, $0, Self.sameGroup) }
            let count = transfer(bytes.count) { offset in
                unsafe bytes.withUnsafeBytes {
                    unsafe pwrite(
                        descriptor, $0.baseAddress.map { unsafe $0 + offset }, $0.count - offset,
                        off_t(offset))
                }
            }
            guard count == bytes.count, persist(descriptor), unsafe rename(draft, path) == 0 else {
                throw failure("write", path)
            }
        } catch {
            unsafe unlink(draft)
            throw error
        }
        try synchronize(folder)
    }

    package func read(_ name: String, in range: Range<Int>?) throws(SnapshotError) -> [UInt8]? {
        let path = root + name
        // Without `O_NONBLOCK`, opening a named pipe would wait for its writer.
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
        try files(in: root + folder).map { ListedObject(name: $0.name, byteCount: Int($0.status.st_size)) }
    }

    package func remove(_ name: String) throws(SnapshotError) {
        let path = root + name
        var status = stat()
        // A missing object counts as a marker, because the process that removed it may not have synchronized the folder yet.
        let isMark = unsafe lstat(path, &status) != 0 || status.st_size <= Self.maximumMarkByteCount
        guard unsafe unlink(path) == 0 || errno == ENOENT else { throw failure("remove", path) }
        if isMark, unsafe access(path.parentFolder, F_OK) == 0 { try synchronize(path.parentFolder) }
    }

    /// `path` ends with a slash.
    private func files(in path: String) throws(SnapshotError) -> [(name: String, status: stat)] {
        guard let names = entryNames(in: path) else {
            if errno == ENOENT { return [] }
            throw failure("list", path)
        }
        var files: [(name: String, status: stat)] = []
        for name in names {
            var status = stat()
            if unsafe stat(path + name, &status) == 0 {
                if status.st_mode & S_IFMT == S_IFREG { files.append((name, status)) }
            } else if ![ENOENT, ESTALE, ELOOP].contains(errno) {
                // A file that cannot be examined must not be mistaken for a missing one.
                throw failure("list", path)
            }
        }
        return files
    }

    private func removeOldDrafts(in folder: String) {
        let now = Int(time(nil))
        let bound = now - Self.draftLifetimeInSeconds
        let isDue = sweeps.withLock { sweeps in
            guard sweeps[folder, default: .min] < bound else { return false }
            sweeps[folder] = now
            return true
        }
        // Errors are ignored, because the write that follows reports any problem with the folder.
        guard isDue, let files = try? files(in: folder + "/") else { return }
        for file in files where file.name.hasSuffix(Self.draftSuffix) && file.status.modifiedAt < bound {
            unsafe unlink(folder + "/" + file.name)
        }
    }

    /// The random part always has 16 digits, so that a path is too long either every time or never.
    private static func draftName(for path: String) -> String {
        "\(path).\(String(UInt64.random(in: (1 << 60)...UInt64.max), radix: 16))\(draftSuffix)"
    }

    /// Creates the draft; an error names `path` and not the random draft, so that the same failure always has the same text.
    private func create(_ draft: String, for path: String) throws(SnapshotError) -> Int32 {
        let flags = O_WRONLY | O_CLOEXEC | O_CREAT | O_EXCL
        var descriptor = unsafe open(draft, flags, 0o600)
        if descriptor < 0, errno == ENOENT {
            try makeFolder(path.parentFolder)
            descriptor = inNewFolder { unsafe open(draft, flags, 0o600) }
        }
        guard descriptor >= 0 else { throw failure("create", path) }
        return descriptor
    }

    private func makeFolder(_ path: String) throws(SnapshotError) {
        let parent = path.parentFolder
        if parent != path, unsafe access(parent, F_OK) != 0, errno == ENOENT { try makeFolder(parent) }
        if let sharing = try sharing(for: path) { try makeSharedFolder(path, with: sharing) }
        // Any other folder is private, also on a file system that cannot rename folders.
        guard unsafe mkdir(path, 0o700) == 0 || errno == EEXIST else { throw failure("create", path) }
        try passOwnership(of: path) { unsafe lchown(path, $0, Self.sameGroup) }
        try synchronize(parent)
    }

    /// Calls `change` with the owner of the folder above `path`, if the store keeps that owner and it is not root.
    private func passOwnership(of path: String, _ change: (uid_t) -> Int32) throws(SnapshotError) {
        var folder = stat()
        guard keepsOwner, unsafe stat(path.parentFolder, &folder) == 0, folder.st_uid != 0 else { return }
        // A network file system may deny root the change, and then has not made root the owner either.
        guard change(folder.st_uid) == 0 || errno == EPERM else { throw failure("create", path) }
    }

    /// How the folder above `path` is shared, or `nil` if it is private.
    private func sharing(for path: String) throws(SnapshotError) -> FolderSharing? {
        let folder: String = path.parentFolder
        var status: stat = stat()
        guard inNewFolder({ unsafe stat(folder, &status) }) == 0 else { throw failure("create", path) }
        return FolderSharing(of: status)
    }

    /// Creates the folder by renaming a draft that has its group and mode, so that a concurrent write never sees it as private.
    private func makeSharedFolder(_ path: String, with sharing: FolderSharing) throws(SnapshotError) {
        let draft: String = Self.draftName(for: path.parentFolder + "/folder")
        guard inNewFolder({ unsafe mkdir(draft, 0o700) }) == 0 else { throw failure("create", path) }
        if sharing.share(folder: draft), unsafe rename(draft, path) == 0 { return }
        let isUnsupported: Bool = [ENOSYS, ENOTSUP, EPERM, EXDEV].contains(errno)
        let isTaken: Bool = errno == EEXIST || errno == ENOTEMPTY
        let error: SnapshotError = failure("create", path)
        unsafe rmdir(draft)
        // A network file system may have another code for a folder that another writer has created.
        guard unsafe isUnsupported || isTaken || access(path, F_OK) == 0 else { throw error }
    }

    /// Repeats a call whose folder vanished under it: another writer's `rename` replaces a folder that is still empty.
    private func inNewFolder(_ call: () -> Int32) -> Int32 {
        for _ in 1..<Self.maximumAttemptCount {
            let result = call()
            guard result < 0, errno == ENOENT || errno == ESTALE else { return result }
        }
        return call()
    }

    private func synchronize(_ folder: String) throws(SnapshotError) {
        let descriptor = unsafe open(folder, O_RDONLY | O_CLOEXEC | O_DIRECTORY)
        guard descriptor >= 0 else { throw failure("open", folder) }
        defer { close(descriptor) }
        // `EINVAL` means that the file system cannot synchronize a folder.
        guard persist(descriptor) || errno == EINVAL else { throw failure("synchronize", folder) }
    }

    /// Waits until a file or folder would survive a power failure; returns `false` after an error, which is in `errno`.
    private func persist(_ descriptor: Int32) -> Bool {
        #if canImport(Darwin)
            // On macOS `fsync` leaves the data in the drive's cache; it is all that some file systems offer.
            if fcntl(descriptor, F_FULLFSYNC) == 0 { return true }
            guard [ENOTSUP, ENOTTY, EINVAL].contains(errno) else { return false }
        #endif
        return fsync(descriptor) == 0
    }

    /// Repeats a partial read or write until `byteCount` or the end of the file; returns the bytes transferred, or `nil` after an error.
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
        let code = errno
        let advice =
            switch code {
            case EACCES, EPERM: FolderSharing.advice(forRefused: path)
            case EROFS: "under systemd, name the folder in ReadWritePaths="
            default: String?.none
            }
        let reason = unsafe String(cString: strerror(code))
        return SnapshotError(
            .unavailable, "cannot \(action) \(path): \(reason)" + (advice.map { "; " + $0 } ?? ""))
    }
}

extension stat {
    /// The modification time, in seconds since 1970.
    fileprivate var modifiedAt: Int {
        #if canImport(Glibc)
            st_mtim.tv_sec
        #else
            st_mtimespec.tv_sec
        #endif
    }
}
