import GridDeterminism
import Testing

@testable import GridCommands

@Suite("Commands on bits")
struct BitCommandTests {
    private func replies(_ commands: [String], isDirect: Bool = false) throws -> String {
        let client = try LoneNode().connect(isDirect: isDirect)
        return commands.map { client.command($0) }.joined().split(separator: "\r\n").joined(separator: " ")
    }

    @Test(
        "SETBIT returns the previous bit, grows the value with zeros, and keeps the TTL",
        arguments: [false, true])
    func setting(isDirect: Bool) throws {
        let commands = [
            "SET k @ EX 100", "SETBIT k 7 1", "SETBIT k 7 1", "GET k", "SETBIT k 23 0", "STRLEN k", "TTL k",
        ]

        #expect(try replies(commands, isDirect: isDirect) == "+OK :0 :1 $1 A :0 :3 :100")
    }

    @Test(
        "Bits are read, counted and found in ranges of bytes or bits",
        arguments: [
            ("GETBIT k 1", 1), ("GETBIT k 3", 0), ("GETBIT k 999", 0), ("GETBIT none 0", 0),
            ("BITCOUNT k", 26),
            ("BITCOUNT k 1 1", 6), ("BITCOUNT k 5 30 BIT", 17), ("BITCOUNT k -3 -1 BIT", 1),
            ("BITCOUNT k 3 1", 0),
            ("BITPOS k 1", 1), ("BITPOS k 0 1", 8), ("BITPOS k 1 3 4 BIT", -1), ("BITPOS k 1 7 -1 BIT", 9),
            ("BITPOS full 0", 3), ("BITPOS none 0", 0), ("BITPOS none 1", -1), ("BITPOS k 1 9", -1),
            ("BITPOS k 1 -7 -9", 1), ("BITPOS k 1 -2 -9", -1),
        ], [false, true])
    func reading(example: (command: String, answer: Int), isDirect: Bool) throws {
        let commands = ["SET k foobar", "BITFIELD full SET u3 0 7", example.command]

        #expect(try replies(commands, isDirect: isDirect) == "+OK *1 :0 :\(example.answer)")
    }

    @Test("A search for 0 goes on behind the value unless its end is given")
    func onlyOnes() throws {
        #expect(try replies(["BITFIELD k SET i8 0 -1", "BITPOS k 0", "BITPOS k 0 0 -1"]) == "*1 :0 :8 :-1")
    }

    @Test(
        "Fields wrap, saturate or fail as asked",
        arguments: [
            ("SET u8 3 200 INCRBY u8 3 100 GET u8 3", "*3 :0 :44 :44"),
            ("OVERFLOW SAT SET i4 #1 9 INCRBY i4 #1 -99 GET u8 0", "*3 :0 :-8 :8"),
            ("OVERFLOW SAT SET u4 0 -1 INCRBY u4 0 -16", "*2 :0 :0"),
            ("OVERFLOW SAT SET i8 0 -9223372036854775681 GET i8 0", "*2 :0 :127"),
            ("OVERFLOW SAT SET i8 0 -9223372036854775680 GET i8 0", "*2 :0 :-128"),
            ("OVERFLOW SAT SET i64 0 -9223372036854775808 GET i64 0", "*2 :0 :-9223372036854775808"),
            ("OVERFLOW FAIL INCRBY u2 0 3 INCRBY u2 0 1 GET u2 0", "*3 :3 $-1 :3"),
            ("SET i64 1 9223372036854775807 OVERFLOW SAT INCRBY i64 1 1", "*2 :0 :9223372036854775807"),
            ("SET i64 1 9223372036854775807 INCRBY i64 1 1", "*2 :0 :-9223372036854775808"),
        ])
    func fields(operations: String, reply: String) throws {
        #expect(try replies(["BITFIELD k \(operations)"]) == reply)
    }

    @Test(
        "Bad arguments get the error of Redis 7.4, also without a key",
        arguments: [
            ("BITPOS k 1 0 x y", "syntax"), ("BITCOUNT k 0 x y", "value is not"),
            ("BITPOS k 1 x 0 y", "value is not"),
            ("BITFIELD k GET I8 0", "Invalid bitfield"), ("BITFIELD k GET u08 0", "Invalid bitfield"),
            ("BITFIELD k GET u+8 0", "Invalid bitfield"), ("BITFIELD k GET u8 #+1", "bit offset"),
            ("BITFIELD k GET u8 #01", "bit offset"), ("BITFIELD k GET u8 #536870912", "bit offset"),
        ])
    func badArguments(command: String, error: String) throws {
        #expect(try replies([command]).hasPrefix("-ERR \(error)"))
    }

    @Test("Reading fields, and a refused command, create no key")
    func unchanged() throws {
        let commands = [
            "BITFIELD_RO k GET u8 0", "BITFIELD k SET u8 0 1 SET u8 9999999 1", "SETBIT k 0 2", "EXISTS k",
        ]

        let words = try replies(commands).split(separator: " ").filter { "*:-".contains($0.prefix(1)) }

        #expect(words == ["*1", ":0", "-ERR", "-ERR", ":0"])
    }

    @Test("BITOP pads shorter values with zeros, and deletes its target for an empty result")
    func combining() throws {
        let commands = [
            "MSET a ab b c", "BITOP OR t a b", "GET t", "BITOP AND t a b", "BITCOUNT t", "BITOP NOT t none",
        ]

        #expect(try replies(commands + ["EXISTS t"]) == "+OK :2 $2 cb :2 :3 :0 :0")
    }

    @Test("They work in transactions and scripts, and refuse a collection")
    func elsewhere() throws {
        let transaction = ["MULTI", "SETBIT k 9 1", "GETBIT k 9", "EXEC"]
        let script = "EVAL return(redis.call('SETBIT',KEYS[1],9,0)+redis.call('BITCOUNT',KEYS[1])) 1 k"

        #expect(try replies(transaction + [script]) == "+OK +QUEUED +QUEUED *2 :0 :1 :1")
        #expect(
            try replies(["SADD k a", "SETBIT k 0 1", "GETBIT k 0"]).split(separator: "WRONGTYPE").count == 3)
    }
}
