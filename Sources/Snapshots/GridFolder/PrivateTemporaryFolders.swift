#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// The folders that `PrivateTmp=` gives a systemd service in place of the host's, and that systemd deletes at each stop.
///
/// Source: systemd.exec(5), proc_pid_mountinfo(5).
package struct PrivateTemporaryFolders: Sendable {
    private struct Mount {
        let point: String
        let isPrivate: Bool
    }

    /// Why a folder is of no use for snapshots, and the remedy; it follows the folder's name.
    package static let advice =
        "is private to the service (PrivateTmp=), and systemd deletes it at each stop; use a folder such as /var/lib/gridcached"

    /// Those of this process, if it is the one that systemd has started.
    ///
    /// Other processes of a service, such as the tests of a CI runner, can restart while the folders stay.
    package static let ofProcess = PrivateTemporaryFolders(mountTable: isMainProcess ? mountTable : "")

    /// In the order in which they were mounted.
    private let mounts: [Mount]

    /// `mountTable` has the form of `/proc/self/mountinfo`.
    package init(mountTable: String) {
        mounts = mountTable.split(separator: "\n").compactMap { line in
            let fields = line.split(separator: " ")
            guard fields.count > 4 else { return nil }
            return Mount(point: String(fields[4]), isPrivate: fields[3].contains("/systemd-private-"))
        }
    }

    /// Whether `path`, which need not exist, leads into one of the folders.
    package func contain(_ path: String) -> Bool {
        guard mounts.contains(where: \.isPrivate) else { return false }
        let resolved = path.resolvingLinks
        let covering = mounts.filter { resolved.isWithin($0.point) }
        return covering.reversed().max { $0.point.count < $1.point.count }?.isPrivate ?? false
    }

    private static var isMainProcess: Bool {
        // Safe because the string is copied at once.
        unsafe getenv("SYSTEMD_EXEC_PID").map { unsafe String(cString: $0) } == "\(getpid())"
    }

    private static var mountTable: String {
        // Safe because `fopen` does not keep the pointer, and the stream is closed only on return.
        guard let file = unsafe fopen("/proc/self/mountinfo", "re") else { return "" }
        defer { unsafe fclose(file) }
        var bytes: [UInt8] = []
        while case let byte = unsafe getc(file), byte != EOF { bytes.append(UInt8(truncatingIfNeeded: byte)) }
        return String(decoding: bytes, as: UTF8.self)
    }
}
