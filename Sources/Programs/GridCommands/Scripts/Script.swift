private import CGridLua

/// A script of a client, and the digest by which clients name it.
final class Script: Equatable, Sendable {
    let text: [UInt8]
    /// The text as Lua gets it, with a `#!lua` header line turned into a comment.
    let code: [UInt8]
    private let hasHeader: Bool
    /// The SHA-1 digest of the text in lower-case hexadecimal digits.
    let digest: String
    let habits = ScriptHabits()

    init(_ text: [UInt8]) {
        self.text = text
        hasHeader = text.starts(with: "#!".utf8)
        code = hasHeader ? Array("--".utf8) + text.dropFirst(2) : text
        digest = unsafe withUnsafeTemporaryAllocation(of: CChar.self, capacity: 41) { digits in
            unsafe text.withUnsafeBytes { bytes in
                // Safe because the function writes 41 bytes: 40 digits and a terminating zero.
                unsafe cgrid_lua_digest(bytes.baseAddress, bytes.count, digits.baseAddress)
            }
            return String(decoding: unsafe digits.prefix(40).map { UInt8(bitPattern: $0) }, as: UTF8.self)
        }
    }

    static func == (left: Script, right: Script) -> Bool { left.text == right.text }

    /// Whether the first line forbids commands that write.
    ///
    /// Source: redis.io, "Eval scripts with flags".
    var isReadOnly: Bool {
        get throws(CommandError) {
            guard hasHeader else { return false }
            let line = String(decoding: text.dropFirst(2).prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
            let words = line.split(whereSeparator: \.isWhitespace)
            guard words.first == "lua" else {
                throw CommandError("ERR Unexpected engine in script shebang: \(words.first ?? "")")
            }
            var flags: [Substring] = []
            for word in words.dropFirst() {
                guard word.hasPrefix("flags=") else {
                    throw CommandError("ERR Unknown lua shebang option: \(word)")
                }
                flags += word.dropFirst(6).split(separator: ",")
            }
            let known = ["no-writes", "allow-oom", "allow-stale", "no-cluster", "allow-cross-slot-keys"]
            if let flag = flags.first(where: { !known.contains(String($0)) }) {
                throw CommandError("ERR Unexpected flag in script shebang: \(flag)")
            }
            return flags.contains("no-writes")
        }
    }

    /// The compilation error; `nil` if the script compiles.
    var problem: String? {
        var problem = unsafe cgrid_lua_buffer()
        unsafe code.withUnsafeBufferPointer { bytes in
            unsafe cgrid_lua_check(cgrid_lua_text(bytes: bytes.baseAddress, count: bytes.count), &problem)
        }
        // Safe because this function owns the buffer that C filled, and frees it once, after copying it.
        defer { unsafe cgrid_lua_free(&problem) }
        guard unsafe problem.count > 0 else { return nil }
        return String(decoding: unsafe problem.copy, as: UTF8.self)
    }
}
