import GridWire
import Testing

@Suite("A writer that is used again")
struct WriterReuseTests {
    private func writer(_ bytes: [UInt8]) -> WireWriter {
        var writer = WireWriter()
        writer.writeBytes(bytes.span)
        return writer
    }

    @Test("Bytes that were lent stay as they are while somebody keeps them")
    func lending() {
        var writer = writer([1, 2, 3])

        let first = writer.lendBytes()
        writer.write(UInt8(4))

        #expect(writer.lendBytes() == [4])
        #expect(first == [1, 2, 3])
    }

    @Test(
        "The last bytes move before earlier ones",
        arguments: [
            (3, 1, [1, 4, 5, 2, 3]), (4, 0, [5, 1, 2, 3, 4]), (5, 2, [1, 2, 3, 4, 5]),
            (2, 2, [1, 2, 3, 4, 5]),
        ])
    func moving(offset: Int, start: Int, expected: [Int]) {
        var writer = writer([1, 2, 3, 4, 5])

        writer.move(from: offset, before: start)

        #expect(writer.bytes.map(Int.init) == expected)
    }
}
