import GridDeterminism
import Testing

@testable import GridCommands

/// A reply of the binary protocol.
private struct Reply: Equatable {
    var opcode: UInt8
    var status: UInt16 = 0
    var extras: [UInt8] = []
    var key = ""
    var value = ""
}

private func bigEndian(_ number: some FixedWidthInteger) -> [UInt8] {
    (0..<number.bitWidth / 8).reversed().map { UInt8(truncatingIfNeeded: number >> (8 * $0)) }
}

/// A request; its opaque is 7.
private func frame(
    _ opcode: UInt8, _ key: String = "", extras: [UInt8] = [], _ value: String = "", token: UInt64 = 0,
    claiming bodyByteCount: UInt32? = nil
) -> [UInt8] {
    let body = extras + Array(key.utf8) + Array(value.utf8)
    let parts: [[UInt8]] = [
        [0x80, opcode], bigEndian(UInt16(key.utf8.count)), [UInt8(extras.count), 0, 0, 0],
        bigEndian(bodyByteCount ?? UInt32(body.count)), [0, 0, 0, 7], bigEndian(token), body,
    ]
    return parts.flatMap { $0 }
}

private func store(_ opcode: UInt8, _ key: String, _ value: String, token: UInt64 = 0) -> [UInt8] {
    frame(opcode, key, extras: [0, 0, 0, 5, 0, 0, 0, 0], value, token: token)
}

private func count(_ opcode: UInt8, _ key: String, by amount: UInt64, expiry: UInt32 = 0) -> [UInt8] {
    frame(opcode, key, extras: bigEndian(amount) + bigEndian(UInt64(10)) + bigEndian(expiry))
}

private func replies(in bytes: [UInt8]) -> [Reply] {
    var (replies, start) = ([Reply](), 0)
    while start < bytes.count {
        #expect(bytes[start] == 0x81)
        let key = start + 24 + Int(bytes[start + 4])
        let value = key + Int(bytes.bigEndian(UInt16.self, at: start + 2))
        let end = start + 24 + Int(bytes.bigEndian(UInt32.self, at: start + 8))
        replies.append(
            Reply(
                opcode: bytes[start + 1], status: bytes.bigEndian(UInt16.self, at: start + 6),
                extras: Array(bytes[start + 24..<key]),
                key: String(decoding: bytes[key..<value], as: UTF8.self),
                value: String(decoding: bytes[value..<end], as: UTF8.self)))
        start = end
    }
    return replies
}

extension ItemHarness {
    fileprivate func exchange(_ frames: [UInt8]...) -> [Reply] { replies(in: send(frames.flatMap { $0 })) }

    fileprivate func statuses(_ frames: [UInt8]...) -> [UInt16] {
        replies(in: send(frames.flatMap { $0 })).map(\.status)
    }
}

@Suite("The binary protocol of memcached")
struct MemcachedBinaryTests {
    private static let users = """
        user app on >secret ~app:* +@all -flushall
        user reader on >word ~* +@read
        """
    private let client: ItemHarness
    private let flags: [UInt8] = [0, 0, 0, 5]

    init() throws { client = try ItemHarness() }

    @Test("Counting on a collection is refused, and leaves it")
    func countingCollection() throws {
        let node = try LoneNode()
        let redis = node.connect()
        redis.command("SADD key member")

        let answers = replies(in: node.connect(dialect: .memcached).send(count(5, "key", by: 1)))

        #expect(answers.count == 1 && answers[0].status != 0)
        #expect(redis.command("SCARD key") == ":1\r\n")
    }

    @Test("A reply repeats the opcode and the opaque of its request")
    func layout() {
        let header: [UInt8] = [0x81, 0x0B, 0, 0, 0, 0, 0, 0, 0, 0, 0, 6, 0, 0, 0, 7, 0, 0, 0, 0, 0, 0, 0, 0]

        #expect(client.send(frame(0x0B)) == header + Array("1.6.18".utf8))
    }

    @Test("Items are stored under conditions, and are those of the text protocol")
    func storing() throws {
        #expect(client.statuses(store(3, "a", "x"), store(2, "a", "x"), store(2, "a", "y")) == [1, 0, 2])
        #expect(
            client.statuses(frame(0x0E, "a", ">"), frame(0x0F, "a", "<"), frame(0x0E, "b", "!")) == [0, 0, 5])

        #expect(client.exchange(frame(0, "a")) == [Reply(opcode: 0, extras: flags, value: "<x>")])
        #expect(try ItemHarness(sharing: client).ask("get a") == "VALUE a 5 3|<x>|END")
        #expect(client.statuses(frame(4, "a"), frame(4, "a"), frame(0, "a")) == [0, 1, 1])
    }

    @Test("A change with a CAS token needs the latest one, which a touch leaves")
    func tokens() {
        let token = client.send(store(1, "a", "x")).bigEndian(UInt64.self, at: 16)

        #expect(client.send(frame(0x1C, "a", extras: [0, 0, 0, 9])).bigEndian(UInt64.self, at: 16) == token)
        #expect(client.send(frame(0, "a")).bigEndian(UInt64.self, at: 16) == token)
        #expect(
            client.statuses(store(1, "b", "y", token: token), store(1, "a", "y", token: token)) == [1, 0])
        #expect(client.statuses(store(1, "a", "z", token: token), frame(4, "a", token: token)) == [2, 2])
    }

    @Test("Quiet requests leave out misses and successes, and nothing else")
    func quiet() {
        let told = client.exchange(
            store(0x11, "a", "1"), store(0x12, "a", "2"), count(0x15, "a", by: 2), frame(0x0D, "a"),
            frame(0x0D, "b"), frame(0x24, "a", extras: [0, 0, 0, 9]), frame(0x14, "a"), frame(0x18),
            frame(0x0A),
            frame(0x17))

        #expect(
            told == [
                Reply(opcode: 0x12, status: 2, value: "Key exists"),
                Reply(opcode: 0x0D, extras: flags, key: "a", value: "3"),
                Reply(opcode: 0x24, extras: flags, key: "a", value: "3"), Reply(opcode: 0x0A),
            ])
        #expect(client.isClosed)
    }

    @Test("A counter begins with its initial value, unless its expiry forbids that")
    func counters() {
        #expect(client.statuses(count(5, "n", by: 1, expiry: .max)) == [1])
        for (request, number) in [
            (count(5, "n", by: 3), 10), (count(5, "n", by: 3), 13), (count(6, "n", by: 99), 0),
        ] {
            #expect(Array(client.send(request)[24...]) == bigEndian(UInt64(number)))
        }
        #expect(client.statuses(store(1, "n", "x"), count(5, "n", by: 1)) == [0, 6])
    }

    @Test("Statistics end with an empty reply")
    func statistics() {
        #expect(client.exchange(frame(0x10)).map(\.key) == ["version", "gridcache_version", ""])
    }

    @Test("It does not matter how the stream is cut")
    func pieces() {
        let stream =
            store(1, "a", "x") + frame(0x7F, "key", "value")
            + store(2, "b", String(repeating: "x", count: 1_025))
            + frame(0x0C, "a")

        #expect(replies(in: stream.flatMap { client.send([$0]) }).map(\.status) == [0, 0x81, 3, 0])
    }

    @Test(
        "A value that is too long is refused before it arrives and is not kept; what it was to replace is deleted"
    )
    func longValue() {
        let start = frame(1, "a", extras: [UInt8](repeating: 0, count: 8), claiming: 9 + 50_000)

        #expect(client.statuses(store(1, "a", "x"), start) == [0, 3])
        #expect(client.send([UInt8](repeating: 0x80, count: 50_000)).isEmpty)
        #expect(client.bufferedByteCount == 0)
        #expect(client.statuses(frame(0, "a")) == [1])
    }

    @Test(
        "A damaged frame is refused at its header, and ends the connection",
        arguments: [
            (Array("g".utf8), 4), (frame(0), 4), (frame(0, "a", "value"), 4), (frame(1, "a", "x"), 4),
            (frame(0x0E, "key", claiming: 2), 4), (frame(0x0E, "a", claiming: .max), 3),
        ] as [([UInt8], UInt16)])
    func damage(bytes: [UInt8], status: UInt16) {
        #expect(client.statuses(frame(0x0A), Array(bytes.prefix(24))) == [0, status])
        #expect(client.isClosed)
    }

    @Test("A connection that began with text stays with text")
    func text() {
        #expect(client.ask("mn") == "MN")
        #expect(client.send([0x80, 0x0D, 0x0A]) == Array("ERROR\r\n".utf8))
    }

    @Test(
        "Requests with a damaged byte never trap, and their replies are frames",
        arguments: 0..<4 as Range<UInt64>)
    func mutations(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let stream =
            store(1, "a", "1") + count(5, "a", by: 1) + frame(0x1D, "a", extras: flags) + frame(4, "a")
        for _ in 0..<25 {
            var damaged = stream
            damaged[1 + random.next(below: stream.count - 1)] = UInt8(random.next(below: 40))
            _ = replies(in: try ItemHarness(sharing: client).send(damaged))
        }
    }

    // MARK: Users

    @Test("Without users there is no SASL, which tells clients to go on")
    func withoutUsers() {
        #expect(client.statuses(frame(0x20), frame(0x21, "PLAIN", "\0app\0secret")) == [0x81, 0x81])
    }

    @Test("Only SASL PLAIN with the right password admits a client")
    func authentication() throws {
        let client = try ItemHarness(users: Self.users)

        #expect(client.exchange(frame(0x20)) == [Reply(opcode: 0x20, value: "PLAIN")])
        for (mechanism, words) in [
            ("PLAIN", "\0app\0wrong"), ("PLAIN", "secret"), ("PLAIN", "reader\0app\0secret"),
            ("X", "\0app\0secret"),
        ] {
            #expect(client.statuses(frame(0x21, mechanism, words), frame(0, "app:a")) == [0x20, 0x20])
        }
        #expect(client.statuses(frame(0x21, "PLAIN", "app\0app\0secret"), frame(0, "app:a")) == [0, 1])
    }

    @Test("A user has the permissions of the Redis commands that do the same")
    func permissions() throws {
        let client = try ItemHarness(users: Self.users)
        let long = String(repeating: "x", count: 1_025)

        #expect(client.statuses(frame(0x21, "PLAIN", "\0app\0secret"), store(2, "app:a", "x")) == [0, 0])
        #expect(client.statuses(store(2, "other", "x"), frame(8)) == [0x20, 0x20])
        #expect(
            client.statuses(frame(0x21, "PLAIN", "\0reader\0word"), store(1, "app:a", long)) == [0, 0x20])
        #expect(client.statuses(frame(0x1C, "app:a", extras: flags), frame(0, "app:a")) == [0x20, 0])
    }

    @Test(
        "The same holds for the default user of the text protocol, however a key is spelt",
        arguments: ["get app:a b", "gat 1 app:a b", "mg Yg== b", "mg app:a N30", "md app:a", "flush_all"])
    func textPermissions(command: String) throws {
        let client = try ItemHarness(users: "user default on nopass ~app:* ~Yg== +get +expire")

        #expect(client.ask("gat 1 app:a", "mg app:a T1") == "END|EN")
        #expect(client.ask(command).hasPrefix("SERVER_ERROR NOPERM"))
    }
}
