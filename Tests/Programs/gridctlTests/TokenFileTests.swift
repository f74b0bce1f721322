import Foundation
import Testing

@testable import gridctl

@Suite("Token files")
struct TokenFileTests {
    @Test(
        "Neither a byte order mark nor a line end is part of the token",
        arguments: ["abc", "abc\nd", "\u{FEFF}abc\r\n"])
    func firstLine(text: String) throws {
        let file = FileManager.default.temporaryDirectory.appending(path: "\(UUID())")
        try Data(text.utf8).write(to: file)
        defer { try? FileManager.default.removeItem(at: file) }

        #expect(try NodeCommand.readFirstLine(file.path) == "abc")
    }
}
