import GridDeterminism
import Testing

@testable import GridCommands

@Suite("Commands on keys that are answered where they arrive")
struct KeyedRunTests {
    private static let forms = [
        "HSET h # #", "hset h # # # # # # # # # #", "HSET h #", "HSET h # # #", "HGET h #", "HDEL h # #",
        "HLEN h",
        "HLEN h #", "SADD s # #", "SREM s #", "SCARD s", "SADD h #", "ZADD z # #", "ZADD z NX # #",
        "ZADD z CH #",
        "ZSCORE z #", "ZRANGE z 0 -1", "LPUSH l #", "RPOP l", "LPOP l", "LPOP l 2", "GET h", "SET k #",
        "PING",
    ]
    private static let words = [
        "1", "2", "007", "1.5", "-3", "1e2", "a", "", String(repeating: "w", count: 400),
    ]

    @Test("They get the replies of the usual way, wherever the bytes are cut", arguments: 1...4)
    func alike(seed: UInt64) throws {
        var random = SeededRandom(seed: seed)
        let (direct, usual) = (try LoneNode().connect(isDirect: true), try LoneNode().connect())
        let bytes = (0..<120).flatMap { _ in
            let words = Self.forms[random.next(below: Self.forms.count)].split(separator: " ").map {
                $0 == "#" ? Self.words[random.next(below: Self.words.count)] : String($0)
            }
            return SessionHarness.request(words.joined(separator: " "))
        }
        var (replies, start) = ([UInt8](), 0)
        while start < bytes.count {
            let end = min(bytes.count, start + 1 + random.next(below: 2_000))
            replies += direct.send(Array(bytes[start..<end]))
            start = end
        }

        #expect(
            String(decoding: replies, as: UTF8.self) == String(decoding: usual.send(bytes), as: UTF8.self))
        #expect(direct.session.commandCount == 120)
    }

    @Test("A short score is the number that the standard library reads")
    func scores() throws {
        var random = SeededRandom(seed: 1)
        for _ in 0..<500 {
            let text = "\(random.next(below: 2_000_000_000)).\(random.next(below: 10_000))"
            let bytes = Array(text.utf8)

            #expect(RESPRequest(arguments: [bytes]).decimal(at: 0) == Double(text), "\(text)")
        }
    }
}
