#if canImport(Glibc)
    private import Glibc
#else
    private import Darwin
#endif

/// The Linux cgroup of this process in one hierarchy, with the ancestors that are visible.
///
/// Source: cgroups(7), and proc(5) for `mountinfo`.
struct ControlGroup {
    /// The longest file that is read; a host with thousands of mounts stays below it.
    private static let maximumFileByteCount = 8 << 20

    /// The folders of the group and its ancestors.
    private let folders: [String]

    /// Finds the group in the v1 hierarchy of `controller`, or for `nil` in the v2 hierarchy; `nil` when it is not mounted.
    ///
    /// `root` is put before every path.
    init?(controller: Substring?, below root: String) {
        guard let path = Self.path(for: controller, below: root) else { return nil }
        let mounts = Self.lines(of: root + "/proc/self/mountinfo").compactMap { Mount($0, of: controller) }
        // A container sees its own part of the hierarchy only. A later mount hides an earlier one.
        guard let mount = mounts.last(where: { path.starts(with: $0.top) }), !path.contains("..") else {
            return nil
        }
        folders = path.dropFirst(mount.top.count).reduce(into: [root + mount.point]) { folders, name in
            folders.append("\(folders[folders.count - 1])/\(name)")
        }
    }

    /// The least value that `limit` returns for the group or an ancestor; `words` reads the words of a file in that group's folder.
    func least(_ limit: (_ words: (String) -> [Substring]) -> Int?) -> Int? {
        folders.compactMap { folder in
            limit { Self.lines(of: "\(folder)/\($0)").flatMap { $0.split(separator: " ") } }
        }.min()
    }

    /// The names from the top of the hierarchy to the group, from lines of the form `ID:controllers:path`.
    private static func path(for controller: Substring?, below root: String) -> [Substring]? {
        for line in lines(of: root + "/proc/self/cgroup") {
            let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard fields.count == 3 else { continue }
            let controllers = fields[1].split(separator: ",")
            if controller.map(controllers.contains) ?? controllers.isEmpty {
                return fields[2].split(separator: "/")
            }
        }
        return nil
    }

    /// The lines of a file; none when it cannot be read.
    private static func lines(of path: String) -> [Substring] {
        // Safe because `open` and `read` keep no pointer, and `read` is given the length of the chunk.
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return [] }
        defer { close(descriptor) }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 4_096)
        while bytes.count < maximumFileByteCount {
            let count = unsafe chunk.withUnsafeMutableBytes {
                unsafe read(descriptor, $0.baseAddress, $0.count)
            }
            guard count > 0 else { break }
            bytes += chunk[..<count]
        }
        return bytes.split(separator: UInt8(ascii: "\n")).map { Substring(decoding: $0, as: UTF8.self) }
    }
}

/// Where a part of a cgroup hierarchy is mounted.
private struct Mount {
    /// The names from the top of the hierarchy to the group that is mounted.
    let top: [Substring]
    let point: String

    /// Reads `ID parent device top point options [tags] - type source options`; `nil` for another hierarchy.
    init?(_ line: Substring, of controller: Substring?) {
        let fields = line.split(separator: " ")
        guard let dash = fields.dropFirst(6).firstIndex(of: "-"), dash + 2 < fields.count else { return nil }
        guard fields[dash + 1] == (controller == nil ? "cgroup2" : "cgroup") else { return nil }
        if let controller, !fields[fields.count - 1].split(separator: ",").contains(controller) { return nil }
        top = Self.unescaped(fields[3]).split(separator: "/")
        point = Self.unescaped(fields[4])
    }

    /// The kernel writes white space and backslashes as a backslash and three octal digits.
    private static func unescaped(_ field: Substring) -> String {
        let parts = field.split(separator: "\\", omittingEmptySubsequences: false)
        return parts.dropFirst().reduce(String(parts[0])) { text, part in
            guard let code = UInt8(part.prefix(3), radix: 8) else { return "\(text)\\\(part)" }
            return "\(text)\(Unicode.Scalar(code))\(part.dropFirst(3))"
        }
    }
}
