import GridDeterminism
import GridReplication
import Testing

@testable import GridCommands

extension SessionHarness {
    /// Sends memcached lines at once, and returns those of the replies; `|` ends a line.
    @discardableResult
    fileprivate func ask(_ lines: String) -> String {
        sendRaw(lines.replacing("|", with: "\r\n")).replacing("\r\n", with: "|")
    }
}

private func times(_ count: Int, _ lines: String) -> String { String(repeating: lines, count: count) }

@Suite("Pipelined memcached commands for other nodes")
struct MemcachedPipelineTests {
    private let node: LoneNode
    private let client: SessionHarness
    /// A client whose commands run alone.
    private let other: SessionHarness

    init() throws {
        node = try LoneNode(maximumValueByteCount: 1_024)
        (client, other) = (node.connectMemcachedThroughSidecar(), node.connect(dialect: .memcached))
    }

    // MARK: Order

    @Test(
        "A change waits for all commands of other keys, and a read for their changes",
        arguments: [
            ("set a 0 0 1|x|set b 0 0 1|y|", ["a"]), ("set a 0 0 1 noreply|x|delete b noreply|", ["a"]),
            ("ms a 1 q|x|ms b 1 q|y|mn|", ["a"]), ("set a 0 0 1|x|get b|", ["a"]),
            ("get a|set b 0 0 1|y|", ["a"]), ("get a b|delete a|", ["a", "b"]), ("delete a|get a b|", ["a"]),
            ("get a|gets b c|me d|", ["a", "b", "c", "d"]),
        ])
    func order(lines: String, keys: [String]) {
        client.holdsAnswers = true

        client.ask(lines)

        #expect(client.keysUnderWay == keys)
    }

    @Test("Stores, reads and deletes of one key form a chain, and each is answered in its own way")
    func chain() {
        client.takesChains = true

        client.ask("set a 5 0 1 noreply|x|get a|add a 0 0 1|y|delete a|set b 0 0 1|z|get b|")
        let counts = client.chains.map(\.count)
        let replies = client.answerChain(at: 0) + client.answerChain(at: 0)

        #expect(counts == [4])
        #expect(
            replies.replacing("\r\n", with: "|")
                == "VALUE a 5 1|x|END|NOT_STORED|DELETED|STORED|VALUE b 0 1|z|END|")
    }

    @Test("A command that replies without a request does so once, and in its place")
    func immediateReplies() {
        let replies = client.ask(
            "incr a 1|verbosity a|incr a x|incr a 1|stats a|version a|touch|gat 1|get a|")

        #expect(
            replies
                == other.ask("incr a 1|verbosity a|incr a x|incr a 1|stats a|version a|touch|gat 1|get a|"))
    }

    // MARK: Runs

    @Test(
        "Edits of one key share a read and a write",
        arguments: [
            "incr a 1|", "decr a 1 noreply|", "append a 0 0 1|1|", "prepend a 0 0 1|1|", "cas a 0 0 1 7|1|",
            "touch a 9|touch a 8|", "gat 9 a|", "mg a v|", "mg a v T9|", "mg a v N9|", "md a I|", "ma a v c|",
            "ms a 1 MA|1|", "incr a 1|get a|", "incr a 1|add a 0 0 1|0|touch a 9|",
            "incr a 1|delete a|set a 0 0 1|5|",
        ])
    func rounds(lines: String) {
        other.ask("set a 3 0 3|500|")
        client.interference = { [unowned client] _ in client.now = client.now + .milliseconds(2) }

        client.ask(times(80, lines))

        #expect(client.requests.count <= 2)
    }

    @Test("Binary increments share a read and a write, and each has a token of its own")
    func binary() throws {
        let header: [UInt8] = [0x80, 5, 0, 1, 20, 0, 0, 0, 0, 0, 0, 21] + Array(repeating: 0, count: 12)
        let body: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 1] + Array(repeating: 0, count: 12) + Array("a".utf8)

        let output = client.send(Array(repeatElement(header + body, count: 100).joined()))

        try #require(output.count == 100 * 32)
        let tokens = (0..<100).map { output.bigEndian(UInt64.self, at: 32 * $0 + 16) }
        #expect((0..<100).map { output.bigEndian(UInt64.self, at: 32 * $0 + 24) } == Array(0..<100))
        #expect(zip(tokens, tokens.dropFirst()).allSatisfy(<))
        #expect(other.ask("gets a|") == "VALUE a 0 2 \(tokens[99])|99|END|")
        #expect(client.requests.count == 2)
    }

    @Test(
        "The replies and the item are those of one command after the other",
        arguments: 1...40 as ClosedRange<UInt64>)
    func asAlone(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let forms = [
            "incr K 7|", "incr K 18446744073709551615|", "decr K 90 noreply|", "append K 0 0 1|1|", "get K|",
            "prepend K 0 0 1|2|", "set K 9 50 2|40|", "set K 0 0 2|-5|", "add K 0 70 1|3|",
            "replace K 1 0 1|4|",
            "cas K 0 0 1 7|5|", "touch K 60|", "touch K -1|", "gats 80 K|", "gets K|", "delete K|", "md K q|",
            "mg K v t f c|", "mg K c T30|", "ma K N20 J3 v t c|", "ma K MD T-1 v|", "ms K 1 MA N40 c|6|",
            "me K|",
            "incr K x|", "gat 9 K b K|", "append K 0 0 600|\(times(600, "0"))|", "ms K 1 C1 I T5|8|",
            "md K I T25|",
            "mg K v N30 t|", "mg K v R45 T90|", "get K b|", "incr b 1|", "add b 0 0 1|1|", "mn|",
        ]
        let lines = (0..<300).map { _ in
            forms[random.next(below: forms.count - (seed.isMultiple(of: 2) ? 8 : 0))].replacing(
                "K", with: "a")
        }
        let sequential = try LoneNode(maximumValueByteCount: 1_024).connectMemcachedThroughSidecar()
        let last = "mg a v t f c|"

        let replies = client.ask(lines.joined()) + client.ask(last)

        #expect(
            Self.numberingTokens(replies)
                == Self.numberingTokens((lines + [last]).map(sequential.ask).joined()))
    }

    /// The lines, with each token replaced by the order of its first appearance.
    private static func numberingTokens(_ replies: String) -> [String] {
        var tokens: [Substring] = []
        let numbered = replies.replacing(/1114112[0-9]{11}/) { match in
            if !tokens.contains(match.output) { tokens.append(match.output) }
            return "#\(tokens.firstIndex(of: match.output) ?? 0)"
        }
        return numbered.split(separator: "|").map(String.init)
    }

    @Test("A token from a run stores only while its write is the latest", arguments: ["", "touch a 9|"])
    func tokens(end: String) throws {
        let replies = client.ask("ma a N0 c|ma a c|" + end).split(separator: "|")
        let tokens = replies.prefix(2).map { $0.dropFirst(4) }

        #expect(other.ask(tokens.map { "cas a 0 0 1 \($0)|x|" }.joined()) == "EXISTS|STORED|")
    }

    @Test("Under constant conflicts a run still ends, and every increment counts once", arguments: [3, 40])
    func conflicts(count: Int) {
        other.ask("set a 0 0 1|0|")
        var remaining = count
        client.interference = { [other] request in
            guard case .update(let update, _) = request, case .store = update.value, remaining > 0 else {
                return
            }
            remaining -= 1
            other.ask("incr a 1000|")
        }

        let numbers = client.ask(times(200, "incr a 1|")).split(separator: "|").compactMap { Int($0) }

        #expect(numbers.map { $0 % 1_000 } == Array(1...200))
        #expect(other.ask("incr a 0|") == "\(count * 1_000 + 200)|")
        // A conflict wastes a look and a write, and every other one is followed by a lock and a commit.
        #expect(client.requests.count <= 3 * count + 12)
    }

    @Test(
        "An edit that loses every race takes a lock, succeeds, and releases it",
        arguments: [
            ("incr a 1|", "12|", "12"), ("decr a 1|", "10|", "10"), ("ma a v|", "VA 2|12|", "12"),
            ("append a 0 0 1|0|", "STORED|", "110"), ("prepend a 0 0 1|2|", "STORED|", "211"),
            ("touch a 100|", "TOUCHED|", "11"), ("gat 100 a|", "VALUE a 7 2|11|END|", "11"),
            ("md a I|", "HD|", "11"),
        ])
    func hotItem(command: String, reply: String, value: String) {
        let alone = node.connect(dialect: .memcached)
        other.ask("set a 7 0 2|10|")
        alone.interference = { [other] request in
            guard case .update(let update, _) = request, case .store = update.value else { return }
            other.ask("incr a 1|")
        }

        #expect(alone.ask(command) == reply)

        #expect(other.ask("get a|") == "VALUE a 7 \(value.count)|\(value)|END|")
        #expect(other.ask("set a 0 0 1|0|") == "STORED|")
    }

    @Test(
        "An edit that finds nothing to do under its lock releases it",
        arguments: [
            ("delete a|", "NOT_FOUND|"),
            ("set a 0 0 1|x|", "CLIENT_ERROR cannot increment or decrement non-numeric value|"),
        ])
    func releasedLock(rival: String, reply: String) {
        let alone = node.connect(dialect: .memcached)
        other.ask("set a 0 0 1|0|")
        alone.interference = { [other] request in
            if case .update = request { other.ask(rival) }
        }

        #expect(alone.ask("incr a 1|") == reply)

        #expect(other.ask("set a 0 0 1|0|") == "STORED|")
    }

    @Test("A write in doubt fails the commands that it covers, and is not repeated")
    func doubt() {
        other.ask("set a 0 0 1|0|")
        client.interference = { [unowned client] _ in
            let isWrite = client.requests.count == 2
            client.failures = isWrite ? [("a", .timedOut(answered: 0, required: 1, silent: []))] : []
        }

        let replies = client.ask("incr a 1|incr a 1 noreply|incr a x|incr a 1|get a|").split(separator: "|")

        #expect(replies.map { $0.prefix(6) } == ["SERVER", "CLIENT", "SERVER", "VALUE ", "0", "END"])
    }

    @Test(
        "After a read or a write that has failed without effect, the commands run alone", arguments: [1, 2])
    func refusal(number: Int) {
        other.ask("set a 0 0 1|0|")
        client.interference = { [unowned client] _ in
            client.failures = client.requests.count == number ? [("a", .notReady)] : []
        }

        #expect(client.ask(times(3, "incr a 1|")) == "1|2|3|")
    }

    @Test("A run leaves a collection alone")
    func collection() {
        let redis = node.connect()
        redis.command("SADD set x")
        let lines = "incr set 1|append set 0 0 1|x|ma set N0|touch set 9|mg set v|"

        #expect(client.ask(lines) == other.ask(lines))
        #expect(redis.command("SCARD set") == ":1\r\n")
    }

    @Test("Each command of a run is counted, with its error")
    func statistics() {
        let tally = CommandTally(for: .memcached)
        let client = node.connectMemcachedThroughSidecar(tally: tally)

        client.ask("ma a N0|incr a 1|append a 0 0 1|x|incr a 1|touch a 9|")

        let increments = tally.statistics.commands["incr"]
        #expect([increments?.callCount, increments?.failedCount] == [2, 1])
        #expect(client.session.commandCount == 5)
    }
}
