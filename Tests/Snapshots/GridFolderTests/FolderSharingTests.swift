import Foundation
import Testing

@testable import GridFolder

@Suite("Sharing a folder with its group")
struct FolderSharingTests {
    private let sharing: FolderSharing

    init() throws {
        var status = stat()
        status.st_mode = 0o770
        status.st_gid = getegid()
        sharing = try #require(FolderSharing(of: status))
    }

    @Test("A file that cannot be examined is an error")
    func failedFile() {
        let (succeeded, code) = (sharing.share(file: -1), errno)

        #expect(!succeeded)
        #expect(code == EBADF)
    }

    @Test("A folder that cannot be opened is an error")
    func failedFolder() {
        let (succeeded, code) = (sharing.share(folder: "/dev/null"), errno)

        #expect(!succeeded)
        #expect(code == ENOTDIR)
    }
}
