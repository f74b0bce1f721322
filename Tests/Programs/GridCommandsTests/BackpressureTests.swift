import GridCommands
import GridReplication
import Testing

@Suite("Backpressure of CommandSession")
struct BackpressureTests {
    private func session(_ configuration: SessionConfiguration = SessionConfiguration()) -> CommandSession {
        CommandSession(
            connection: ClientConnection(
                id: 1, remoteAddress: "192.0.2.1:1", localAddress: "192.0.2.2:2",
                openedAt: SessionHarness.start),
            configuration: configuration)
    }

    @Test("No command begins while much output waits")
    func highWaterMark() {
        var session = session(SessionConfiguration(outputHighWaterByteCount: 14))
        let pings = Array(String(repeating: "PING\r\n", count: 5).utf8)
        session.receive(pings.span)

        #expect(session.next(at: SessionHarness.start) == .deliverOutput)
        let outputByteCount = session.outputByteCount
        #expect(outputByteCount == 14)
        #expect(session.next(at: SessionHarness.start) == .deliverOutput)
        #expect(session.takeOutput() == Array("+PONG\r\n+PONG\r\n".utf8))
        #expect(session.next(at: SessionHarness.start) == .deliverOutput)
        #expect(session.takeOutput() == Array("+PONG\r\n+PONG\r\n".utf8))
        #expect(session.next(at: SessionHarness.start) == .needsInput)
        #expect(session.takeOutput() == Array("+PONG\r\n".utf8))
    }

    @Test(
        "A collection that a session reads from the store itself is reported once, and for that command only")
    func localReads() throws {
        let harness = try LoneNode().connect(isDirect: true)
        // A small collection comes with the first answer, which the driver counts.
        harness.command("SADD set \(String(repeating: "m", count: 20_000))")
        func take() -> Int { harness.session.localReads.take(ofCommand: harness.session.commandCount) }

        #expect(harness.command("COPY set twin") == ":1\r\n")
        let counts = [take(), take()]
        harness.command("COPY set triplet")
        harness.command("PING")
        let laterCount = take()

        #expect(counts[0] >= 80_000)
        #expect(counts[1] == 0)
        #expect(laterCount == 0)
    }

    @Test("Bytes may arrive while a command waits; they are counted and answered afterwards")
    func inputWhileWaiting() {
        var session = session()
        session.receive(Array("GET a\r\n".utf8).span)
        #expect(
            session.next(at: SessionHarness.start) == .performAll([.read(key: Array("a".utf8), level: .one)]))
        let isAwaitingAnswer = session.isAwaitingAnswer
        #expect(isAwaitingAnswer)

        session.receive(Array("PING\r\n".utf8).span)
        let bufferedByteCount = session.bufferedByteCount
        #expect(bufferedByteCount >= 6)
        session.resume(with: [CacheAnswer.missing])

        #expect(session.next(at: SessionHarness.start) == .needsInput)
        let remainingByteCount = session.bufferedByteCount
        #expect(remainingByteCount == 0)
        #expect(session.takeOutput() == Array("$-1\r\n+PONG\r\n".utf8))
    }

    @Test("A reply is limited in bytes, however often a request names a value")
    func replyLimit() {
        let harness = SessionHarness(configuration: SessionConfiguration(maximumReplyByteCount: 10))
        harness.command("SET k 12345")

        #expect(harness.command("MGET k x k") == "*3\r\n$5\r\n12345\r\n$-1\r\n$5\r\n12345\r\n")
        #expect(
            harness.command("MGET k k k")
                == "-ERR the values total 15 bytes, more than the reply limit of 10\r\n")
    }

    @Test(
        "A script or transaction that writes too much changes nothing",
        arguments: [
            "SETRANGE TARGET 300000 x", "SETBIT TARGET 2400000 1", "COPY {t}string TARGET",
            "script",
        ])
    func writeLimit(form: String) {
        let harness = SessionHarness(configuration: SessionConfiguration(maximumReplyByteCount: 1_000_000))
        harness.command("SETRANGE {t}string 300000 x")
        let command = form == "script" ? "EVAL redis.call('setrange',KEYS[1],300000,'x') 1 TARGET" : form
        func execute(keyCount: Int) -> String {
            harness.command("MULTI")
            for number in 0..<keyCount { harness.command(command.replacing("TARGET", with: "{t}\(number)")) }
            return harness.command("EXEC")
        }

        #expect(
            execute(keyCount: 11).hasPrefix("-ERR the script or transaction writes more than 1000000 bytes"))
        #expect(harness.command("EXISTS {t}0") == ":0\r\n")
        #expect(execute(keyCount: 3).hasPrefix("*3"))
        #expect(harness.command("EXISTS {t}0 {t}1 {t}2") == ":3\r\n")
    }

    @Test("The elements that a transaction stores count against the limit of its writes", arguments: [3, 4])
    func storedElements(count: Int) throws {
        let harness = SessionHarness(configuration: SessionConfiguration(maximumReplyByteCount: 10_000))
        harness.node = try LoneNode()
        harness.command("SADD {t}set " + String(repeating: "m", count: 3_000))
        harness.command("MULTI")
        for number in 0..<count { harness.command("SUNIONSTORE {t}\(number) {t}set") }

        #expect(
            harness.command("EXEC").hasPrefix(
                count == 3 ? "*3\r\n:1" : "-ERR the script or transaction writes"))
    }

    @Test("A value that a script overwrites counts once against the limit of its writes")
    func overwrites() {
        let harness = SessionHarness(configuration: SessionConfiguration(maximumReplyByteCount: 1_000))
        harness.command("MULTI")
        for _ in 0..<20 { harness.command("EVAL redis.call('set',KEYS[1],string.rep('x',600)) 1 k") }

        #expect(harness.command("EXEC").hasPrefix("*20"))
    }

    @Test("Asking for the next step while a command waits is a programmer error")
    func nextWhileWaiting() async {
        await #expect(processExitsWith: .failure) {
            var session = CommandSession(
                connection: ClientConnection(
                    id: 1, remoteAddress: "", localAddress: "", openedAt: SessionHarness.start))
            session.receive(Array("GET a\r\n".utf8).span)
            _ = session.next(at: SessionHarness.start)
            _ = session.next(at: SessionHarness.start)
        }
    }

    @Test("Resuming with the wrong number of answers is a programmer error")
    func wrongAnswerCount() async {
        await #expect(processExitsWith: .failure) {
            var session = CommandSession(
                connection: ClientConnection(
                    id: 1, remoteAddress: "", localAddress: "", openedAt: SessionHarness.start))
            session.receive(Array("MGET a b\r\n".utf8).span)
            _ = session.next(at: SessionHarness.start)
            session.resume(with: [.missing])
        }
    }
}
