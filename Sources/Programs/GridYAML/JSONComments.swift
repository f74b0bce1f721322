/// The comments that many editors write into JSON files: `//` to the end of the line, and `/* */`.
///
/// All files are parsed as YAML, which supports neither form. Comments are replaced by spaces, so that later text keeps its position.
enum JSONComments {
    static func blanked(in bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var bytes = bytes
        var index = bytes.startIndex
        while index < bytes.endIndex {
            let next = index + 1 < bytes.endIndex ? bytes[index + 1] : 0
            switch (bytes[index], next) {
            case (UInt8(ascii: "\""), _): index = end(ofTextAt: index, in: bytes)
            case (UInt8(ascii: "#"), _): index = end(ofLineAt: index, in: bytes)
            case (UInt8(ascii: "/"), UInt8(ascii: "/")):
                let end = end(ofLineAt: index, in: bytes)
                blank(index..<end, in: &bytes)
                index = end
            case (UInt8(ascii: "/"), UInt8(ascii: "*")):
                let end = end(ofBlockAt: index, in: bytes)
                blank(index..<end, in: &bytes)
                index = end
            default: index += 1
            }
        }
        return bytes
    }

    private static func blank(_ range: Range<Int>, in bytes: inout ArraySlice<UInt8>) {
        for index in range where !bytes.endsLine(at: index) { bytes[index] = UInt8(ascii: " ") }
    }

    private static func end(ofLineAt start: Int, in bytes: ArraySlice<UInt8>) -> Int {
        bytes[start...].indices.first(where: bytes.endsLine) ?? bytes.endIndex
    }

    /// The index after the closing quotation mark of the string at `start`.
    private static func end(ofTextAt start: Int, in bytes: ArraySlice<UInt8>) -> Int {
        var index = start + 1
        while index < bytes.endIndex, bytes[index] != UInt8(ascii: "\"") {
            index += bytes[index] == UInt8(ascii: "\\") ? 2 : 1
        }
        return min(index + 1, bytes.endIndex)
    }

    private static func end(ofBlockAt start: Int, in bytes: ArraySlice<UInt8>) -> Int {
        var index = start + 2
        while index + 1 < bytes.endIndex {
            if bytes[index] == UInt8(ascii: "*"), bytes[index + 1] == UInt8(ascii: "/") { return index + 2 }
            index += 1
        }
        return bytes.endIndex
    }
}
