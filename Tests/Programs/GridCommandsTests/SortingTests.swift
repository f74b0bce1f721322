import Testing

@testable import GridCommands

private func array(_ words: String) -> String {
    let items = words.split(separator: " ").map { $0 == "_" ? "$-1\r\n" : "$\($0.count)\r\n\($0)\r\n" }
    return "*\(items.count)\r\n" + items.joined()
}

@Suite("SORT")
struct SortingTests {
    private let client: SessionHarness

    init() throws {
        client = try LoneNode().connect()
        // Names that patterns make belong to the selected database, too.
        for line in [
            "SELECT 1", "RPUSH l 3 10 2", "SADD s 1 x 2", "MSET w3 1 w10 2", "HSET h2 f two",
            "ZADD z 1 b 2 a",
        ] {
            client.command(line)
        }
    }

    @Test(
        "Elements are sorted by themselves or by other keys",
        arguments: [
            ("l", "2 3 10"), ("l ALPHA DESC", "3 2 10"), ("l LIMIT 1 1", "3"), ("l LIMIT -1 -1", "2 3 10"),
            ("l BY w* DESC", "10 3 2"), ("l BY nosort", "3 10 2"), ("z BY nosort DESC", "a b"), ("none", ""),
            ("s BY nosort DESC", "x 2 1"),
            ("l LIMIT 0 2 GET # GET h*->f GET w*", "2 two _ 3 _ 1"),
        ])
    func sorted(arguments: String, elements: String) {
        #expect(client.command("SORT \(arguments)") == array(elements))
    }

    @Test("The result replaces whatever the target holds")
    func stored() {
        #expect(client.command("SORT l DESC STORE w3") == ":3\r\n")
        #expect(client.command("LRANGE w3 0 -1") == array("10 3 2"))
        #expect(client.command("SORT none STORE w3") == ":0\r\n")
        #expect(client.command("EXISTS w3") == ":0\r\n")
    }

    @Test("What cannot be sorted is refused, and the target stays")
    func refused() {
        #expect(
            client.command("SORT z STORE l") == "-ERR One or more scores can't be converted into double\r\n")
        #expect(client.command("SORT h2 STORE l") == wrongType)
        #expect(client.command("SORT_RO z ALPHA STORE l") == "-ERR syntax error\r\n")
        #expect(client.command("LLEN l") == ":3\r\n")
    }
}
