#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Lets members that run as different users share a folder: if its group may write to it, new files and folders get that group.
///
/// The group and the mode are set for each file. Neither the umask nor the setgid bit is relied on, because a service usually has
/// the umask 0077, and `RestrictSUIDSGID=` forbids it to set that bit. Other users never get access.
///
/// Memory safety: system calls get paths and buffers with their lengths, and keep no pointer.
struct FolderSharing {
    private static let sameOwner = uid_t.max
    /// The errors of a process that may not use the group, and of a file system without groups or modes.
    private static let refusals: [Int32] = [EPERM, EACCES, EINVAL, ENOSYS, ENOTSUP]

    private let group: gid_t

    /// `nil` for a private folder, and for a system's temporary folder, which is sticky and open to all.
    init?(of folder: stat) {
        let temporary = S_ISVTX | S_IWOTH
        guard folder.st_mode & S_IRWXG == S_IRWXG, folder.st_mode & temporary != temporary else { return nil }
        group = folder.st_gid
    }

    /// Lets the group read a file; returns `false` after an error, which is in `errno`.
    ///
    /// It is not an error if this process is not in the group: the file stays private, and a member that cannot read it reports that.
    func share(file descriptor: Int32) -> Bool { share(descriptor, modes: [0o640]) }

    /// Lets the group use a folder; returns `false` after an error, which is in `errno`.
    func share(folder: String) -> Bool {
        let descriptor = unsafe open(folder, O_RDONLY | O_CLOEXEC | O_DIRECTORY | O_NOFOLLOW)
        guard descriptor >= 0 else { return false }
        defer { close(descriptor) }
        return share(descriptor, modes: [0o2770, 0o770])
    }

    /// Advice for a permission error, with the owner of `path` or of its nearest visible ancestor, this process's IDs, and the remedy.
    static func advice(forRefused path: String) -> String? {
        var status = stat()
        let candidates = sequence(first: path) { $0.parentFolder == $0 ? nil : $0.parentFolder }
        guard let obstacle = candidates.first(where: { unsafe stat($0, &status) == 0 }) else { return nil }
        return "\(obstacle) has owner \(status.st_uid), group \(status.st_gid) and mode "
            + "\(String(status.st_mode & 0o7777, radix: 8)), and this process has user \(geteuid()) and groups "
            + "\(groups.map(String.init).joined(separator: ",")); members that run as different users need a common "
            + "group: run 'chgrp -R GROUP' and 'chmod -R g+rwX' on the snapshot folder"
    }

    private static var groups: [gid_t] {
        var groups = [gid_t](repeating: 0, count: Int(max(0, getgroups(0, nil))))
        let count = unsafe getgroups(Int32(groups.count), &groups)
        return Set(groups.prefix(Int(max(0, count))) + [getegid()]).sorted()
    }

    /// Sets the group, and the first of `modes` that the system accepts.
    private func share(_ descriptor: Int32, modes: [mode_t]) -> Bool {
        var status = stat()
        guard unsafe fstat(descriptor, &status) == 0 else { return false }
        // Some network file systems refuse even a change to the same group.
        let hasGroup: Bool = status.st_gid == group || fchown(descriptor, Self.sameOwner, group) == 0
        if hasGroup, modes.contains(where: { fchmod(descriptor, $0) == 0 }) { return true }
        return Self.refusals.contains(errno)
    }
}
