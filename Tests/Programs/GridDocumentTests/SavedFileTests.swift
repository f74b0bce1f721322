import GridDocument
import GridYAML
import Testing

@Suite("Files as editors save them")
struct SavedFileTests {
    @Test(
        "UTF-16 is read in either byte order, with a mark or without", arguments: [true, false],
        ["\u{FEFF}", ""])
    func utf16(isBigEndian: Bool, mark: String) throws {
        let bytes = "\(mark)a: é😀\r\nb: 2\r\n".utf16.map { isBigEndian ? $0 : $0.byteSwapped }
            .flatMap { [UInt8($0 >> 8), UInt8($0 & 0xFF)] }

        #expect(try DocumentReader.read(bytes, fileName: "a.yaml").shape == "{a: é😀, b: 2}")
    }

    @Test(
        "A JSON comment ends at every kind of line end", arguments: ["\n", "\r\n", "\r"],
        ["a.json", "A.JSON", "a.jsonc"])
    func comment(lineEnd: String, fileName: String) throws {
        let text = ["// note", "{\"a\": 1, /* two", "lines */", "\"b\": 2}"].joined(separator: lineEnd)

        let node = try DocumentReader.read(Array(text.utf8), fileName: fileName)

        #expect(node.shape == "{a: 1, b: 2}")
        #expect(node.position == DocumentPosition(line: 2, column: 1))
    }

    @Test("A document separator may end the file")
    func trailingSeparator() throws {
        #expect(try shape(of: "---\na: 1\n---\n") == "{a: 1}")
    }
}
