import GridRuntime
import Testing

@Suite("The ledger of client buffers")
struct BufferLedgerTests {
    private static let mebibyte = 1 << 20

    private struct Node {
        var ledger = BufferLedger<String>(
            BufferLimits(byteCount: 16 * mebibyte, requestsByteCount: 8 * mebibyte))

        /// All sizes are in MiB.
        mutating func record(
            _ client: String, input: Int = 0, missing: Int = 0, output: Int = 0, backlog: Int = 0,
            message: Int = 0,
            moved: Int = 0,
            isServed: Bool = false
        ) {
            var holding = BufferHolding(
                input: input * mebibyte, output: output * mebibyte, backlog: backlog * mebibyte,
                moved: moved * mebibyte, isServed: isServed)
            holding.missingByteCount = missing * mebibyte
            holding.messageByteCount = message * mebibyte
            ledger.record(holding, of: client)
        }

        mutating func admits(_ client: String) -> Bool { ledger.admitsInput(of: client) }

        /// Lets time pass, and returns the clients that are evicted.
        mutating func evictions(after milliseconds: Int = 0) -> [String] {
            for _ in 0..<milliseconds / 50 { ledger.review() }
            return (0..<10).compactMap { _ in ledger.evict() }
        }
    }

    @Test("The clients with the most backlog are evicted until the rest fits")
    func largestFirst() {
        var node = Node()
        for (client, backlog) in [("a", 2), ("b", 12), ("c", 9), ("d", 8)] {
            node.record(client, backlog: backlog)
        }

        #expect(node.evictions() == ["b", "c"])
        node.record("b", backlog: 13)
        #expect(node.ledger.backlogByteCount == 10 << 20)
    }

    @Test("Replies beyond the limit make reads wait, and only a client that stops reading is evicted")
    func replies() {
        var node = Node()
        node.record("reading", output: 30)
        node.record("stuck", output: 20)
        #expect(node.ledger.isShort)
        #expect(node.evictions(after: 950) == [])

        node.record("reading", output: 30, moved: 1)
        #expect(node.evictions(after: 50) == ["stuck"])
        node.ledger.remove("reading")
        #expect(!node.ledger.isShort)
    }

    @Test("Answers behind a read hold up new commands, but not that read")
    func answers() {
        var (node, holding) = (Node(), BufferHolding(isServed: true))
        holding.answerByteCount = 17 << 20
        node.ledger.record(holding, of: "reader")

        #expect(node.ledger.isShort)
        #expect(!node.ledger.isShortForBegunReads)
    }

    @Test("A client that waits for the node never counts as stalled")
    func served() {
        var node = Node()
        node.record("writer", input: 45, isServed: true)

        #expect(node.evictions(after: 10_000) == [])
    }

    @Test("Backlog close to the limit is tolerated for three seconds")
    func crowded() {
        var node = Node()
        node.record("writer", backlog: 15)

        #expect(node.ledger.isCrowded)
        #expect(node.evictions(after: 2_950) == [])
        #expect(node.evictions(after: 50) == ["writer"])
    }

    @Test("One message above the limit is tolerated, but not a second")
    func largeMessage() {
        var node = Node()
        node.record("subscriber", backlog: 20, message: 20)
        #expect(node.evictions() == [])

        node.record("subscriber", backlog: 40, message: 20)
        #expect(node.evictions() == ["subscriber"])
    }

    @Test("Requests that do not fit are received one at a time, in the order in which they began")
    func line() {
        var node = Node()
        for client in ["a", "b", "c"] { node.record(client, missing: 15) }
        #expect(["a", "b", "c"].map { node.admits($0) } == [true, false, false])

        node.record("a", input: 45, isServed: true)
        #expect([node.admits("b")] == [false])
        node.record("a")
        #expect(["c", "b"].map { node.admits($0) } == [false, true])
    }

    @Test("Requests that fit reserve their room, and pass a larger one")
    func fitting() {
        var node = Node()
        node.record("large", input: 10, missing: 5)
        for client in ["a", "b", "c"] { node.record(client, input: 1, missing: 2) }

        #expect(["large", "a", "b", "c"].map { node.admits($0) } == [true, true, true, false])
    }

    @Test("A client that stops sending soon loses its place in the line")
    func hesitant() {
        var node = Node()
        node.record("stopped", input: 1, missing: 14)
        node.record("next", input: 1, missing: 14, isServed: true)
        #expect(["stopped", "next"].map { node.admits($0) } == [true, false])

        #expect(node.evictions(after: 500) == [])
        #expect([node.admits("next")] == [false])
        #expect(node.evictions(after: 50) == [])
        #expect([node.admits("next")] == [true])
    }

    @Test("Commands whose values exceed the limit together finish one at a time")
    func unfinishedCommands() {
        var node = Node()
        func read(_ client: String, _ mebibytes: Int) {
            var holding = BufferHolding(isServed: true)
            holding.answerByteCount = mebibytes * Self.mebibyte
            node.ledger.record(holding, of: client)
        }
        func admitted() -> [String] { ["a", "b", "c"].filter { node.ledger.admitsReads(of: $0) } }

        for client in ["a", "b", "c"] { read(client, 5) }
        #expect(admitted() == ["a", "b", "c"])
        for client in ["a", "b", "c"] { read(client, 9) }
        #expect([node.ledger.admitsReads(of: "newcomer")] == [false])
        #expect(admitted() == ["a"])
        #expect(node.evictions(after: 5_000) == [])

        // The next command of the same client waits for its turn.
        read("a", 1)
        #expect([node.ledger.admitsReads(of: "b")] == [true])
        #expect(admitted() == ["b"])
        node.ledger.remove("b")
        #expect(admitted() == ["a", "b", "c"])
    }
}
