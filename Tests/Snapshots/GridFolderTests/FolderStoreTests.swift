import Foundation
import GridFolder
import GridSnapshotFormat
import Testing

@Suite("A folder of objects")
final class FolderStoreTests: Sendable {
    private let folder = FileManager.default.temporaryDirectory.appending(path: "folder-\(UUID())").path

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func mode(of name: String) throws -> Int {
        let attributes = try FileManager.default.attributesOfItem(atPath: "\(folder)/\(name)")
        return try #require(attributes[.posixPermissions] as? Int) & 0o777
    }

    @Test(
        "The group gets access only where it may write to the folder, and other users never do",
        arguments: [
            (0o700, false), (0o755, false), (0o1777, false), (0o770, true), (0o2770, true), (0o777, true),
        ])
    func modes(ofFolder folderMode: Int, isShared: Bool) throws {
        try #require(mkdir(folder, 0o700) == 0 && chmod(folder, mode_t(folderMode)) == 0)

        try FolderStore(path: folder + "/cache").write([1], to: "parts/a")

        #expect(try mode(of: "cache") == (isShared ? 0o770 : 0o700))
        #expect(try mode(of: "cache/parts") == (isShared ? 0o770 : 0o700))
        #expect(try mode(of: "cache/parts/a") == (isShared ? 0o640 : 0o600))
    }

    @Test("Writes that create the same folders at once share all that they create, and leave no drafts")
    func simultaneousFolders() async throws {
        try #require(mkdir(folder, 0o700) == 0 && chmod(folder, 0o770) == 0)
        let (roundCount, writerCount, depth) = (100, 4, 8)
        let nesting = String(repeating: "d/", count: depth)

        for round in 0..<roundCount {
            try await withThrowingDiscardingTaskGroup { [folder] group in
                for writer in 0..<writerCount {
                    group.addTask {
                        try FolderStore(path: folder).write([1], to: "\(round)/\(nesting)\(writer)")
                    }
                }
            }
        }

        let modes = try FileManager.default.subpathsOfDirectory(atPath: folder).map(mode)
        #expect(Set(modes) == [0o770, 0o640])
        #expect(modes.count == roundCount * (1 + depth + writerCount))
    }

    @Test("A write fails if it cannot prepare a shared folder, and creates no private one instead")
    func failedSharedFolder() throws {
        // The path leaves room for the draft of the file, but not for the longer name of the folder's draft.
        let length = Int(PATH_MAX) - 1 - "/d/a.0123456789abcdef.partial".utf8.count
        var parent = folder
        while length - parent.utf8.count > 200 { parent += "/" + String(repeating: "p", count: 100) }
        parent += "/" + String(repeating: "p", count: length - parent.utf8.count - 1)
        try FileManager.default.createDirectory(atPath: parent, withIntermediateDirectories: true)
        try #require(chmod(parent, 0o770) == 0)

        #expect(throws: SnapshotError.self) { try FolderStore(path: parent).write([1], to: "d/a") }

        #expect(try FileManager.default.contentsOfDirectory(atPath: parent).isEmpty)
    }

    @Test("Writes of one name at once all succeed, and each leaves a whole object")
    func simultaneousWrites() async throws {
        try await withThrowingDiscardingTaskGroup { [folder] group in
            for writer in UInt8(1)...4 {
                group.addTask {
                    let store = FolderStore(path: folder)
                    for _ in 0..<25 {
                        try store.write([UInt8](repeating: writer, count: Int(writer) << 10), to: "parts/a")
                        let found = try #require(try store.read("parts/a", in: nil))
                        #expect(found == [UInt8](repeating: UInt8(found.count >> 10), count: found.count))
                    }
                }
            }
        }

        #expect(try FolderStore(path: folder).list("parts/").map(\.name) == ["a"])
    }

    @Test("The draft of a killed write is listed and can be removed; an old one goes with the next write")
    func drafts() throws {
        try FolderStore(path: folder).write([1], to: "members/old")
        for name in ["a.1f.partial", "b.2e.partial"] {
            try Data().write(to: URL(filePath: "\(folder)/members/\(name)"))
        }
        for name in ["old", "b.2e.partial"] {
            try FileManager.default.setAttributes(
                [.modificationDate: Date(timeIntervalSince1970: 1)], ofItemAtPath: "\(folder)/members/\(name)"
            )
        }
        let store = FolderStore(path: folder)

        try store.write([2], to: "members/a")
        #expect(try store.list("members/").map(\.name).sorted() == ["a", "a.1f.partial", "old"])

        try store.remove("members/a.1f.partial")
        #expect(try store.list("members/").map(\.name).sorted() == ["a", "old"])
    }

    @Test(
        "Removing what is not there succeeds in any folder, and creates nothing",
        arguments: ["clean/a", "parts/a"])
    func absentObject(name: String) throws {
        try FolderStore(path: folder).remove(name)

        #expect(!FileManager.default.fileExists(atPath: folder))
    }

    @Test("Nothing is written to a folder that systemd deletes at the next stop, even through a link")
    func privateTemporaryFolder() throws {
        try FileManager.default.createDirectory(
            atPath: folder + "/private/kept", withIntermediateDirectories: true)
        try FileManager.default.createSymbolicLink(atPath: folder + "/link", withDestinationPath: "private")
        let temporary = PrivateTemporaryFolders(
            mountTable: """
                20 1 8:1 / / ro - ext4 /dev/sda1 rw
                21 20 0:30 / \(folder.resolvingLinks)/private rw - tmpfs tmpfs rw
                22 21 0:30 /systemd-private-1f-gridcached.service-x/tmp \(folder.resolvingLinks)/private rw - tmpfs tmpfs rw
                23 22 8:1 /srv/cache \(folder.resolvingLinks)/private/kept rw - ext4 /dev/sda1 rw
                """)
        func write(to name: String) throws {
            try FolderStore(path: "\(folder)/\(name)", temporary: temporary).write([1], to: "a")
        }

        for name in ["private", "private/new/cache", "link/cache"] {
            let error = #expect(throws: SnapshotError.self) { try write(to: name) }
            #expect(error?.description.contains("PrivateTmp=") == true)
        }
        for name in ["privately", "private/kept/cache"] { try write(to: name) }
    }
}
