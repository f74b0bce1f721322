import Testing

@testable import GridRDB

private func records(
    of file: [UInt8], chunkByteCount: Int = 4_096, isSized: Bool = true, limits: RDBLimits = roomy
)
    throws(RDBProblem) -> [RDBFileReader.Record]
{
    var (rest, records) = (file[...], [RDBFileReader.Record]())
    var reader = try RDBFileReader(byteCount: isSized ? file.count : nil, within: limits) {
        defer { rest = rest.dropFirst(chunkByteCount) }
        return Array(rest.prefix(chunkByteCount))
    }
    while let record = try reader.next() { records.append(record) }
    return records
}

private func entry(_ key: String, _ content: RDBContent, in database: UInt64 = 0, expiry: UInt64? = nil)
    -> RDBFileReader.Record
{
    .entry(.init(database: database, key: bytes(key), expiry: expiry, content: content))
}

/// A file whose server computes no checksum.
private func file(_ header: String, _ body: String) -> [UInt8] {
    bytes(header) + hex(body + "ff 0000000000000000")
}

@Suite("RDB files")
struct RDBFileReaderTests {
    @Test("A file of Valkey is read, however it is cut", arguments: [1, 7, 4_096])
    func valkey(chunkByteCount: Int) throws {
        #expect(
            try records(of: fileOfValkey, chunkByteCount: chunkByteCount, isSized: chunkByteCount > 1) == [
                .functions(bytes("mine")), entry("events", .unsupported("stream")),
                entry("ints", .value(.set(items("-70000 1")))), entry("zset", .value(scoredSample)),
                entry("lzf", .value(.string(bytes(String(repeating: "ab", count: 30)))), expiry: farFuture),
                entry("list", .value(.list(items("a -5000 7")))),
                entry("hash", .value(.hash([field("f", "v"), field("g", "2", farFuture)]))),
                entry("int", .value(.string(bytes("-300"))), in: 3),
            ])
    }

    @Test("Modules are named, and what describes slots and keys is passed over")
    func opcodes() throws {
        let module = "81 45e25238df912c03 0205 050161 030000803f 04000000000000f03f 00"
        let redis = file(
            "REDIS0013", "f7\(module) f4010203 fd01000000 f80a f905 07 016d \(module) 00 0161 0162")
        let valkey = file("VALKEY080", "f3 016a 01 0005 00 0161 0162")

        #expect(
            try records(of: redis) == [
                .moduleState("ReJSON-RL"), entry("m", .unsupported("module ReJSON-RL"), expiry: 1_000),
                entry("a", .value(.string(bytes("b")))),
            ])
        #expect(try records(of: valkey) == [entry("a", .value(.string(bytes("b"))))])
    }

    @Test("A check that keeps no value finds every truncation and every flipped bit")
    func damage() throws {
        #expect(try records(of: fileOfValkey, limits: .nothing).count == 8)
        for count in 0..<fileOfValkey.count {
            let cut = Array(fileOfValkey[..<count])
            #expect(
                (try? records(of: cut, isSized: count.isMultiple(of: 2), limits: .nothing)) == nil, "\(count)"
            )
        }
        for bit in 0..<8 * fileOfValkey.count {
            var flipped = fileOfValkey
            flipped[bit / 8] ^= 1 << (bit % 8)
            #expect((try? records(of: flipped, limits: .nothing)) == nil, "bit \(bit)")
        }
    }

    @Test("A length beyond the end is refused without reading on, and names its key")
    func lyingLength() throws {
        var chunks = [bytes("REDIS0011") + hex("00 016b 8100000100 00000000"), [0], [0]]
        var reader = try RDBFileReader(byteCount: 1 << 30, within: roomy) { chunks.removeFirst() }

        let problem = #expect(throws: RDBProblem.self) { try reader.next() }

        #expect(problem?.description == "the data at byte 12 reaches beyond the end")
        #expect(problem?.key == bytes("k"))
        #expect(chunks.count == 2)
    }

    @Test(
        "What is no dump of a known version is told from damage",
        arguments: [
            (bytes("REDIS0016"), RDBProblem.Cause.unknownVersion(16)),
            (bytes("VALKEY081"), .unknownVersion(81)),
            (bytes("REDIS0080"), .damaged("header")), (bytes("*2\r\n$6\r\nSELECT"), .notRDB), ([], .notRDB),
            (hex("28b52ffd0000000000"), .compressed("zstd")),
            (file("VALKEY080", "17 0161"), .unknownType(23)),
        ])
    func headers(file: [UInt8], cause: RDBProblem.Cause) {
        let problem = #expect(throws: RDBProblem.self) { try records(of: file) }

        #expect(problem?.cause == cause)
    }

    @Test("Bytes behind the checksum are reported", arguments: [false, true])
    func trailingBytes(isFollowed: Bool) throws {
        var chunks = [file("REDIS0011", ""), isFollowed ? bytes("*2") : []]
        var reader = try RDBFileReader(byteCount: nil, within: roomy) { chunks.removeFirst() }

        #expect(try reader.next() == nil)
        #expect(reader.trailingByte == (isFollowed ? UInt8(ascii: "*") : nil))
    }

    @Test("Hashes take their field names from the templates of the file")
    func templates() throws {
        let template = "f2 07 02 0166 0167"
        let sound = file(
            "REDIS0015", "\(template) 1e 0161 0e 0e000000 0300 0701 817602 0201 ff 20 0162 07 0176 c002")
        let hash = RDBContent.value(.hash([field("f", "v"), field("g", "2")]))

        #expect(try records(of: sound) == [entry("a", hash), entry("b", hash)])
        #expect(try records(of: sound, limits: .nothing) == [entry("a", .oversized), entry("b", .oversized)])
        for body in ["20 0162 08 0176 0176", "1e 0161 0c 0c000000 0200 0701 817602 ff", template] {
            let problem = #expect(throws: RDBProblem.self) {
                try records(of: file("REDIS0015", template + body))
            }
            #expect(problem?.cause == .damaged("hash template"))
        }
    }

    @Test(
        "A dump tells whether it is a part of an append-only file",
        arguments: [
            ("08 616f662d62617365 c000", RDBFileReader.Purpose.snapshot), ("08 616f662d62617365 c001", .base),
            ("0c 616f662d707265616d626c65 c001", .preamble),
        ])
    func purpose(field: String, purpose: RDBFileReader.Purpose) throws {
        var chunks = [file("REDIS0009", "fa" + field), []]
        var reader = try RDBFileReader(byteCount: nil, within: roomy) { chunks.removeFirst() }

        #expect(try reader.next() == nil)
        #expect(reader.purpose == purpose)
    }
}
