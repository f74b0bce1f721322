#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// How members that run as different users share a folder: if its group may write to it, that group gets what is created in it.
///
/// The group and the mode are set for each file. Neither the umask nor the setgid bit is relied on, because a service usually has
/// the umask 0077, and `RestrictSUIDSGID=` forbids it to set that bit. Other users never get access.
///
/// Memory safety: paths and buffers are lent to the system for one call, with their lengths.
struct FolderSharing {
    private static let sameOwner = uid_t.max

    private let group: gid_t

    /// `nil` for a private folder, and for a system's temporary folder, which is sticky and open to all.
    init?(of folder: String) {
        var status = stat()
        let temporary = S_ISVTX | S_IWOTH
        guard unsafe stat(folder, &status) == 0, status.st_mode & S_IRWXG == S_IRWXG,
            status.st_mode & temporary != temporary
        else { return nil }
        group = status.st_gid
    }

    /// The file stays private if this process is not in the group; a member that is refused then says so.
    func share(file descriptor: Int32) {
        if give(descriptor) { fchmod(descriptor, 0o640) }
    }

    /// The same for a folder.
    func share(folder: String) {
        let descriptor = unsafe open(folder, O_RDONLY | O_CLOEXEC | O_DIRECTORY | O_NOFOLLOW)
        guard descriptor >= 0 else { return }
        defer { close(descriptor) }
        if give(descriptor), fchmod(descriptor, 0o2770) != 0 { fchmod(descriptor, 0o770) }
    }

    /// Who owns `path`, or else the nearest folder above it that can be seen, who this process is, and the remedy.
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

    private func give(_ descriptor: Int32) -> Bool {
        var status = stat()
        // Some network file systems refuse even a change to the same group.
        return unsafe fstat(descriptor, &status) == 0
            && (status.st_gid == group || fchown(descriptor, Self.sameOwner, group) == 0)
    }
}
