import GridDeterminism
import GridIdentity
import GridReplication
import Testing

@testable import GridCommands

@Suite("Clients of memcached")
struct MemcachedTests {
    private let harness: SessionHarness

    init() { harness = SessionHarness(configuration: Self.configuration(maximumItemByteCount: 1_000)) }

    private static func configuration(maximumItemByteCount: Int) -> SessionConfiguration {
        var configuration = SessionConfiguration()
        configuration.dialect = .memcached
        configuration.limits.maximumKeptBulkByteCount = maximumItemByteCount
        return configuration
    }

    private func ask(_ lines: String...) -> String {
        harness.sendRaw(lines.map { $0 + "\r\n" }.joined())
    }

    @Test(
        "Deleting a missing item reaches the primary, which may have lent the key to a loader",
        arguments: ["delete", "md"])
    func deletingNothing(command: String) {
        _ = ask("\(command) a")

        var deletion = EntryUpdate(key: Array("a".utf8), condition: .ifPresent, value: .delete)
        if command == "md" { deletion.labelling = .leasing }
        #expect(harness.requests == [.update(deletion, concern: .one)])
    }

    @Test("A blank line is an unknown command, and a flush may be delayed by seconds or until a time")
    func blankLineAndDelayedFlush() {
        #expect(
            ask(" ", "flush_all 5", "flush_all 1700000009 noreply", "flush_all -1") == "ERROR\r\nOK\r\nOK\r\n"
        )
        #expect(
            harness.administrativeRequests == [5, 9, 0].map { .flushItems(in: .zero, after: .seconds($0)) })
    }

    @Test("The data of a cas without a token is read as a command, and an HTTP request ends the connection")
    func strayLines() {
        #expect(ask("cas a 0 0 1", "x", "get HTTP/1.1") == "ERROR\r\nERROR\r\nEND\r\n")
        #expect(ask("GET / HTTP/1.1").isEmpty && harness.isAborted)
    }

    @Test("An item counts as read and as last used at its write, and flags for proxies are ignored")
    func accessFlags() {
        _ = ask("set a 0 0 1", "x")

        #expect(ask("mg a h Pone Ltwo") == "HD h1\r\n")
        #expect(ask("mg a l").hasPrefix("HD l"))
    }

    @Test("Items are stored with their flags, under conditions, and read together")
    func storing() {
        #expect(ask("set a 5 0 3", "one") == "STORED\r\n")
        #expect(ask("add a 0 0 1", "x", "replace b 0 0 1", "x") == "NOT_STORED\r\nNOT_STORED\r\n")
        #expect(
            ask("add b 0 0 4 noreply", "\r\n\r\n", "append a 0 0 1", "!", "prepend a 0 0 1", "?")
                == "STORED\r\nSTORED\r\n")
        #expect(ask("get a missing b") == "VALUE a 5 5\r\n?one!\r\nVALUE b 0 4\r\n\r\n\r\n\r\nEND\r\n")
        #expect(ask("delete a", "delete a") == "DELETED\r\nNOT_FOUND\r\n")
    }

    @Test(
        "An item without flags is the value that Redis clients have, also when it looks like one with flags")
    func interchange() {
        #expect(MemcachedItem(flags: 0, data: [1, 2]).value == [1, 2])
        for item in [
            MemcachedItem(flags: 0, data: MemcachedItem(flags: 7, data: [1]).value),
            MemcachedItem(flags: .max, data: []),
        ] {
            #expect(MemcachedItem(item.value) == item)
        }
    }

    @Test("An item is compared and stored only if nobody has changed it since it was read")
    func comparing() throws {
        let line = { (answer: String) in String(answer.split(separator: "\r\n")[0].split(separator: " ")[4]) }
        _ = ask("set a 0 0 1", "x")
        let unique = line(ask("gets a"))

        #expect(ask("cas a 0 0 1 \(unique)", "y", "cas a 0 0 1 \(unique)", "z") == "STORED\r\nEXISTS\r\n")
        #expect(ask("cas b 0 0 1 1", "z", "get a") == "NOT_FOUND\r\nVALUE a 0 1\r\ny\r\nEND\r\n")
    }

    @Test("Numbers wrap around at the top and stop at 0, and edits are made again when others are faster")
    func numbers() {
        _ = ask("set n 0 0 2", "10")
        #expect(ask("incr n 5", "decr n 100", "decr missing 1") == "15\r\n0\r\nNOT_FOUND\r\n")
        #expect(ask("incr n 18446744073709551615", "incr n 2") == "18446744073709551615\r\n1\r\n")
        _ = ask("set t 0 0 1", "x")
        #expect(ask("incr t 1") == "CLIENT_ERROR cannot increment or decrement non-numeric value\r\n")

        var remainingCount = 3
        harness.interference = { [harness] request in
            guard request.isUpdate, remainingCount > 0 else { return }
            remainingCount -= 1
            _ = harness.keyspace.answer(
                .update(
                    .init(key: request.key, value: .store(Array("\(remainingCount)0".utf8))), concern: .one),
                at: harness.now)
        }
        #expect(ask("incr n 1") == "1\r\n")
    }

    @Test(
        "Times up to 30 days count from now, later ones from 1970, negative ones have passed",
        arguments: [(100, 100), (2_592_000, 2_592_000), (1_700_000_050, 50), (0, -1)])
    func times(time: Int, remaining: Int) {
        #expect(ask("set a 0 \(time) 1", "x", "mg a t") == "STORED\r\nHD t\(remaining)\r\n")
        #expect(ask("touch a -1", "get a") == "TOUCHED\r\nEND\r\n")
    }

    @Test("Meta commands tell what they are asked for, and in quiet mode only what is unusual")
    func metaCommands() {
        #expect(ask("ms a 2 F3 T60 O1 k", "hi", "ms a 2 q", "ho") == "HD O1 ka\r\n")
        #expect(ask("mg a v f s O2", "mg b q", "mg b k", "mn") == "VA 2 f0 s2 O2\r\nho\r\nEN kb\r\nMN\r\n")
        #expect(ask("ms a 1 ME", "x", "ms b 1 MR", "x", "ms a 1 C1", "x") == "NS\r\nNS\r\nEX\r\n")
        #expect(ask("ma n", "ma n N0 J7 v", "ma n D5 MD v") == "NF\r\nVA 1\r\n7\r\nVA 1\r\n2\r\n")
        #expect(ask("ms YWJj 1 b", "x", "get abc") == "HD\r\nVALUE abc 0 1\r\nx\r\nEND\r\n")
        #expect(ask("md a q", "md a", "mg a z") == "NF\r\nCLIENT_ERROR invalid flag\r\n")
        #expect(
            ask("ms c 2 MA N30 s", "hi", "ms c 1 MP N9", "!", "mg c t u v")
                == "HD s2\r\nHD\r\nVA 3 t30\r\n!hi\r\n")
    }

    @Test("An item that is too long is refused, and what it was to replace is deleted")
    func longItems() {
        let long = String(repeating: "x", count: 1_001)
        let error = "SERVER_ERROR object too large for cache\r\n"
        for line in ["set a 0 0 1001", "ms a 1001 q", "ms YQ== 1001 b"] {
            #expect(ask("set a 0 0 1", "1", line, long, "get a") == "STORED\r\n\(error)END\r\n")
        }
        #expect(ask("set a 0 0 1", "1", "set a 0 0 1001 noreply", long, "get a") == "STORED\r\nEND\r\n")
        #expect(
            ask("set a 0 0 1", "1", "add a 0 0 1001", long, "append a 0 0 1001 noreply", long, "get a")
                == "STORED\r\n\(error)VALUE a 0 1\r\n1\r\nEND\r\n")
    }

    @Test("A line that asks for many items may be long, another one may not")
    func longLines() {
        let harness = SessionHarness(configuration: Self.configuration(maximumItemByteCount: 1 << 20))
        let keys = (0..<20_000).map { "key\($0)" }.joined(separator: " ")

        #expect(harness.sendRaw("get \(keys)\r\ngets \(keys)\r\n") == "END\r\nEND\r\n")
        #expect(harness.requests.count == 40_000)
        #expect(harness.sendRaw("delete \(keys)\r\n").hasPrefix("CLIENT_ERROR"))
        #expect(harness.isClosed)
    }

    @Test("Statistics have a line for each figure")
    func statistics() {
        #expect(ask("stats", "stats items") == "STAT curr_items 3\r\nEND\r\nEND\r\n")
        #expect(harness.administrativeRequests == [.listStatistics])
    }

    @Test("What is wrong is told, and the connection goes on")
    func mistakes() {
        #expect(ask("nonsense", "set a", "get") == "ERROR\r\nERROR\r\nERROR\r\n")
        harness.failures = [("a", .notReady)]
        #expect(ask("get a").hasPrefix("SERVER_ERROR LOADING"))
        #expect(ask("set a 0 0 1 noreply", "x", "mn") == "MN\r\n")
        #expect(ask("flush_all", "quit") == "OK\r\n")
        #expect(harness.isClosed)
    }

    @Test("Known commands with random arguments never trap", arguments: 0..<20 as Range<UInt64>)
    func randomCommands(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let names = CommandTable.memcached.commands.map(\.name).filter { $0 != "quit" }
        let words = [
            "a", "b", "0", "1", "-1", "4", "18446744073709551615", "9223372036854775807",
            "noreply", "b",
            "c", "f", "k", "O1", "q", "s", "t", "v", "T", "T0", "T-1", "T9", "C1", "F7", "ME", "MA", "MD",
            "N0", "J5",
            "D3", "YWI=", "=",
        ]
        for _ in 0..<500 {
            var line = names[random.next(below: names.count)]
            for _ in 0..<random.next(below: 8) { line += " " + words[random.next(below: words.count)] }
            _ = ask(line, words[random.next(below: words.count)])
            // Whatever was taken for data, the next line is a command of its own, unless the connection has ended.
            if harness.isClosed { return }
        }
        #expect(harness.sendRaw("mn\r\nmn\r\n").contains("MN\r\n"))
    }

    @Test("Data that does not end where it should ends the connection")
    func badData() {
        #expect(ask("set a 0 0 1", "xyz") == "CLIENT_ERROR bad data chunk\r\n")
        #expect(harness.isClosed)
    }
}
