import GridCommands
import GridDeterminism

/// The bytes of requests in one protocol, and of the replies that they must get.
///
/// Each operation has replies of one length, so a client compares bytes and parses nothing.
struct RequestForm {
    /// Stands for any decimal digit in an expected reply.
    static let anyDigit = UInt8(ascii: "#")
    /// Where counters start, so that they keep their number of digits.
    private static let firstCount = "1000000000000"
    /// Longer than any run, so that no key expires.
    private static let lifetimeInSeconds = "86400"
    private static let script = "return redis.call('incr',KEYS[1])"

    private let dialect: ClientDialect
    /// Letters by chance, which nobody can compress.
    private let value: String

    init(_ dialect: ClientDialect, valueByteCount: Int = 100) {
        var random = SeededRandom(seed: 1)
        self.dialect = dialect
        value = String(
            decoding: (0..<valueByteCount).map { _ in UInt8(65 + random.next(below: 26)) }, as: UTF8.self)
    }

    /// A key of 16 bytes; counters have their own.
    static func key(_ number: Int, for operation: ClientOperation) -> String {
        let digits = "\(number)"
        return (operation.usesCounters ? "num:" : "key:") + String(repeating: "0", count: 12 - digits.count)
            + digits
    }

    /// A command in RESP.
    static func command(_ words: [String]) -> [UInt8] {
        Array(words.reduce(into: "*\(words.count)\r\n") { $0 += bulkString($1) }.utf8)
    }

    func read(_ number: Int) -> [UInt8] { request(.get, keys: [Self.key(number, for: .get)]) }

    func write(_ number: Int) -> [UInt8] { request(.set, keys: [Self.key(number, for: .set)]) }

    /// The request for `operation.keyCount` keys.
    ///
    /// - Precondition: memcached is only asked to get and set.
    func request(_ operation: ClientOperation, keys: [String]) -> [UInt8] {
        let key = keys[0]
        if dialect == .memcached {
            precondition(operation == .get || operation == .set, "memcached has no form for \(operation)")
            let text = operation == .get ? "get \(key)" : "set \(key) 0 0 \(value.utf8.count)\r\n\(value)"
            return Array("\(text)\r\n".utf8)
        }
        return switch operation {
        case .get: Self.command(["GET", key])
        case .set: Self.command(["SET", key, value])
        case .setExpiring: Self.command(["SET", key, value, "EX", Self.lifetimeInSeconds])
        case .getMany: Self.command(["MGET"] + keys)
        case .expire: Self.command(["EXPIRE", key, Self.lifetimeInSeconds])
        case .setCounter: Self.command(["SET", key, Self.firstCount])
        case .increment: Self.command(["INCR", key])
        case .incrementByScript: Self.command(["EVAL", Self.script, "1", key])
        }
    }

    /// The reply to that request when its keys exist.
    func reply(to operation: ClientOperation, keys: [String]) -> [UInt8] {
        if dialect == .memcached {
            let text =
                operation == .get ? "VALUE \(keys[0]) 0 \(value.utf8.count)\r\n\(value)\r\nEND" : "STORED"
            return Array("\(text)\r\n".utf8)
        }
        let text =
            switch operation {
            case .get: Self.bulkString(value)
            case .set, .setExpiring, .setCounter: "+OK\r\n"
            case .getMany: "*\(keys.count)\r\n" + String(repeating: Self.bulkString(value), count: keys.count)
            case .expire: ":1\r\n"
            case .increment, .incrementByScript:
                ":"
                    + String(
                        repeating: Character(Unicode.Scalar(Self.anyDigit)), count: Self.firstCount.count)
                    + "\r\n"
            }
        return Array(text.utf8)
    }

    private static func bulkString(_ text: String) -> String { "$\(text.utf8.count)\r\n\(text)\r\n" }
}
