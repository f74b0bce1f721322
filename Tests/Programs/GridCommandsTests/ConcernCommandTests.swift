import GridCommands
import GridReplication
import Testing

@Suite("The write concern of a connection")
struct ConcernCommandTests {
    private let harness = SessionHarness(configuration: SessionConfiguration(writeConcern: .quorum))

    private var concerns: [WriteConcern] {
        harness.requests.compactMap { request in
            switch request {
            case .update(_, let concern), .transaction(_, let concern): concern
            case .read, .boundedRead, .orderedRead: nil
            }
        }
    }

    @Test(
        "Writes carry the concern that the client has chosen",
        arguments: [["SET k v"], ["DEL k"], ["INCR k"], ["HSET k f v"], ["MULTI", "SET k v", "EXEC"]],
        [WriteConcern.local, .one, .all])
    func choice(lines: [String], concern: WriteConcern) throws {
        harness.node = try LoneNode()
        #expect(harness.command("CONCERN.SET \(concern)") == "+OK\r\n")

        for line in lines { harness.command(line) }

        #expect(concerns == [concern])
        #expect(harness.command("CONCERN.GET").hasSuffix("\r\n\(concern)\r\n"))
    }

    @Test("The configured concern can be restored", arguments: ["RESET", "CONCERN.SET default"])
    func restoring(line: String) {
        harness.command("CONCERN.SET local")

        harness.command(line)

        #expect(harness.command("CONCERN.GET") == "$6\r\nquorum\r\n")
    }

    @Test("An unknown concern is refused and changes nothing")
    func unknown() {
        #expect(harness.command("CONCERN.SET two").hasPrefix("-ERR write concern must be"))
        #expect(harness.command("CONCERN.GET") == "$6\r\nquorum\r\n")
    }
}
