import GridCommands
import GridDeterminism

/// The bytes of reads and writes in one protocol, all of one length, and how long the answers are.
///
/// So a client need not read what it is answered, and costs the same whatever it asks.
struct RequestForm {
    private let dialect: ClientDialect
    /// Letters by chance, which nobody can compress.
    private let value: String

    init(_ dialect: ClientDialect, valueByteCount: Int = 100) {
        var random = SeededRandom(seed: 1)
        self.dialect = dialect
        value = String(
            decoding: (0..<valueByteCount).map { _ in UInt8(65 + random.next(below: 26)) }, as: UTF8.self)
    }

    /// A key of 16 bytes.
    private static func key(_ number: Int) -> String {
        let digits = "\(number)"
        return "key:" + String(repeating: "0", count: 12 - digits.count) + digits
    }

    func read(_ number: Int) -> [UInt8] {
        let key = Self.key(number)
        return switch dialect {
        case .redis: Array("*2\r\n$3\r\nGET\r\n$16\r\n\(key)\r\n".utf8)
        case .memcached: Array("get \(key)\r\n".utf8)
        }
    }

    func write(_ number: Int) -> [UInt8] {
        let key = Self.key(number)
        return switch dialect {
        case .redis: Array("*3\r\n$3\r\nSET\r\n$16\r\n\(key)\r\n$\(value.utf8.count)\r\n\(value)\r\n".utf8)
        case .memcached: Array("set \(key) 0 0 \(value.utf8.count)\r\n\(value)\r\n".utf8)
        }
    }

    /// The answer to a read of a key that is there.
    var byteCountOfHit: Int {
        switch dialect {
        case .redis: "$\(value.utf8.count)\r\n".utf8.count + value.utf8.count + 2
        case .memcached:
            "VALUE  0 \(value.utf8.count)\r\n".utf8.count + 16 + value.utf8.count + "\r\nEND\r\n".utf8.count
        }
    }

    /// The answer to a write.
    var byteCountOfReceipt: Int {
        switch dialect {
        case .redis: "+OK\r\n".utf8.count
        case .memcached: "STORED\r\n".utf8.count
        }
    }
}
