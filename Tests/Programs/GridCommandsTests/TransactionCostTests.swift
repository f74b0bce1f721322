import GridDeterminism
import GridIdentity
import GridReplication
import GridStore
import Synchronization
import Testing

@testable import GridCommands
@testable import GridNode

/// Where a script runs.
enum ScriptPlace: CaseIterable {
    case primary
    case entryNode

    func connect(to node: LoneNode) throws -> SessionHarness {
        switch self {
        case .primary:
            node.facilities.hostScripts(.untimed)
            return node.connect()
        case .entryNode: return try node.connectElsewhere()
        }
    }
}

extension SessionHarness {
    @discardableResult
    fileprivate func call(_ parts: [String]) -> String {
        sendRaw(parts.reduce("*\(parts.count)\r\n") { $0 + "$\($1.utf8.count)\r\n\($1)\r\n" })
    }

    /// Runs the commands in one script, and returns their replies.
    fileprivate func script(_ lines: [String], keys: [String]) -> String {
        let calls = lines.map { "redis.pcall('" + $0.split(separator: " ").joined(separator: "','") + "')" }
        return call(["EVAL", "return {\(calls.joined(separator: ","))}", "\(keys.count)"] + keys)
    }

    fileprivate func transaction(_ lines: [String]) -> String {
        for line in ["MULTI"] + lines { command(line) }
        return command("EXEC")
    }

    /// The rounds and bytes that `body` takes.
    fileprivate func cost(of body: () -> Void) -> (rounds: Int, bytes: Int) {
        (roundCount, movedByteCount) = (0, 0)
        body()
        return (roundCount, movedByteCount)
    }

    fileprivate func fill(_ command: String, _ key: String, _ element: (Int) -> [String]) {
        call([command, key] + (0..<1_500).flatMap(element))
    }
}

@Suite("Scripts and transactions cost what they touch")
struct TransactionCostTests {
    private let node: LoneNode

    init() throws { node = try LoneNode(maximumValueByteCount: 1 << 20) }

    @Test(
        "A collection that exceeds a message stays at its primary, however often a script changes it",
        arguments: [ScriptPlace.primary, .entryNode])
    func tooLargeToCopy(place: ScriptPlace) throws {
        let node = try LoneNode()
        let (client, padding) = (try place.connect(to: node), String(repeating: "x", count: 1_000))
        for first in stride(from: 0, to: 100, by: 10) {
            node.connect().call(["RPUSH", "list"] + (first..<first + 10).map { "\($0)\(padding)" })
        }
        let script = "local n = 0 for i = 1, 40 do n = redis.call('rpush', KEYS[1], n) end return n"

        #expect(client.call(["EVAL", script, "1", "list"]) == ":140\r\n")
        for command in ["RENAME list other", "COPY list other"] {
            #expect(client.command(command).hasPrefix("-ERR"))
        }
        for command in ["SET list 1 IFEQ 1", "DELIFEQ list 1", "BITOP NOT other list"] {
            #expect(client.command(command).hasPrefix("-WRONGTYPE"))
        }
        #expect(client.command("MSETEX 2 list 1 other 1 NX") == ":0\r\n")
        #expect(client.transaction(["SET other 1", "RENAME list other"]).hasPrefix("-EXECABORT"))
        #expect([client.command("LLEN list"), client.command("EXISTS other")] == [":140\r\n", ":0\r\n"])
    }

    private func stringCommand(_ random: inout SeededRandom) -> String {
        let places = [0, 1, 9, 70_000, 70_004, 99_990, 99_999, 100_000, 100_020]
        let (offset, bit) = (places[random.next(below: places.count)], random.next(below: 12))
        let commands = [
            "SETBIT s \(offset * 8 + bit) 1", "SETBIT s \(offset * 8 + bit) 0",
            "GETBIT s \(offset * 8 + bit)",
            "SETRANGE s \(offset) edit\(bit)", "GETRANGE s \(offset) \(offset + bit)",
            "GETRANGE s -\(bit + 1) -1",
            "APPEND s tail\(bit)", "STRLEN s", "BITCOUNT s \(offset) \(offset + 20)", "EXISTS s", "PERSIST s",
            "BITFIELD s INCRBY u13 \(offset * 8 + bit) 77 GET u5 3 SET i9 \(560_000 + bit) -5",
            "PEXPIRE s \(50_000 + bit)", "PTTL s", "BITPOS s \(bit % 2) \(offset)",
        ]
        let rare = [
            "DEL s", "SET s short", "BITCOUNT s", "SETRANGE s 300 " + String(repeating: "w", count: 9_000),
        ]
        return random.next(below: 16) == 0
            ? rare[random.next(below: 4)] : commands[random.next(below: commands.count)]
    }

    private func collectionCommand(_ random: inout SeededRandom) -> String {
        let number = [3, 4, 1_499, 1_500, 1_501][random.next(below: 5)]
        let commands = [
            "SADD set member-\(number)", "SREM set member-\(number)", "SISMEMBER set member-\(number)",
            "SCARD set",
            "HINCRBY hash field-\(number) 2", "HGET hash field-\(number)", "HDEL hash field-\(number)",
            "HLEN hash",
            "LPOP list", "RPUSH list new-\(number)", "LINDEX list -1", "LMOVE list list LEFT RIGHT",
        ]
        return commands[random.next(below: commands.count)]
    }

    @Test(
        "Commands on long strings and large collections do in a script what they do outside",
        arguments: ScriptPlace.allCases, [UInt64(1), 2, 3])
    func sameResults(place: ScriptPlace, seed: UInt64) throws {
        let (client, model) = (
            try place.connect(to: node), try LoneNode(maximumValueByteCount: 1 << 20).connect()
        )
        var random = SeededRandom(seed: seed)
        for harness in [client, model] {
            harness.fill("SADD", "set") { ["member-\($0)"] }
            harness.fill("HSET", "hash") { ["field-\($0)", "\($0)"] }
            harness.fill("RPUSH", "list") { ["element-\($0)"] }
        }

        for round in 0..<6 {
            let value = String(repeating: "abcdefghi\(round)", count: round == 0 ? 300 : 10_000)
            for harness in [client, model] { harness.call(["SET", "s", value]) }
            let strings = (0..<12).map { _ in stringCommand(&random) }
            let key = ["set", "hash", "list"][round % 3]
            let others = (0..<80).map { _ in collectionCommand(&random) }.filter {
                place != .primary || $0.contains(key)
            }

            for (lines, key) in [(strings, "s"), (others, key)] {
                let expected = lines.reduce("*\(lines.count)\r\n") { $0 + model.command($1) }
                #expect(client.script(lines, keys: [key]) == expected, "\(lines)")
            }
            for line in ["GET s", "PTTL s", "SCARD set", "HMGET hash field-3 field-1500", "LRANGE list 0 -1"]
            {
                let isSame =
                    client.send(SessionHarness.request(line)) == model.send(SessionHarness.request(line))
                #expect(isSame, "\(line) after \(strings)")
            }
        }
    }

    @Test("A script moves only the bytes of a bitmap that it touches")
    func bitmap() throws {
        let client = try node.connectElsewhere()
        client.command("SETBIT bits 7999999 1")
        let lines = (0..<7).map { "SETBIT bits \($0 * 1_000_003) 1" } + ["STRLEN bits", "EXPIRE bits 100"]

        let cost = client.cost { _ = client.script(lines, keys: ["bits"]) }

        #expect(cost.rounds == 3 && cost.bytes < 1_000)
        #expect(client.command("BITCOUNT bits") == ":8\r\n")
    }

    @Test(
        "A script that sets a bit and clears it again still changes the expiry",
        arguments: ScriptPlace.allCases)
    func editWithoutDifference(place: ScriptPlace) throws {
        let client = try place.connect(to: node)
        client.command("SETBIT bits 799999 1")
        let lines = [
            "SETBIT bits 5 1", "SETBIT bits 5 0", "SETBIT bits 9000 1", "SETBIT bits 9000 0",
            "EXPIRE bits 100",
        ]

        _ = client.script(lines, keys: ["bits"])

        #expect(client.command("TTL bits") + client.command("BITCOUNT bits") == ":100\r\n:1\r\n")
    }

    @Test("A transaction moves only the bytes of a string that it reads")
    func partsInTransaction() throws {
        let client = try node.connectElsewhere()
        client.command("SETRANGE long 900000 end")
        var replies = ""

        let cost = client.cost {
            replies = client.transaction(["STRLEN long", "GETRANGE long -3 -1", "EXISTS long other"])
        }

        #expect(replies == "*3\r\n:900003\r\n$3\r\nend\r\n:1\r\n" && cost.bytes < 100)
    }

    @Test(
        "A command that does not need the bytes of a long string moves few of them",
        arguments: [
            "MEMORY USAGE long", "OBJECT ENCODING long", "OBJECT IDLETIME long", "COPY short long",
            "RENAMENX short long", "MSETNX long 1 other 2",
        ])
    func outlines(line: String) throws {
        let (client, model) = (try node.connectElsewhere(), node.connect())
        for line in ["SETRANGE long 900000 end", "SET short 1"] { client.command(line) }
        var replies = ""

        let cost = client.cost { replies = client.script([line, "GET short"], keys: ["long", "short"]) }

        #expect(replies == "*2\r\n" + model.command(line) + "$1\r\n1\r\n" && cost.bytes < 300)
    }

    @Test(
        "A search for a bit moves little more of a string than it passes",
        arguments: [
            ("ones 0", 5_000), ("zeros 1", 5_000), ("zeros 1 10", 140_000), ("zeros 1 78 -1 BIT", 140_000),
            ("zeros 1 -800001 -3", 5_000), ("zeros 0 -1", 100), ("zeros 1 100002", 1_100_000),
            ("zeros 1 100002 -2", 1_100_000), ("ones 0 10", 100_000), ("ones 0 10 -1", 100_000),
        ])
    func bitSearch(arguments: String, maximumByteCount: Int) throws {
        let (client, model) = (try node.connectElsewhere(), node.connect())
        for bit in [77, 800_009, 7_199_999] { model.command("SETBIT zeros \(bit) 1") }
        for line in ["SETBIT blank 639999 0", "SETBIT blank 77 1", "BITOP NOT ones blank"] {
            model.command(line)
        }
        let line = "BITPOS " + arguments
        let expected = "*1\r\n" + model.command(line)

        let costs = [
            client.cost { #expect(client.script([line], keys: ["ones", "zeros"]) == expected) },
            client.cost { #expect(client.transaction([line]) == expected) },
        ]

        #expect(costs.allSatisfy { $0.bytes < maximumByteCount })
    }

    @Test("A command that fails in a transaction leaves no change of its own, and keeps the earlier ones")
    func failedCommand() throws {
        let client = try node.connectElsewhere()
        client.command("SET text 1")

        let replies = client.transaction([
            "RPUSH list a b", "LMOVE list text LEFT LEFT", "LMOVE list other LEFT LEFT", "LRANGE list 0 -1",
        ])

        #expect(
            replies.hasPrefix("*4\r\n:2\r\n-WRONGTYPE") && replies.hasSuffix("$1\r\na\r\n*1\r\n$1\r\nb\r\n"))
    }

    @Test("Any number of operations on large collections take one further round")
    func largeCollections() throws {
        let client = try node.connectElsewhere()
        for key in ["a", "b", "c"] { client.fill("SADD", key) { ["member-\($0)"] } }
        let lines = (0..<60).map { "SADD \(["a", "b", "c"][$0 % 3]) new-\($0)" }

        let cost = client.cost { _ = client.script(lines, keys: ["a", "b", "c"]) }

        // The script reads, tries its operations, locks, and commits.
        #expect(cost.rounds == 4 && cost.bytes < 8_000)
        #expect(client.command("SCARD a") == ":1520\r\n")
    }

    @Test("A script with 1,000 undeclared keys takes two requests once it is known")
    func undeclaredKeys() throws {
        let client = try node.connectElsewhere()
        let script = "for _, key in ipairs(ARGV) do redis.call('HINCRBY', key, 'n', 1) end return #ARGV"
        let call = ["EVAL", script, "0"] + (0..<1_000).map { "token:\($0)" }
        client.call(call)

        let cost = client.cost { #expect(client.call(call) == ":1000\r\n") }

        #expect(cost.rounds == 2 && node.replica.locks.isEmpty)
        #expect(client.command("HGET token:999 n") == "$1\r\n2\r\n")
    }

    @Test(
        "A script that fails or stops on an absent value still finds its keys in a few rounds",
        arguments: [
            "redis.call('GET', 'number:' .. n)",
            "redis.call('HGET', 'hash:' .. n, 'a')",
            "cjson.decode(redis.call('GET', n .. ':json')).x",
            "(redis.call('HMGET', 'hash:' .. n, 'a')[1] .. '')",
            "redis.call('LINDEX', 'list:' .. n, 0)",
            "cjson.decode(redis.call('GET', n .. ':json')).x * redis.call('GET', 'number:' .. n) / 2",
            "2 if redis.call('EXISTS', 'hash:' .. n) == 0 or redis.call('EXISTS', 'lock:' .. n) == 1 then break end",
        ])
    func sumOfUndeclaredKeys(term: String) throws {
        let client = try node.connectElsewhere()
        for number in 0..<200 {
            client.call(["MSET", "number:\(number)", "2", "\(number):json", #"{"x":2}"#])
            client.command("HSET hash:\(number) a 2")
            client.command("RPUSH list:\(number) 2")
        }
        let script = "local sum = 0 for n = 0, 199 do sum = sum + \(term) end return sum"

        let cost = client.cost { #expect(client.call(["EVAL", script, "0"]) == ":400\r\n") }

        #expect(cost.rounds <= 6)
    }

    @Test(
        "A script that goes on until a key is absent takes few rounds, and writes nothing that it has guessed"
    )
    func searchForAbsentKey() throws {
        let client = try node.connectElsewhere()
        for number in 0..<200 { client.command("SET seat:\(number) taken") }
        let script = "local n = 0 while redis.call('APPEND', 'seat:' .. n, '!') > 1 do n = n + 1 end return n"

        let cost = client.cost { #expect(client.call(["EVAL", script, "0"]) == ":200\r\n") }

        #expect(cost.rounds <= 6)
        #expect(
            client.command("MGET seat:199 seat:200 seat:201") == "*3\r\n$6\r\ntaken!\r\n$1\r\n!\r\n$-1\r\n")
    }

    @Test(
        "A script that finds its keys one by one at a slow primary releases its locks in time for other writers"
    )
    func chainOfKeys() throws {
        let nanoseconds = Atomic<UInt64>(0)
        let client = try node.connectElsewhere(
            lockTimer: LockTimer { Instant(nanoseconds: nanoseconds.load(ordering: .relaxed)) })
        for number in 0..<20 { client.command("SET k\(number) k\(number + 1)") }
        let script =
            "local key = 'k0' for _ = 1, 20 do key = redis.call('GET', key) or key end return redis.call('INCR', key)"
        client.call(["EVAL", script, "0"])
        var acts: [SlotTransaction.Locking.Act?] = []
        client.interference = { request in
            nanoseconds.add(250_000_000, ordering: .relaxed)
            if case .transaction(let part, _) = request { acts.append(part.locking?.act) }
        }

        #expect(client.call(["EVAL", script, "0"]) == ":2\r\n")
        #expect(acts.compactMap(\.self) == [.take, .take, .release, .attempt, .commit])
    }

    @Test("After one conflict a script locks its keys before it reads them")
    func conflict() throws {
        let (client, rival) = (try node.connectElsewhere(), node.connect())
        var acts: [SlotTransaction.Locking.Act?] = []
        client.interference = { request in
            guard case .transaction(let part, _) = request else { return }
            if part.locking?.act == .attempt { rival.command("INCR a") }
            acts.append(part.locking?.act)
        }

        #expect(client.script(["INCR a", "INCR b"], keys: ["a", "b"]) == "*2\r\n:2\r\n:1\r\n")
        #expect(acts == [nil, .attempt, .release, .take, .commit])
    }

    @Test(
        "After a conflict a script repeats its trials only on a collection that has changed",
        arguments: [false, true])
    func trialsAfterConflict(isChanged: Bool) throws {
        let (client, rival) = (try node.connectElsewhere(), node.connect())
        client.fill("SADD", "set") { ["member-\($0)"] }
        let script = """
            for _ = 1, 4 do if not redis.call('SPOP', KEYS[2]) then return end end
            return {redis.call('INCR', KEYS[1]), redis.call('SCARD', KEYS[2])}
            """
        var (hasInterfered, laterTrialCount) = (false, 0)
        client.interference = { request in
            if hasInterfered, case .update = request { laterTrialCount += 1 }
            guard case .transaction(let part, _) = request, part.locking?.act == .attempt else { return }
            guard !exchange(&hasInterfered, with: true) else { return }
            rival.command("INCR count")
            if isChanged { rival.command("SADD set another") }
        }

        let reply = client.call(["EVAL", script, "2", "count", "set"])

        #expect(
            reply == "*2\r\n:2\r\n:\(isChanged ? 1_497 : 1_496)\r\n" && (laterTrialCount > 0) == isChanged)
    }

    @Test(
        "A script validates its reads before it commits only if half the lifetime of its locks has passed",
        arguments: [(250, false), (340, true)] as [(UInt64, Bool)])
    func slowScript(roundTripInMilliseconds: UInt64, validates: Bool) throws {
        let nanoseconds = Atomic<UInt64>(0)
        let timer = LockTimer { Instant(nanoseconds: nanoseconds.load(ordering: .relaxed)) }
        let client = try node.connectElsewhere(lockTimer: timer)
        _ = client.script(["INCR a", "INCR b"], keys: ["a", "b"])
        var acts: [SlotTransaction.Locking.Act?] = []
        client.interference = { request in
            nanoseconds.add(roundTripInMilliseconds * 1_000_000, ordering: .relaxed)
            if case .transaction(let part, _) = request { acts.append(part.locking?.act) }
        }

        #expect(client.script(["INCR a", "INCR b"], keys: ["a", "b"]) == "*2\r\n:2\r\n:2\r\n")
        #expect(acts == (validates ? [.take, .attempt, .commit] : [.take, .commit]))
    }

    @Test("A script stops locking its keys at once after ten seconds, whatever the wall clock says")
    func forgottenHabit() throws {
        let nanoseconds = Atomic<UInt64>(0)
        let client = try node.connectElsewhere(
            lockTimer: LockTimer { Instant(nanoseconds: nanoseconds.load(ordering: .relaxed)) })
        _ = client.script(["INCR a", "INCR b"], keys: ["a", "b"])
        nanoseconds.store(10_000_000_000, ordering: .relaxed)
        var acts: [SlotTransaction.Locking.Act?] = []
        client.interference = { if case .transaction(let part, _) = $0 { acts.append(part.locking?.act) } }

        _ = client.script(["INCR a", "INCR b"], keys: ["a", "b"])

        #expect(acts == [nil, .attempt, .commit])
    }

    @Test("A script that a guess leads beyond its memory limit runs again without guesses")
    func misleadingGuess() throws {
        let client = try node.connectElsewhere()
        client.fill("RPUSH", "list") { ["element-\($0)"] }
        let script = """
            local length, text, sum = redis.call('LLEN', KEYS[1]), 'x', 0
            while sum < 3000 do sum = sum + length text = text .. text end
            return sum
            """

        #expect(client.call(["EVAL", script, "1", "list"]) == ":3000\r\n")
    }
}

@Suite("Some of the bytes of a value")
struct ByteRunsTests {
    @Test("Runs hold the latest byte that was written at each offset", arguments: 0..<20 as Range<UInt64>)
    func model(seed: UInt64) {
        var (random, runs, model) = (SeededRandom(seed: seed), ByteRuns(), [UInt8](repeating: 0, count: 80))
        for byte in UInt8(1)...16 {
            let (offset, count) = (random.next(below: 70), random.next(below: 9))
            runs.write(.init(Array(repeating: byte, count: count), at: offset))
            model.replaceSubrange(offset..<offset + count, with: repeatElement(byte, count: count))

            let start = random.next(below: 70)
            var window = ValuePiece(Array(repeating: 0, count: random.next(below: 10)), at: start)
            runs.overlay(&window)
            #expect(window.bytes[...] == model[window.range])
            #expect(runs.covers(window.range) == !model[window.range].contains(0))
            #expect(runs.byteCount == model.count { $0 != 0 })
        }
    }
}
