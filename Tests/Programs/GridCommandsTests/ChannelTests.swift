import GridCollections
import GridReplication
import Testing

@testable import GridCommands

@Suite("Channels")
struct ChannelTests {
    private let harness = SessionHarness()
    private let message = ChannelMessage(channel: Array("news".utf8), content: Array("hello".utf8))

    private func push(matching pattern: String? = nil) -> String {
        harness.session.push(message, matching: pattern.map { GlobPattern(Array($0.utf8)) })
        return String(decoding: harness.session.takeOutput(), as: UTF8.self)
    }

    @Test("A message names its channel, and the pattern if one was asked for")
    func messages() {
        harness.command("SUBSCRIBE news")
        harness.command("PSUBSCRIBE n*")

        #expect(push() == "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nhello\r\n")
        #expect(push(matching: "n*") == "*4\r\n$8\r\npmessage\r\n$2\r\nn*\r\n$4\r\nnews\r\n$5\r\nhello\r\n")
        harness.command("HELLO 3")
    }

    @Test("Version 3 of the protocol tells messages from replies")
    func versionThree() {
        harness.command("HELLO 3")
        harness.command("SUBSCRIBE news")

        #expect(push() == ">3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nhello\r\n")
    }

    @Test("What comes after the client has stopped listening is not told")
    func lateMessage() {
        harness.command("SUBSCRIBE news")
        harness.command("UNSUBSCRIBE")

        #expect(push() == "")
    }

    @Test(
        "A message that was under way goes in front of the confirmation that its client has unsubscribed",
        arguments: [
            (["UNSUBSCRIBE news"], ["message", "unsubscribe"]),
            (["PING", "UNSUBSCRIBE", "PING"], ["pong", "message", "unsubscribe", "+PONG"]),
            (["UNSUBSCRIBE news", "SUBSCRIBE news"], ["message", "unsubscribe", "subscribe"]),
            (["RESET"], ["message", "+RESET"]),
        ])
    func countedMessage(lines: [String], expected: [String]) {
        harness.command("SUBSCRIBE news")
        let requests = lines.flatMap(SessionHarness.request)
        harness.session.receive(requests.span)
        for _ in 0...lines.count { _ = harness.session.next(at: SessionHarness.start) }

        harness.session.push(message, matching: nil)
        harness.session.endUnsubscribing()

        let words = String(decoding: harness.session.takeOutput(), as: UTF8.self).split(separator: "\r\n")
        #expect(words.map(String.init).filter(expected.contains) == expected)
    }

    @Test("No message is lost that waits for the end of a transaction")
    func manyWithinTransaction() {
        for line in ["HELLO 3", "SUBSCRIBE news", "MULTI", "INFO"] { harness.command(line) }
        harness.administration = { [harness, message] in
            harness.administration = nil
            for _ in 0..<5_000 { harness.session.push(message, matching: nil) }
        }

        #expect(harness.command("EXEC").count { $0 == ">" } == 5_000)
    }

    @Test("A message does not come between the replies of a transaction")
    func withinTransaction() {
        harness.command("HELLO 3")
        harness.command("SUBSCRIBE news")
        harness.command("MULTI")
        harness.command("GET a")
        harness.command("INFO")
        harness.command("GET b")
        harness.administration = { [harness, message] in
            harness.administration = nil
            harness.session.push(message, matching: nil)
        }

        #expect(
            harness.command("EXEC")
                == "*3\r\n_\r\n=8\r\ntxt:# \r\n\r\n_\r\n>3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nhello\r\n")
    }

    @Test("A client that wants no replies is still told what it listens to")
    func muted() {
        let harness = SessionHarness()
        harness.command("CLIENT REPLY OFF")

        #expect(harness.command("SUBSCRIBE a") == "*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n")
        #expect(harness.command("PING") == "")
    }
}
