import GridNode
import GridReplication
import Testing

@testable import GridCommands

@Suite("Commands that do the same to several keys")
struct JointCommandTests {
    private let node: LoneNode

    init() throws { node = try LoneNode() }

    @Test(
        "Changes are one transaction, which locks the keys of several primaries",
        arguments: [
            ("MSET a 1 b 1 c 1 d 1", "+OK\r\n"), ("MSETEX 4 a 1 b 1 c 1 d 1 EX 9", ":1\r\n"),
            ("DEL a b c d a", ":2\r\n"), ("UNLINK a b c d", ":2\r\n"),
        ])
    func changes(command: String, reply: String) throws {
        let (near, far) = (node.connect(), try node.connectElsewhere(primaryCount: 3))

        let replies = [near, far].map { client in
            node.connect().command("DEL c d")
            node.connect().command("MSET a 0 b 0")
            return client.command(command)
        }

        #expect(replies == [reply, reply])
        #expect(near.requests.count == 1)
        #expect(far.requests.allSatisfy { $0.usesLocks })
    }

    @Test("Keys of one slot are changed by one request")
    func oneSlot() throws {
        let client = try node.connectElsewhere(primaryCount: 3)

        #expect(client.command("MSET {t}a 1 {t}b 2") == "+OK\r\n")
        #expect(client.requests.map(\.usesLocks) == [false])
    }

    @Test("The concern local waits for no lock")
    func local() throws {
        let client = try node.connectElsewhere(primaryCount: 3)
        client.command("CONCERN.SET local")

        #expect(client.command("MSET a 1 b 2") == "+OK\r\n")
        #expect(client.requests.map(\.usesLocks) == [false, false])
    }

    @Test(
        "A reader sees all or nothing of what changes between the reads of its keys",
        arguments: [
            ("MGET a b", ["MSET a 2 b 2"], "*2\r\n$1\r\n2\r\n$1\r\n2\r\n"),
            ("MGET a b", ["SET a 2", "SET b 2"], "*2\r\n$1\r\n2\r\n$1\r\n2\r\n"),
            ("MGET a b", ["DEL a b"], "*2\r\n$-1\r\n$-1\r\n"),
            ("SUNION s t", ["SMOVE t s m"], "*1\r\n$1\r\nm\r\n"),
            ("EXISTS a b", ["DEL a b"], ":0\r\n"), ("TOUCH a c", ["RENAME a c"], ":1\r\n"),
        ])
    func reads(command: String, changes: [String], reply: String) {
        let (reader, writer) = (node.connect(), node.connect())
        writer.command("MSET a 1 b 1")
        writer.command("SADD t m")
        var requestCount = 0
        reader.interference = { _ in
            requestCount += 1
            for change in changes where requestCount == 2 { writer.command(change) }
        }

        #expect(reader.command(command) == reply)
    }

    @Test("A node that is the primary of all keys answers without its data plane")
    func direct() {
        let client = node.connect(isDirect: true)

        let replies = client.pipeline(["MSET a 1 b 2 a 3", "MGET a b", "EXISTS a b c", "DEL a b c"])

        #expect(replies == "+OK\r\n*2\r\n$1\r\n3\r\n$1\r\n2\r\n:2\r\n:2\r\n")
        #expect(client.requests.isEmpty)
    }

    @Test("A value that is too large refuses the whole command", arguments: [false, true])
    func refusal(isDirect: Bool) {
        let client = node.connect(isDirect: isDirect)

        let reply = client.command("MSET a 1 b " + String(repeating: "x", count: 70_000))

        #expect(reply.hasPrefix("-ERR string exceeds"))
        #expect(client.command("EXISTS a b") == ":0\r\n")
    }
}
