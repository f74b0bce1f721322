import GridRDB

let roomy = RDBLimits(maximumByteCount: 1 << 20, maximumElementCount: 1_000)
let farFuture: UInt64 = 4_102_444_800_123

/// The bytes that pairs of hexadecimal digits spell; white space is ignored.
func hex(_ text: String) -> [UInt8] {
    let digits = text.compactMap(\.hexDigitValue)
    return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
}

func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

func items(_ words: String) -> [[UInt8]] { words.split(separator: " ").map { Array($0.utf8) } }

func field(_ name: String, _ value: String, _ expiry: UInt64? = nil) -> RedisValue.Field {
    RedisValue.Field(name: bytes(name), value: bytes(value), expiry: expiry)
}

let scoredSample = RedisValue.sortedSet([
    .init(member: bytes("a"), score: 1.5), .init(member: bytes("b"), score: .infinity),
])

/// Saved by Valkey 9.1: a library, a stream with a group, and a key of each type in databases 0 and 3.
let fileOfValkey = hex(
    """
    56414c4b4559303830fa0a76616c6b65792d76657205392e312e30fa0a72656469732d62697473c040fa056374696d65c2c2
    f9336bfa08757365642d6d656dc248911400fa08616f662d62617365c000f53b23216c7561206e616d653d6d696e650a7265
    6469732e72656769737465725f66756e6374696f6e282766272c66756e6374696f6e282920656e6429fe00fb060115066576
    656e74730110000000000000000100000000000000011d1d0000000a0001010001010181610200010201000100018162020401ff
    010101010100000101016701010101000000000000000100000000000000015a9f07c3a2010000010101635a9f07c3a2010000
    5a9f07c3a201000001000000000000000100000000000000010b04696e747310040000000200000090eefeff0100000011047a
    7365741717000000040081610283312e350481620283696e6604fffc7bd8c32cbb03000000036c7a66c30a3c02616261e02e01
    01616212046c697374010210100000000300816102f178ec030701ff1604686173680201660176ffffffffffffffff0167c002
    7bd8c32cbb030000fe03fb01000003696e74c1d4feff97434a0ec39c4118
    """)
