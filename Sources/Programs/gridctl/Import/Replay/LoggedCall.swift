import GridCommandLine
import GridRDB

/// One command of an append-only file, with the keys that it applies to.
///
/// A server logs only commands that changed something, and logs those that depend on chance, time or blocking in a deterministic form:
/// `SPOP` as `SREM`, `INCRBYFLOAT` as `SET`, `BLPOP` as `LPOP`, a script as its effects. So only a limited set of commands occurs.
struct LoggedCall {
    static let remedy = "load the files in Redis or Valkey, and import from that server"

    /// Commands that are logged and change no key.
    private static let harmless: Set = [
        "multi", "exec", "ping", "publish", "spublish", "script", "replconf", "pfcount",
    ]
    /// Commands that put their arguments into their first key and make it no smaller.
    private static let adding: Set = [
        "set", "setnx", "setex", "psetex", "getset", "append", "setrange", "setbit", "lpush", "rpush", "sadd",
        "zadd",
        "hset", "hmset", "hsetnx", "hincrby", "zincrby",
    ]
    private static let maximumDatabaseCount = 1 << 20

    /// The command's name, in lower case.
    let name: String
    let keys: ReplayedKeys
    let database: UInt64
    private let arguments: [[UInt8]]
    private let isOversized: Bool
    private let now: UInt64

    init(_ command: LoggedCommandReader.Command, on keys: ReplayedKeys, in database: UInt64, at now: UInt64) {
        (name, arguments, isOversized) = (
            Self.word(command.arguments[0]), command.arguments, command.isOversized
        )
        (self.keys, self.database, self.now) = (keys, database, now)
    }

    func apply() throws(CommandProblem) {
        guard !isOversized || Self.adding.contains(name) else {
            throw CommandProblem(message: "an argument is too long; raise --max-value-size")
        }
        guard try dispatch() else {
            throw CommandProblem(message: "its effect is not known; \(Self.remedy)")
        }
        if isOversized, case let entry = try entry(1), case .value = entry.state {
            entry.state = .omitted(.oversized)
        }
        try keys.settle()
    }

    /// Returns `false` for an unknown command.
    private func dispatch() throws(CommandProblem) -> Bool {
        if try StringReplay.apply(self) { return true }
        if try KeyReplay.apply(self) { return true }
        if try HashReplay.apply(self) { return true }
        if try ListReplay.apply(self) { return true }
        if try SetReplay.apply(self) { return true }
        if try SortedSetReplay.apply(self) { return true }
        if try BitReplay.apply(self) { return true }
        return Self.harmless.contains(name)
    }

    // MARK: Arguments

    static func word(_ bytes: [UInt8]) -> String {
        String(decoding: bytes.prefix(32), as: UTF8.self).lowercased()
    }

    var count: Int { arguments.count }

    var invalid: CommandProblem {
        CommandProblem(message: "its arguments do not fit the command or the key; \(Self.remedy)")
    }

    subscript(index: Int) -> [UInt8] {
        get throws(CommandProblem) {
            guard index < count else { throw invalid }
            return arguments[index]
        }
    }

    func rest(from index: Int) -> ArraySlice<[UInt8]> { arguments.dropFirst(index) }

    /// The indices at which the pairs of arguments from `index` on begin.
    func pairs(from index: Int) throws(CommandProblem) -> StrideTo<Int> {
        guard index < count, (count - index).isMultiple(of: 2) else { throw invalid }
        return stride(from: index, to: count, by: 2)
    }

    /// The indices of the groups of `width` arguments whose number is at `index`.
    func counted(at index: Int, width: Int = 1) throws(CommandProblem) -> Range<Int> {
        let number = try integer(index)
        guard number > 0, number <= (count - index - 1) / width else { throw invalid }
        return index + 1..<index + 1 + number * width
    }

    func word(_ index: Int) throws(CommandProblem) -> String { Self.word(try self[index]) }

    func integer(_ index: Int) throws(CommandProblem) -> Int { try integer(in: try self[index]) }

    func integer(in bytes: [UInt8]) throws(CommandProblem) -> Int {
        guard let number = Int(String(decoding: bytes, as: UTF8.self)) else { throw invalid }
        return number
    }

    func score(_ index: Int) throws(CommandProblem) -> Double { try score(in: try self[index]) }

    func score(in bytes: [UInt8]) throws(CommandProblem) -> Double {
        guard let number = Double(String(decoding: bytes, as: UTF8.self)), !number.isNaN else {
            throw invalid
        }
        return number
    }

    func databaseNumber(_ index: Int) throws(CommandProblem) -> UInt64 {
        guard case let number = try integer(index), (0..<Self.maximumDatabaseCount).contains(number) else {
            throw invalid
        }
        return UInt64(number)
    }

    /// Adds `amount` to the decimal number in `digits`, or to 0 if that is `nil`, and returns the sum's digits.
    func sum(_ digits: [UInt8]?, _ amount: Int) throws(CommandProblem) -> [UInt8] {
        let (sum, overflows) = try integer(in: digits ?? [UInt8(ascii: "0")]).addingReportingOverflow(amount)
        guard !overflows else { throw invalid }
        return Array(String(sum).utf8)
    }

    /// In milliseconds since 1970; `unit` is one of the options `ex`, `px`, `exat` and `pxat`.
    func expiry(_ index: Int, in unit: String) throws(CommandProblem) -> UInt64 {
        let milliseconds = Int128(try integer(index)) * (unit.hasPrefix("p") ? 1 : 1_000)
        return UInt64(clamping: max(1, milliseconds + Int128(unit.hasSuffix("at") ? 0 : now)))
    }

    /// The positions from a start to an inclusive stop, each of which counts from the end if it is negative.
    func positions(at index: Int, of count: Int) throws(CommandProblem) -> Range<Int> {
        let (start, stop) = (try integer(index), try integer(index + 1))
        let (first, last) = (
            start < 0 ? max(0, start + count) : start, stop < 0 ? stop + count : min(stop, count - 1)
        )
        return first <= last ? first..<last + 1 : 0..<0
    }

    // MARK: Keys

    func entry(_ index: Int) throws(CommandProblem) -> ReplayedEntry {
        try keys.entry(try self[index], in: database)
    }

    /// The value of a key, or an unstored empty value if the key is absent; `nil` if the value is omitted or unknown.
    func read<Value: ReplayedValue>(_ type: Value.Type, at index: Int) throws(CommandProblem) -> Value? {
        switch try entry(index).state {
        case .absent: return Value()
        case .value(let value):
            guard let value = value as? Value else { throw invalid }
            return value
        case .omitted, .unknown: return nil
        }
    }

    /// The value of a key for editing, created if absent; `nil` if it is omitted or unknown, in which case so is the result.
    func edit<Value: ReplayedValue>(_ type: Value.Type, at index: Int = 1) throws(CommandProblem) -> Value? {
        let entry = try entry(index)
        if let value = try read(type, at: index) {
            entry.state = .value(value)
            return value
        }
        switch entry.state {
        case .omitted(.oversized) where Self.adding.contains(name): break
        // The key may have lost its last element, and its TTL with that.
        case .unknown: entry.expiry = nil
        case .absent, .value, .omitted: entry.replace(with: nil, by: name)
        }
        return nil
    }

    /// The string at the first key with at least so many bytes, as ``edit(_:at:)`` returns it.
    func editString(growingTo byteCount: Int) throws(CommandProblem) -> ReplayedString? {
        guard let string = try edit(ReplayedString.self) else { return nil }
        guard byteCount <= keys.limits.maximumByteCount else {
            try entry(1).state = .omitted(.oversized)
            return nil
        }
        string.bytes += repeatElement(0, count: max(0, byteCount - string.bytes.count))
        return string
    }

    /// Replaces a key, which loses its TTL; `nil` stands for a value that cannot be computed.
    func store(_ value: (any ReplayedValue)?, at index: Int = 1) throws(CommandProblem) {
        try entry(index).replace(with: value, by: name)
    }
}
