import GridReplication
import Testing

@testable import GridCommands

@Suite("Scripts")
struct ScriptTests {
    private var harness = SessionHarness()

    private mutating func applyTimeLimit() { harness = SessionHarness(configuration: SessionConfiguration()) }

    /// Has a script carried out whose arguments follow it.
    private func evaluate(_ script: String, _ arguments: String...) -> String {
        let parts = ["EVAL", script] + arguments
        let request = parts.reduce("*\(parts.count)\r\n") { $0 + "$\($1.utf8.count)\r\n\($1)\r\n" }
        return harness.sendRaw(request)
    }

    @Test(
        "Nothing that a script does to a library or a global is seen by the next one",
        arguments: [
            "string.len = nil", "local s = string; s.len = nil", "rawset(string, 'len', false)",
            "_G.string.len = nil",
            "getmetatable('').__index.len = nil", "loadstring('string.len = nil')()", "string = {}",
            "tostring = nil",
            "(function() return string end)().len = nil", "local t = {string}; t[1].len = nil",
            "(false or string).len = nil",
            "local s = string; local f = s.upper; s.len = nil",
            "for k in pairs(string) do string[k] = nil end",
            "function string.len() return 0 end", "cjson.encode_number_precision(1)",
            "cjson['encode_number_precision'](1)",
            "table.insert(KEYS, 'left')", "setmetatable(ARGV, {__index = function() return 'left' end})",
        ])
    func isolation(script: String) {
        let probe = "return {string.len('abc'), cjson.encode(123), tostring(KEYS[1]), tostring(ARGV[1])}"
        let expected = "*4\r\n:3\r\n$3\r\n123\r\n$3\r\nnil\r\n$3\r\nnil\r\n"

        let replies = [probe, script, probe, script, probe].map { evaluate($0, "0") }

        #expect(replies == [expected, "$-1\r\n", expected, "$-1\r\n", expected])
    }

    @Test("A seed gives the random numbers that it gives in Redis, until the script ends")
    func seededRandom() {
        let draws = "return {math.random(1000000), math.random(-5, 5), tostring(math.random())}"
        let expected = "*3\r\n:524840\r\n:-2\r\n$15\r\n0.7885994686692\r\n"

        #expect(evaluate("math.randomseed(5) " + draws, "0") == expected)
        #expect(evaluate("math.randomseed(-7) return math.random(1000000)", "0") == ":75212\r\n")
        #expect(evaluate("math.randomseed(5)", "0") + evaluate(draws, "0") != "$-1\r\n" + expected)
        #expect(evaluate("return math.random(2, 1)", "0").contains("#2 to 'random' (interval is empty)"))
        #expect(evaluate("return math.random(1, 2, 3)", "0").contains("wrong number of arguments"))
    }

    @Test("Each call has other random numbers, and its reruns have the same")
    func randomKeys() {
        let script =
            "local key = 'k' .. math.random(1e9) redis.call('incr', key) return redis.call('get', key)"

        #expect((0..<20).allSatisfy { _ in evaluate(script, "0") == "$1\r\n1\r\n" })
    }

    /// Lets another client write a key just before the request with this number.
    private func interfere(with key: String, before number: Int) {
        var count = 0
        harness.interference = { [harness] _ in
            count += 1
            guard count == number else { return }
            let other = EntryUpdate(key: Array(key.utf8), value: .store(Array("10".utf8)))
            _ = harness.keyspace.answer(.update(other, concern: .one), at: harness.now)
        }
    }

    @Test("A script looks at its keys once and makes its changes together")
    func requests() {
        let script =
            "redis.call('incr',KEYS[1]) redis.call('incr',KEYS[1]) return redis.call('set',KEYS[2],'x')"

        #expect(evaluate(script, "2", "{t}a", "{t}b") == "+OK\r\n")

        #expect(harness.requests.count == 2)
        #expect(harness.command("MGET {t}a {t}b") == "*2\r\n$1\r\n2\r\n$1\r\nx\r\n")
    }

    @Test(
        "bit.tohex gives at most eight digits, however the width is spelled",
        arguments: [
            ("-2147483648", "000000AB"), ("2^31", "000000AB"), ("3*2^31", "000000AB"),
            ("-2^31-0.4", "000000AB"),
            ("'0x80000000'", "000000AB"), ("2^31-1", "000000ab"), ("nil", "000000ab"), ("-2", "AB"),
            ("2^32+3", "0ab"), ("0", ""),
        ])
    func hexadecimalWidth(width: String, digits: String) {
        #expect(evaluate("return bit.tohex(171,\(width))", "0") == "$\(digits.count)\r\n\(digits)\r\n")
    }

    @Test("A number that a script passes to a command or replies with has the fewest digits")
    func numbers() {
        let script = "redis.call('mset','{t}a',0.1,'{t}b',1e15) return {double=0.7}"

        #expect(evaluate(script, "0") == "$3\r\n0.7\r\n")
        #expect(harness.command("MGET {t}a {t}b") == "*2\r\n$3\r\n0.1\r\n$16\r\n1000000000000000\r\n")
    }

    @Test("A script that changes nothing asks nobody to change anything")
    func readingScript() {
        harness.command("SET a 1")
        #expect(evaluate("return redis.call('get',KEYS[1])", "1", "a") == "$1\r\n1\r\n")
        #expect(harness.requests.count == 2)
    }

    @Test("When somebody changes a key in between, the script runs again with the new value")
    func conflict() {
        interfere(with: "a", before: 2)

        #expect(evaluate("return redis.call('incr',KEYS[1])", "1", "a") == ":11\r\n")
        #expect(harness.command("GET a") == "$2\r\n11\r\n")
    }

    @Test("A key that is only written is not compared")
    func blindWrite() {
        interfere(with: "a", before: 2)

        #expect(evaluate("return redis.call('set',KEYS[1],'1')", "1", "a") == "+OK\r\n")
        #expect(harness.requests.count == 2)
    }

    @Test("A script that has had a conflict on a single node locks its keys, and then succeeds")
    func locksAfterConflicts() throws {
        let node = try LoneNode()
        let (client, rival) = (node.connect(), node.connect())
        var isLocked = false
        client.interference = { request in
            if case .transaction(let transaction, _) = request, transaction.locking != nil { isLocked = true }
            if request.isUpdate, !isLocked { rival.command("INCR a") }
        }

        #expect(client.command("EVAL return·redis.call('incrby',KEYS[1],100) 1 a") == ":101\r\n")
    }

    @Test("A script whose keys others always change gives up and has done nothing")
    func constantConflict() {
        harness.interference = { [harness] _ in
            let other = EntryUpdate(key: Array("a".utf8), value: .edit(.add(1)), expiry: .keep)
            _ = harness.keyspace.answer(.update(other, concern: .one), at: harness.now)
        }

        let reply = evaluate(
            "redis.call('set',KEYS[2],'x') return redis.call('incr',KEYS[1])", "2", "a", "{a}b")

        #expect(reply.hasPrefix("-BUSY others changed the keys 100 times"))
        harness.interference = nil
        #expect(harness.command("EXISTS {a}b") == ":0\r\n")
    }

    @Test("Keys that are not announced are found out")
    func unannouncedKeys() {
        harness.command("SET {t}b 5")

        #expect(evaluate("return redis.call('get',KEYS[1]..'b')", "1", "{t}") == "$1\r\n5\r\n")
    }

    @Test("A node that decides about all keys takes them from any slot, also those that are not announced")
    func severalSlots() throws {
        let harness = SessionHarness(facilities: ClientFacilities(replica: try makeLoneReplica()))
        let script = "return redis.call('incr',KEYS[1]) + redis.call('incr',KEYS[2]) + redis.call('incr','c')"
        let request = "*5\r\n$4\r\nEVAL\r\n$\(script.count)\r\n\(script)\r\n$1\r\n2\r\n$1\r\na\r\n$1\r\nb\r\n"

        #expect(harness.sendRaw(request) == ":3\r\n")

        #expect(harness.command("MGET a b c") == "*3\r\n$1\r\n1\r\n$1\r\n1\r\n$1\r\n1\r\n")
    }

    @Test("The first line of a script may say that it does not write")
    func headers() {
        #expect(evaluate("#!lua flags=no-writes\nreturn redis.call('get',KEYS[1])", "1", "a") == "$-1\r\n")
        #expect(
            evaluate("#!lua flags=no-writes\nreturn redis.call('set',KEYS[1],1)", "1", "a")
                .hasPrefix("-ERR Write commands are not allowed from read-only scripts."))
        #expect(
            evaluate("#!python\nreturn 1", "0") == "-ERR Unexpected engine in script shebang: python\r\n")
        #expect(evaluate("#!lua a=b\nreturn 1", "0") == "-ERR Unknown lua shebang option: a=b\r\n")
        #expect(
            evaluate("#!lua flags=x\nreturn 1", "0") == "-ERR Unexpected flag in script shebang: x\r\n")
    }

    @Test(
        "A script that takes too much ends, whatever it catches, and has done nothing",
        arguments: [
            "while true do end",
            "while true do pcall(function() while true do end end) end",
            "xpcall(function() while true do end end, function() while true do end end)",
            "coroutine.wrap(function() while true do end end)()",
            "return ('a'):rep(1300):find('.-.-.-b')",
            "local s = ('a'):rep(2000000) .. 'b' while true do s:find(s, 2, true) end",
            "local t = {} for i = 1, 100 do t = {t, t} end return t",
            "local t = {} for i = 1, 100 do t = {t, t} end return cjson.encode(t)",
            "local t = {1} for i = 1, 100 do t = {t, t, t, t} end return cmsgpack.pack(t)",
            "return struct.size(('b'):rep(30000000))",
            "cjson.encode_sparse_array(true, 0) return cjson.encode({[2000000000] = 1})",
            "return loadstring(('x=a' .. (' or a'):rep(40000) .. ' '):rep(20))",
            "local s = ('x'):rep(1000000) local t = {} for i = 1, 1000 do t[i] = s end table.sort(t)",
            "while true do pcall(string.rep, 'x', 70000000) end",
            "local t = {} while true do t[#t + 1] = #t .. 'x' end",
        ])
    mutating func limits(loop: String) {
        applyTimeLimit()
        let reply = evaluate("redis.call('set',KEYS[1],1) " + loop, "1", "a")

        #expect(
            reply == "-ERR the script used more than 100 milliseconds\r\n"
                || reply == "-ERR the script used more than 5000000 instructions\r\n"
                || reply == "-ERR the script used more than 67108864 bytes of memory\r\n")
        #expect(harness.command("EXISTS a") == ":0\r\n")
    }

    @Test(
        "What would write beyond the stack is an error",
        arguments: [
            "unpack({}, 0, 2147483647)", "unpack({}, -1, 2147483647)", "unpack({}, -2147483648, 2147483647)",
            "('a'):rep(300000):find(('a?'):rep(300000))", "table.insert({}, -2147483648, 1)",
            "cjson.decode(('['):rep(100000))", "cmsgpack.unpack(('\\145'):rep(100000))",
            "struct.unpack(('b'):rep(20000), ('a'):rep(20000))",
        ])
    func stackLimits(call: String) {
        #expect(evaluate("return \(call)", "0").hasPrefix("-ERR user_script:1: "))
        #expect(evaluate("return 1", "0") == ":1\r\n")
    }

    @Test("Texts that Lua cannot tell apart quickly do not take longer than a script may")
    mutating func similarTexts() {
        applyTimeLimit()
        // Of 64 bytes Lua looks at every third, from the last one on.
        let texts = (0..<30_000).map { number in
            let digits = (0..<20).map { number >> $0 & 1 == 0 ? "aba" : "aca" }
            return digits.joined() + "aaaa"
        }
        let parts = ["EVAL", "return 1", "0"] + texts
        let request = "*\(parts.count)\r\n" + parts.map { "$\($0.utf8.count)\r\n\($0)\r\n" }.joined()

        #expect(harness.sendRaw(request) == "-ERR the script used more than 100 milliseconds\r\n")
    }

    @Test("A script that begins again for each key that it did not announce has no more time for that")
    mutating func timeOfAllRuns() {
        applyTimeLimit()
        // Each key names the next, so that no run finds out more than one.
        for number in 1...200 { harness.command("SET {t}\(number) {t}\(number + 1)") }
        let script =
            "local key = '{t}1' while key do key = redis.call('get', key) for j = 1, 15000 do end end return 1"

        #expect(evaluate(script, "0") == "-ERR the script used more than 100 milliseconds\r\n")
    }

    @Test("A script may take five million instructions")
    func instructions() {
        #expect(evaluate("for i = 1, 4999000 do end return 1", "0") == ":1\r\n")
        #expect(
            evaluate("for i = 1, 5001000 do end return 1", "0")
                == "-ERR the script used more than 5000000 instructions\r\n")
    }

    @Test("A script that runs out of time refuses its whole transaction")
    mutating func timeInTransactions() {
        applyTimeLimit()
        harness.command("MULTI")
        for script in [
            "return redis.call('incr',KEYS[1])", "local s = ('x'):rep(1000000) while true do s:upper() end",
        ] {
            #expect(evaluate(script, "1", "a") == "+QUEUED\r\n")
        }

        #expect(
            harness.command("EXEC")
                == "-EXECABORT Transaction discarded because of: the script used more than 100 milliseconds\r\n"
        )
        #expect(harness.command("EXISTS a") == ":0\r\n")
        #expect(evaluate("return 1", "0") == ":1\r\n")
    }

    @Test(
        "What concerns more than entries cannot be done by a script",
        arguments: ["flushdb", "pubsub numpat", "info"])
    func impossibleCommands(command: String) {
        let arguments = command.split(separator: " ").map { "'\($0)'" }.joined(separator: ",")
        #expect(
            evaluate("return redis.pcall(\(arguments))", "0")
                == "-ERR This Redis command is not allowed from script\r\n")
    }

    @Test("Scripts know the version of Redis that clients are told")
    func version() {
        #expect(
            evaluate("return {redis.REDIS_VERSION, redis.REDIS_VERSION_NUM}", "0")
                == "*2\r\n$5\r\n7.4.0\r\n:\(0x07_04_00)\r\n")
    }

    @Test("Of too many scripts the oldest is forgotten")
    func libraryLimit() {
        let library = ScriptLibrary()
        let scripts = (0...1_000).map { Script(Array("return \($0)".utf8)) }
        for script in scripts { library.insert(script) }

        func find(_ digest: String) -> Script? {
            let bytes = Array(digest.utf8)
            return library.script(withDigest: bytes.span)
        }
        #expect(find(scripts[0].digest) == nil)
        #expect(find(scripts[1].digest.uppercased()) == scripts[1])
        #expect(find(scripts[1_000].digest) == scripts[1_000])
    }

    @Test("A script that was loaded, or is in use, outlasts any number of others", arguments: [false, true])
    func keptScript(isLoaded: Bool) {
        let (library, kept) = (ScriptLibrary(), Script(Array("return 'kept'".utf8)))
        let digest = Array(kept.digest.utf8)
        library.insert(kept)
        if isLoaded { #expect(library.load(kept)) }

        for number in 0..<3_000 {
            library.insert(Script(Array("return \(number)".utf8)))
            if !isLoaded, number % 500 == 0 { _ = library.script(withDigest: digest.span) }
        }

        let found = library.script(withDigest: digest.span)
        #expect(found == kept)
        #expect(library.count == (isLoaded ? 1_001 : 1_000))
    }

    @Test("SCRIPT LOAD is refused once the loaded scripts fill their memory")
    func loadLimit() {
        let library = ScriptLibrary()

        let results = (0..<2).map { library.load(Script([UInt8](repeating: $0, count: 33 << 20))) }

        #expect(results == [true, false])
        #expect(library.count == 1)
    }
}
