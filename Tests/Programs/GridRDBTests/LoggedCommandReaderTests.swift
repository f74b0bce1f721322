import Testing

@testable import GridRDB

private func commands(in file: [UInt8], chunkByteCount: Int = 3) throws(RDBProblem) -> [LoggedCommandReader
    .Command]
{
    var (rest, commands) = (file[...], [LoggedCommandReader.Command]())
    var reader = LoggedCommandReader(byteCount: nil) {
        defer { rest = rest.dropFirst(chunkByteCount) }
        return Array(rest.prefix(chunkByteCount))
    }
    while let command = try reader.next(maximumArgumentByteCount: 4) { commands.append(command) }
    return commands
}

private let ping = bytes("*1\r\n$4\r\nPING\r\n")

@Suite("The commands of an append-only file")
struct LoggedCommandReaderTests {
    @Test("Annotations and arguments above the limit are passed over")
    func reading() throws {
        let found = try commands(in: bytes("#TS:1\r\n*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nlarge\r\n") + ping)

        #expect(found.map(\.arguments) == [items("SET k") + [[]], items("PING")])
        #expect(found.map(\.isOversized) == [true, false])
        #expect(found.map(\.offset) == [7, 38])
    }

    @Test("A file that ends within a command is truncated at the start of that command")
    func truncation() {
        for count in 1..<ping.count {
            #expect(throws: RDBProblem(.truncated, at: 14)) { try commands(in: ping + ping[..<count]) }
        }
    }

    @Test(
        "Damage is told from truncation",
        arguments: [
            "\0", "*0\r\n", "*-1\r\n", "*1\r\n:1\r\n", "*1\r\n$1\r\nab\r\n", "*1\r\n$99999999999\r\n",
        ])
    func damage(text: String) {
        #expect(throws: RDBProblem(.damaged("command"), at: 14)) { try commands(in: ping + bytes(text)) }
    }
}
