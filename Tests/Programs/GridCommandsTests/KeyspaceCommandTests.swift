import GridCollections
import GridIdentity
import GridReplication
import Testing

@testable import GridCommands

@Suite("Commands about all keys")
struct KeyspaceCommandTests {
    @Test("The cursor of SCAN is where the list went on, and what it asks for is what the client named")
    func scan() {
        let harness = SessionHarness()
        for number in 0..<20 { harness.command("SET key-\(number) v") }

        #expect(harness.command("SCAN 0 COUNT 1 MATCH key-0").hasPrefix("*2\r\n$1\r\n1\r\n"))
        #expect(harness.command("SCAN 1 COUNT 1000000").hasPrefix("*2\r\n$1\r\n0\r\n*20\r\n"))

        #expect(
            harness.clusterQueries == [
                .list(limit: 1, matching: GlobPattern(Array("key-0".utf8))),
                .list(from: KeyCursor(rawValue: 1), limit: 100_000),
            ])
    }

    @Test("For clients of Redis Cluster, which ask every master, a node lists and counts its own share")
    func share() {
        let harness = SessionHarness(configuration: SessionConfiguration(isCluster: true))
        for command in ["SCAN 0", "KEYS *", "DBSIZE", "FLUSHDB"] { harness.command(command) }

        #expect(
            harness.clusterQueries == [
                .share(.list(limit: 10)), .share(.list(limit: 10_000)), .share(.count), .flush(.zero),
            ])
    }

    @Test("A key that several members name is listed once")
    func distinct() {
        var client = ClientState(
            connection: ClientConnection(
                id: 1, remoteAddress: "192.0.2.1:50000", localAddress: "192.0.2.2:6379",
                openedAt: SessionHarness.start),
            configuration: SessionConfiguration(), facilities: ClientFacilities())
        client.writePage(ClusterQueryResults(keys: [[97], [98], [97]]), matching: KeyPattern(in: .zero))
        #expect(
            String(decoding: client.reply.take(), as: UTF8.self)
                == "*2\r\n$1\r\n0\r\n*2\r\n$1\r\na\r\n$1\r\nb\r\n")
    }

    @Test("A number that no member has given is no cursor", arguments: ["128", "18446744073709551615"])
    func invalidCursor(cursor: String) {
        #expect(SessionHarness().command("SCAN \(cursor)") == "-ERR invalid cursor\r\n")
    }

    @Test("KEYS gives up only when its reply would be too long, and says what to use instead")
    func keys() {
        let harness = SessionHarness(configuration: SessionConfiguration(maximumReplyByteCount: 30))
        for number in 0..<2 { harness.command("SET key-\(number) v") }
        #expect(harness.command("KEYS *").hasPrefix("*2\r\n"))

        harness.command("SET key-2 v")

        #expect(
            harness.command("KEYS *")
                == "-ERR the keys exceed the reply limit of 30 bytes; use SCAN instead\r\n")
    }

    @Test("A member that does not answer is an error, after which the client can ask again")
    func failure() {
        let harness = SessionHarness()
        harness.clusterQueryFailure = .ownersUnreachable(answered: 0, required: 1, unreachable: [])

        #expect(harness.command("SCAN 0").hasPrefix("-CLUSTERDOWN "))
        harness.clusterQueryFailure = nil
        #expect(harness.command("SCAN 0") == "*2\r\n$1\r\n0\r\n*0\r\n")
    }
}
