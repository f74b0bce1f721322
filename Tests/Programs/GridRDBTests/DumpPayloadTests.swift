import GridDeterminism
import Testing

@testable import GridRDB

/// What `DUMP` of Redis 7.0 (version 0a), Redis 8.8 (0e) and Valkey 9.1 (50) has returned.
private let recorded: [(payload: String, value: RedisValue)] = [
    ("00c1d4fe 0a00c6c48623febede2e", .string(bytes("-300"))),
    ("00c30a3c02616261e02e01016162 0a00bb16d3ebae6fc574", .string(bytes(String(repeating: "ab", count: 30)))),
    ("12010210100000000300816102f178ec030701ff 0a00a0965d9a34421e04", .list(items("a -5000 7"))),
    ("0b10040000000200000090eefeff01000000 0a0094a105e959efec05", .set(items("-70000 1"))),
    ("02010161 0a006296e97e44d21a6d", .set(items("a"))),
    ("140a0a0000000100816102ff 5000512a0b39fa22f509", .set(items("a"))),
    ("111717000000040081610283312e350481620283696e6604ff 0a00cbfa382510d6d632", scoredSample),
    (
        "10121200000004008166028176028167020201ff 0a0001a64e4fc1d4e543",
        .hash([field("f", "v"), field("g", "2")])
    ),
    (
        "160201660176ffffffffffffffff0167c0027bd8c32cbb030000 5000721ef149e16d0ac2",
        .hash([field("f", "v"), field("g", "2", farFuture)])
    ),
    (
        "197bd8c32cbb0300001e1e00000006008167020201f47bd8c32cbb030000098166028176020001ff 0e003cd0b632db9e4cb0",
        .hash([field("g", "2", farFuture), field("f", "v")])
    ),
    ("187bd8c32cbb03000001010167c002 0e0015a40bdef5e7a82b", .hash([field("g", "2", farFuture)])),
]

/// Types and values of old servers, and rare ones: what modules attach, and hashes with a template.
private let old: [(encoded: String, value: RedisValue)] = [
    ("03 02 0161 03312e35 0162 fe", scoredSample),
    ("09 09 01 0166 0102765f5f ff", .hash([field("f", "v")])),
    ("0a 15 15000000 0f000000 0300 000161 03f8 02f0ffff7f ff", .list(items("a 7 8388607"))),
    ("0d 11 11000000 0d000000 0200 000166 03fe80 ff", .hash([field("f", "-128")])),
    ("0e 01 0e 0e000000 0a000000 0100 000161 ff", .list(items("a"))),
    ("16 01 05 0166 0176", .hash([field("f", "v", 5)])),
    ("f3 01 6b6d6574 0205 00  00 0161", .string(bytes("a"))),
    ("1d 00 0a 0a000000 0100 816602 ff 0c 0c000000 0200 0701 817602 ff", .hash([field("f", "v")])),
    ("1f 01 02 0166 0167 0176 c002", .hash([field("f", "v"), field("g", "2")])),
]

private func content(_ encoded: [UInt8], version: UInt16 = 14, within limits: RDBLimits = roomy)
    -> Result<RDBContent, RDBProblem>
{
    Result { () throws(RDBProblem) in
        try DumpPayload(sealing: encoded, version: version).content(within: limits)
    }
}

@Suite("The payload of DUMP")
struct DumpPayloadTests {
    @Test("The checksum has the published check value")
    func checksum() {
        var checksum = CRC64()
        checksum.combine(bytes("123456789"), count: 9)

        #expect(checksum.value == 0xE9C6_D914_C4B8_D9CA)
    }

    @Test("Payloads of real servers are read", arguments: recorded)
    func recordedPayloads(payload: String, value: RedisValue) throws {
        #expect(try DumpPayload(bytes: hex(payload)).content(within: roomy) == .value(value))
    }

    @Test("Old and rare encodings are read", arguments: old)
    func oldEncodings(encoded: String, value: RedisValue) {
        #expect(content(hex(encoded)) == .success(.value(value)))
    }

    @Test("What is written is read again, at every size of length", arguments: [0, 63, 64, 16_383, 16_384])
    func roundTrip(byteCount: Int) throws {
        let text = [UInt8](repeating: 7, count: byteCount)
        let hash = RedisValue.hash([.init(name: text, value: [])])

        for value in [.string(text), .list([text, text]), .set([text]), scoredSample, hash] {
            #expect(try DumpPayload(value).content(within: roomy) == .value(value))
        }
        #expect(DumpPayload(.string(text)).bytes.count <= byteCount + DumpPayload.stringOverheadByteCount)
    }

    @Test("Every truncation and every flipped bit is refused", arguments: recorded.map(\.payload))
    func damage(payload: String) {
        let sound = hex(payload)
        for bit in 0..<8 * sound.count {
            var flipped = sound
            flipped[bit / 8] ^= 1 << (bit % 8)
            #expect((try? DumpPayload(bytes: flipped).content(within: roomy)) == nil, "bit \(bit)")
        }
        for count in 0..<sound.count {
            #expect((try? DumpPayload(bytes: Array(sound[..<count])).content(within: roomy)) == nil)
            if count < sound.count - 10 { #expect((try? content(Array(sound[..<count])).get()) == nil) }
        }
    }

    @Test("Damage under a right checksum gives a problem, or a value within the limits", arguments: 1...4)
    func seededDamage(seed: UInt64) {
        var random = SeededRandom(seed: seed)
        let samples = recorded.map { Array(hex($0.payload).dropLast(10)) } + old.map { hex($0.encoded) }
        let limits = RDBLimits(maximumByteCount: 64, maximumElementCount: 3)
        for _ in 0..<3_000 {
            var encoded = samples[random.next(below: samples.count)]
            for _ in 0...random.next(below: 3) {
                encoded[random.next(below: encoded.count)] ^= 1 << random.next(below: 8)
            }
            switch content(encoded, version: seed.isMultiple(of: 2) ? 80 : 14, within: limits) {
            case .success(.value(let value)): #expect(value.elementCount <= 3)
            case .success: break
            case .failure(let problem): #expect((0...encoded.count).contains(problem.offset))
            }
        }
    }

    @Test(
        "A lie is refused at its place",
        arguments: [
            ("00 81ffffffffffffffff 61", RDBProblem(.truncated, at: 1)),
            ("01 807fffffff 0161", RDBProblem(.truncated, at: 1)),
            ("00 c3 02 807fffffff 0061", RDBProblem(.damaged("compressed string"), at: 1)),
            ("00 c3 02 03 0061", RDBProblem(.damaged("compressed string"), at: 1)),
            ("14 0a 0a000000 0200 816102 ff", RDBProblem(.damaged("listpack"), at: 1)),
            ("14 0a 0a000000 0100 816103 ff", RDBProblem(.damaged("listpack"), at: 1)),
            ("0b 0a 02000000 ffffffff 0100", RDBProblem(.damaged("intset"), at: 1)),
            ("10 0a 0a000000 0100 816102 ff", RDBProblem(.damaged("collection"), at: 1)),
            ("05 01 0161 000000000000f87f", RDBProblem(.damaged("collection"), at: 1)),
            ("00 0161 62", RDBProblem(.damaged("end of the value"), at: 3)),
            ("06 00", RDBProblem(.unknownType(6), at: 0)),
        ])
    func lies(encoded: String, problem: RDBProblem) {
        #expect(content(hex(encoded)) == .failure(problem))
    }

    @Test("A value above a limit is passed over", arguments: recorded.map(\.payload))
    func oversized(payload: String) throws {
        for (byteCount, elementCount) in [(0, 1_000), (0, 0)] {
            let limits = RDBLimits(maximumByteCount: byteCount, maximumElementCount: elementCount)
            #expect(try DumpPayload(bytes: hex(payload)).content(within: limits) == .oversized)
        }
    }

    @Test(
        "A later version is refused, unless the caller accepts the types that are known", arguments: [16, 81])
    func laterVersion(number: UInt16) throws {
        let payload = DumpPayload(sealing: hex("00 0161"), version: number)

        #expect(throws: RDBProblem(.unknownVersion(Int(number)), at: 3)) {
            try payload.content(within: roomy)
        }
        #expect(try payload.content(within: roomy, acceptsLaterVersions: true) == .value(.string([0x61])))
    }

    @Test("Fields expire one by one, and the hash with the last")
    func expiredFields() {
        let hash = RedisValue.hash([field("a", "1", 10), field("b", "2", 20)])

        #expect(hash.withoutExpiredFields(at: 10) == .hash([field("b", "2", 20)]))
        #expect(hash.withoutExpiredFields(at: 20) == nil)
    }
}
