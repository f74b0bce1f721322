import GridRDB
import GridStore
import Testing

@testable import GridCommands

private let busy = "-BUSYKEY Target key name already exists.\r\n"
private let text = DumpPayload(.string([0x76])).bytes
private let list = DumpPayload(.list([[0x76]])).bytes

extension SessionHarness {
    /// `words` are the key, the TTL and the options.
    @discardableResult
    fileprivate func restore(_ payload: [UInt8], _ words: String, tags: [UInt8]? = nil) -> String {
        var arguments = ("RESTORE " + words).split(separator: " ").map { Array($0.utf8) }
        arguments.insert(payload, at: 3)
        if let tags { arguments += [Array("TAGS".utf8), tags] }
        var request = Array("*\(arguments.count)\r\n".utf8)
        for argument in arguments { request += Array("$\(argument.count)\r\n".utf8) + argument + [13, 10] }
        return String(decoding: send(request), as: UTF8.self)
    }

    fileprivate func payload(of key: String) -> [UInt8] {
        Array(send(Self.request("DUMP \(key)")).drop { $0 != 10 }.dropFirst().dropLast(2))
    }
}

@Suite("DUMP and RESTORE")
struct DumpCommandTests {
    @Test(
        "A value that is dumped and restored gives the same replies",
        arguments: [
            ("SET a text", "GET _"), ("RPUSH a x y x", "LRANGE _ 0 -1"), ("SADD a x y", "SMISMEMBER _ x y z"),
            ("HSET a f 1 g 2", "HMGET _ f g"), ("ZADD a 1.5 x -inf y", "ZRANGE _ 0 -1 WITHSCORES"),
        ], [false, true])
    func roundTrip(lines: (write: String, read: String), isDirect: Bool) throws {
        let client = try LoneNode().connect(isDirect: isDirect)
        client.command("SELECT 2")
        client.command(lines.write)

        #expect(client.restore(client.payload(of: "a"), "b 5000 IDLETIME 7") == "+OK\r\n")

        #expect(
            client.command(lines.read.replacing("_", with: "b"))
                == client.command(lines.read.replacing("_", with: "a")))
        #expect(client.command("PTTL b") == ":5000\r\n")
        #expect(client.command("DUMP absent") == "$-1\r\n")
    }

    @Test(
        "Only REPLACE overwrites, and a time in the past stores nothing", arguments: [text, list],
        [false, true])
    func existingKey(payload: [UInt8], isDirect: Bool) throws {
        let client = try LoneNode().connect(isDirect: isDirect)
        client.command("SADD k old")
        client.command("EXPIRE k 100")

        #expect(client.restore(payload, "k 0") == busy)
        #expect(client.restore(payload, "k 1 ABSTTL") == busy)
        #expect(client.restore([1, 2, 3], "k 0") == busy)
        #expect(client.command("SCARD k") == ":1\r\n")
        #expect(client.restore(payload, "k 0 REPLACE FREQ 9") == "+OK\r\n")
        #expect(client.payload(of: "k") == payload)
        #expect(client.command("TTL k") == ":-1\r\n")
        #expect(client.restore(payload, "k 1 ABSTTL REPLACE") == "+OK\r\n")
        #expect(client.restore(payload, "k 1 ABSTTL") == "+OK\r\n")
        #expect(client.command("EXISTS k") == ":0\r\n")
    }

    @Test(
        "Bad arguments get the errors of Redis",
        arguments: [
            ("k -1", "Invalid TTL value, must be >= 0"), ("k x", "value is not an integer or out of range"),
            ("k 0 IDLETIME -1", "Invalid IDLETIME value, must be >= 0"), ("k 0 FREQ", "syntax error"),
            ("k 0 FREQ 256", "Invalid FREQ value, must be >= 0 and <= 255"),
            ("k 0 FREQ 1 IDLETIME 1", "syntax error"),
        ])
    func badArguments(words: String, error: String) throws {
        #expect(try LoneNode().connect().restore(text, words) == "-ERR \(error)\r\n")
    }

    @Test(
        "A bad payload stores nothing",
        arguments: [
            (Array(text.dropLast()), "DUMP payload version or checksum are wrong"),
            (DumpPayload(sealing: [0, 0], version: 79).bytes, "DUMP payload version or checksum are wrong"),
            (DumpPayload(sealing: [0, 9], version: 9).bytes, "Bad data format"),
            (DumpPayload(.set([[1], [1]])).bytes, "Bad data format"),
            (DumpPayload(.list([])).bytes, "Bad data format"),
            (
                DumpPayload(sealing: [15, 0, 0, 0, 0, 0], version: 9).bytes,
                "Bad data format: the type is not supported (stream)"
            ),
        ])
    func badPayload(payload: [UInt8], error: String) throws {
        let client = try LoneNode().connect(isDirect: true)

        #expect(client.restore(payload, "k 0") == "-ERR \(error)\r\n")
        #expect(client.command("EXISTS k") == ":0\r\n")
    }

    @Test("Tags go from TAG.DUMP to RESTORE", arguments: [false, true])
    func tags(isDirect: Bool) throws {
        let client = try LoneNode().connect(isDirect: isDirect)
        client.command("TAG.SET a v PX 5000 TAGS red")
        let name = Array("red".utf8)
        let tags = EntryLabel(tags: [TagID(tag: name.span)]).bytes
        let expected = [
            Array("*3\r\n$13\r\n".utf8), text, Array("\r\n:5000\r\n$24\r\n".utf8), tags, [13, 10],
        ]

        #expect(client.send(SessionHarness.request("TAG.DUMP a")) == Array(expected.joined()))
        #expect(client.restore(text, "b 0", tags: tags) == "+OK\r\n")
        #expect(client.restore(text, "b 0", tags: tags) == busy)
        #expect(client.restore(text, "c 0") == "+OK\r\n")
        #expect(client.command("GET b") == "$1\r\nv\r\n")
        #expect(client.command("TAG.DUMP c").hasSuffix("\r\n:-1\r\n$-1\r\n"))
        #expect(client.restore(text, "d 0", tags: tags + [0]).hasPrefix("-ERR TAGS takes"))
        #expect(client.restore(list, "d 0", tags: tags) == "-ERR only strings can have tags\r\n")
        #expect(client.command("TAG.DUMP d") == "$-1\r\n")
        client.command("TAG.INVALIDATE red")
        #expect(client.command("MGET a b c") == "*3\r\n$-1\r\n$-1\r\n$1\r\nv\r\n")
    }

    @Test("A collection above the limit leaves the key as it is")
    func tooLarge() throws {
        let client = try LoneNode().connect(isDirect: true)
        client.command("SET k old")

        let reply = client.restore(
            DumpPayload(.list([[UInt8](repeating: 0, count: 70_000)])).bytes, "k 0 REPLACE")

        #expect(reply.contains("exceed"))
        #expect(client.command("GET k") == "$3\r\nold\r\n")
    }

    @Test("The payload of the longest value is accepted")
    func longestValue() {
        let client = SessionHarness(
            configuration: .init(limits: RESPLimits(maximumKeptBulkByteCount: 20_000)))
        let value = [UInt8](repeating: 1, count: 20_000)

        #expect(client.restore(DumpPayload(.string(value)).bytes, "a 0") == "+OK\r\n")
        #expect(client.restore(DumpPayload(.string(value + [1])).bytes, "b 0").contains("exceeds maximum"))
    }

    @Test("Scripts and transactions copy values with both commands", arguments: ["SET a v", "RPUSH a v"])
    func nested(write: String) throws {
        let client = try LoneNode().connect(isDirect: true)
        client.command(write)
        let script = "return·redis.call('RESTORE',KEYS[2],0,redis.call('DUMP',KEYS[1]))"

        #expect(client.command("EVAL \(script) 2 a b") == "+OK\r\n")
        #expect(client.payload(of: "b") == client.payload(of: "a"))
        client.command("MULTI")
        for key in ["b", "c"] { client.restore(write.hasPrefix("SET") ? text : list, "\(key) 0") }
        #expect(client.command("EXEC") == "*2\r\n\(busy)+OK\r\n")
        #expect(client.payload(of: "c") == client.payload(of: "a"))
    }
}
