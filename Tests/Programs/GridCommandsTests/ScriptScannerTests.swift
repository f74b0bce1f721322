import Testing

@testable import GridCommands

@Suite("The proof that a script keeps to its first key")
struct ScriptScannerTests {
    @Test(
        "Usual scripts with one key are proven",
        arguments: [
            "return 1",
            "return redis.call('incr', KEYS[1])",
            #"if redis.call("GET",KEYS[1]) == ARGV[1] then return redis.call("del",KEYS[1]) end return 0"#,
            """
            local key = KEYS[1] -- not redis.call('get', 'other')
            local now = redis.call('TIME')[1]
            --[==[ redis.call(ARGV[1]) ]] ]==]
            redis.call('zadd', key, now, "it's \\" KEYS")
            server.pcall('pexpire', key, ARGV[1])
            redis.call('publish', key, [[_G]])
            return redis.status_reply('OK')
            """,
        ])
    func proven(code: String) { #expect(Script(Array(code.utf8)).usesOnlyFirstKey) }

    @Test(
        "A script that can reach another key is not",
        arguments: [
            "return redis.call('get', ARGV[1])",
            "return redis.call('get', KEYS[2])",
            "return redis.call('get', KEYS[1] .. ':x')",
            "return redis.call('del', KEYS[1], ARGV[1])",
            "return redis.call('rename', KEYS[1], 'b')",
            "return redis.call('sort', KEYS[1], 'by', 'w*')",
            "return redis.call('keys', KEYS[1])",
            "return redis.call(ARGV[1], KEYS[1])",
            "return redis.call('time' and 'get', 'b')",
            "redis.call('select', 1) return redis.call('get', KEYS[1])",
            "KEYS[1] = 'b' return redis.call('get', KEYS[1])",
            "table.insert(KEYS, 1, 'b') return redis.call('get', KEYS[1])",
            "local k = KEYS[1] k = 'b' return redis.call('get', k)",
            "local k = KEYS[1]; redis.call('time') k, x = 'b', 1 return redis.call('get', k)",
            "local k = KEYS[1] .. 'b' return redis.call('get', k)",
            "local k = KEYS[1] and 'b' return redis.call('get', k)",
            "local k = KEYS[1] for _, k in ipairs(ARGV) do redis.call('get', k) end",
            "do local _VERSION = KEYS[1]; end return redis.call('get', _VERSION)",
            "local call = redis.call return call('get', 'b')",
            "return redis['call']('get', 'b')",
            "return _G['re' .. 'dis'].call('get', 'b')",
            "return loadstring(ARGV[1])()",
            "-- note\rreturn redis.call('get', 'b')",
            "local s = '--' return redis.call('get', 'b')",
            #"local s = '\\' return redis.call('get', 'b') --'"#,
        ])
    func unproven(code: String) { #expect(!Script(Array(code.utf8)).usesOnlyFirstKey) }

    @Test(
        "A script above 16 KiB is never proven, and the answer stays the same",
        arguments: [(16_384, true), (16_385, false)])
    func length(byteCount: Int, isProven: Bool) {
        let code = Array("return redis.call('get', KEYS[1])".utf8)
        let script = Script(code + repeatElement(UInt8(ascii: " "), count: byteCount - code.count))

        #expect([script.usesOnlyFirstKey, script.usesOnlyFirstKey] == [isProven, isProven])
    }
}
