import GridCommandLine
import GridRDB
import Testing

@testable import gridctl

private func bytes(_ text: some StringProtocol) -> [UInt8] { Array(text.utf8) }

private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

/// The keys after commands that are separated by commas, as `database/key=value@expiry`.
private func replay(_ lines: String) throws -> [String] {
    let keys = try ReplayedKeys(within: RDBLimits(maximumByteCount: 100, maximumElementCount: 5))
    for line in lines.split(separator: ",") {
        let words = line.split(separator: " ")
        var chunk: [UInt8]? = bytes(
            "*\(words.count)\r\n" + words.map { "$\($0.count)\r\n\($0)\r\n" }.joined())
        var reader = LoggedCommandReader(byteCount: nil) { chunk.take() ?? [] }
        let command = try #require(try reader.next(maximumArgumentByteCount: 100))
        try LoggedCall(command, on: keys, in: 0, at: 1_000).apply()
    }
    var found: [String] = []
    try keys.forEach { key, database, record in
        found.append(
            "\(database)/\(text(key))=\(describe(record.outcome))" + (record.expiry.map { "@\($0)" } ?? ""))
    }
    return found.sorted()
}

private func describe(_ outcome: ReplayedRecord.Outcome) -> String {
    switch outcome {
    case .known(.value(.string(let bytes))): text(bytes)
    case .known(.value(.list(let items))): items.map(text).joined()
    case .known(.value(.set(let items))): items.map(text).sorted().joined()
    case .known(.value(.sortedSet(let members))): members.map { "\(text($0.member))\($0.score)" }.joined()
    case .known(.value(.hash(let fields))):
        fields.map { "\(text($0.name))\(text($0.value)):\($0.expiry ?? 0)" }.joined()
    case .known(.oversized): "oversized"
    case .known(.unsupported(let type)): type
    case .unknown(let cause): cause
    }
}

@Suite("The replay of append-only files")
struct ReplayTests {
    @Test(
        "Commands leave the keys that a loading server has",
        arguments: [
            ("SET a 1 PXAT 5, INCR a, SET b x EX 2, RENAME b c", ["0/a=2@5", "0/c=x@3000"]),
            ("SET a 1, FLUSHALL, SET b 2, SWAPDB 0 3, SET c 3, MOVE c 4", ["3/b=2", "4/c=3"]),
            ("RPUSH a x, PEXPIREAT a 9, LPOP a, LPUSH a y z, LMOVE a a LEFT RIGHT", ["0/a=yz"]),
            ("SADD a x y, COPY a b, SREM a x, SDIFFSTORE c b a", ["0/a=y", "0/b=xy", "0/c=x"]),
            ("ZADD a 1 x 2 y 3 z, ZREMRANGEBYSCORE a (1 2, ZINCRBY a 5 x", ["0/a=z3.0x6.0"]),
            ("HSET a f 1 g 2, HPEXPIREAT a 7 FIELDS 2 f g, HINCRBY a f 1, HSET a g 3", ["0/a=f2:7g3:0"]),
            ("SETBIT a 1 1, BITFIELD a OVERFLOW SAT INCRBY u2 6 9", ["0/a=C"]),
            ("BITFIELD a SET u8 0 64 OVERFLOW SAT SET i4 4 -9223372036854775808", ["0/a=G"]),
        ])
    func results(commands: String, keys: [String]) throws {
        #expect(try replay(commands) == keys)
    }

    @Test(
        "A value that cannot be computed is known as such until it is replaced",
        arguments: [
            ("PFADD a x, RENAME a b, BITOP NOT c b", ["0/b=after PFADD", "0/c=after BITOP"]),
            ("PFADD a x, DEL a, XADD b 1 f v, PFADD c x, SET c 1", ["0/b=stream", "0/c=1"]),
            ("RPUSH a 1 2 3 4 5 6, RPUSH a 7, SETBIT b 9999 1", ["0/a=oversized", "0/b=oversized"]),
            ("RPUSH a 1 2 3 4 5 6, LTRIM a 0 0", ["0/a=after LTRIM"]),
        ])
    func unknownValues(commands: String, keys: [String]) throws {
        #expect(try replay(commands) == keys)
    }

    @Test(
        "A command that is unknown or does not fit ends the replay",
        arguments: [
            "JSON.SET a $ 1", "SET a", "SET a x, INCR a", "SET a x, LPUSH a y", "ZUNIONSTORE a 9 b",
            "SETBIT a -1 1",
        ])
    func refusals(commands: String) {
        #expect(throws: CommandProblem.self) { try replay(commands) }
    }

    @Test("The table on disk keeps the last value of a key that grows, shrinks and goes")
    func table() throws {
        let (table, name) = (try ScratchTable(), ScratchTable.Name(space: 1, key: [1]))
        try table.put([9], under: .init(space: 2, key: [1]))
        for count in [3, 5, 2, 0, 40, 0, 4] {
            let value = [UInt8](repeating: UInt8(count), count: count)
            try table.put(value, under: name)

            var visited: [[UInt8]] = []
            try table.forEach(in: 1) { _, value in visited.append(value) }
            #expect(visited == (count == 0 ? [] : [value]))
            #expect(try table.value(under: name) == visited.first)
            #expect(table.count == visited.count + 1)
        }
    }

    @Test("A manifest gives the base, then the incremental files, and no superseded one")
    func manifest() throws {
        let lines = #"""
            # A comment
            file old seq 1 type h
            file "caf\xc3\xa9 \"1\"" seq 2 type i startoffset 7
            type b seq 2 file base
            """#

        #expect(try AppendOnlyManifest(bytes(lines), at: "m").names == ["base", "café \"1\""])
    }

    @Test(
        "A damaged manifest is refused",
        arguments: [
            "", "file a seq 1", "file ../a seq 1 type b", "file \"a seq 1 type b",
            "file a seq 1 type b\nfile b seq 2 type b", "file a seq 2 type i\nfile b seq 1 type i",
        ])
    func damagedManifest(lines: String) {
        #expect(throws: CommandProblem.self) { try AppendOnlyManifest(bytes(lines), at: "m") }
    }
}
