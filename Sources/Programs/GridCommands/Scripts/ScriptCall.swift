private import CGridLua

/// A script with what a client gives it.
final class ScriptCall: Sendable {
    let script: Script
    let keys: [[UInt8]]
    let arguments: [[UInt8]]
    /// Whether commands that write are refused.
    let isReadOnly: Bool

    init(script: Script, keys: [[UInt8]], arguments: [[UInt8]], isReadOnly: Bool) {
        self.script = script
        self.keys = keys
        self.arguments = arguments
        self.isReadOnly = isReadOnly
    }

    /// How a script came to its end.
    enum Outcome: Hashable {
        /// What it did counts, and its reply or error is written.
        case replied
        /// A command could not be carried out yet.
        case interrupted
        /// It was ended by a limit, which these words name, and nothing that it did counts.
        case refused([UInt8])
    }

    /// Carries out one command and hands its reply over, in the version that the script has chosen; `false` interrupts the script.
    ///
    /// It also tells the ``Workspace/weight`` of the run so far, which earns it more time.
    typealias Command = (
        RESPRequest, _ speaksThree: Bool, _ usedKeyCount: inout Int, _ reply: (Span<UInt8>) -> Bool
    ) -> Bool

    /// Runs the script for `client`.
    func run(for client: inout ClientState, command: Command) -> Outcome {
        withoutActuallyEscaping(command) { command in
            let caller = Caller(command)
            var reply = unsafe cgrid_lua_buffer()
            defer { unsafe cgrid_lua_free(&reply) }
            let outcome = unsafe withTexts { texts in
                unsafe run(texts, &client, caller, &reply)
            }
            if outcome == CGRID_LUA_ENDED { return .interrupted }
            guard outcome == CGRID_LUA_REPLIED else { return .refused(unsafe reply.copy) }
            client.reply.append(unsafe UnsafeBufferPointer(start: reply.bytes, count: reply.count).span)
            return .replied
        }
    }

    /// `texts` are those of the script, its keys and its arguments, which stay where they are during the call.
    private func run(
        _ texts: UnsafeBufferPointer<cgrid_lua_text>, _ client: inout ClientState, _ caller: Caller,
        _ reply: inout cgrid_lua_buffer
    ) -> Int32 {
        let redisVersion = client.configuration.advertisedRedisVersion
        return unsafe script.digest.withCString { digest in
            unsafe redisVersion.withCString { redisVersion in
                // The caller lives until the call returns, and is used by this thread alone.
                var task = unsafe cgrid_lua_task(
                    script: texts[0], digest: digest, keys: texts.baseAddress?.advanced(by: 1),
                    key_count: keys.count, arguments: texts.baseAddress?.advanced(by: 1 + keys.count),
                    argument_count: arguments.count, protocol_version: Int32(client.reply.version.rawValue),
                    redis_version: redisVersion,
                    command: { context, arguments, count, speaksThree, keyCount, reply in
                        guard let context = unsafe context, let keyCount = unsafe keyCount,
                            let reply = unsafe reply
                        else { return 0 }
                        let caller = unsafe Unmanaged<Caller>.fromOpaque(context).takeUnretainedValue()
                        let texts = unsafe UnsafeBufferPointer(start: arguments, count: count)
                        let isAnswered = unsafe caller.command(
                            RESPRequest(texts), speaksThree != 0, &keyCount.pointee
                        ) {
                            bytes in
                            unsafe bytes.withUnsafeBytes {
                                unsafe cgrid_lua_append(reply, $0.baseAddress, $0.count) != 0
                            }
                        }
                        return isAnswered ? 1 : 0
                    }, context: Unmanaged.passUnretained(caller).toOpaque())
                return withExtendedLifetime(caller) {
                    unsafe cgrid_lua_run(&task, &client.scriptNanoseconds, &reply)
                }
            }
        }
    }

    /// Calls `body` with the places of the script, its keys and its arguments.
    private func withTexts(_ body: (UnsafeBufferPointer<cgrid_lua_text>) -> Int32) -> Int32 {
        // One block for keys and arguments, so that no array needs to be held in place on its own.
        var block = keys.first ?? []
        for key in keys.dropFirst() { block += key }
        for argument in arguments { block += argument }
        let count = 1 + keys.count + arguments.count
        return unsafe script.code.withUnsafeBufferPointer { code in
            unsafe block.withUnsafeBufferPointer { bytes in
                unsafe Self.withRoom(forTextCount: count) { texts in
                    unsafe texts[0] = cgrid_lua_text(bytes: code.baseAddress, count: code.count)
                    var offset = 0
                    for index in 0..<count - 1 {
                        let byteCount =
                            index < keys.count ? keys[index].count : arguments[index - keys.count].count
                        unsafe texts[1 + index] = cgrid_lua_text(
                            bytes: bytes.baseAddress?.advanced(by: offset), count: byteCount)
                        offset += byteCount
                    }
                    return unsafe body(UnsafeBufferPointer(rebasing: texts[..<count]))
                }
            }
        }
    }

    /// Room of a fixed size is on the stack.
    private static func withRoom(
        forTextCount count: Int, _ body: (UnsafeMutableBufferPointer<cgrid_lua_text>) -> Int32
    ) -> Int32 {
        guard count > 32 else {
            return unsafe withUnsafeTemporaryAllocation(of: cgrid_lua_text.self, capacity: 32, body)
        }
        return unsafe withUnsafeTemporaryAllocation(of: cgrid_lua_text.self, capacity: count, body)
    }
}

/// What C hands back when a script wants a command.
private final class Caller {
    let command: ScriptCall.Command

    init(_ command: @escaping ScriptCall.Command) { self.command = command }
}

extension RESPRequest {
    /// Memory safety: the bytes are Lua's, which keeps them during the command.
    fileprivate init(_ texts: UnsafeBufferPointer<cgrid_lua_text>) {
        self.init()
        buffer.reserveCapacity(unsafe texts.reduce(0) { unsafe $0 + $1.count })
        ranges.reserveCapacity(texts.count)
        for index in texts.indices {
            let start = buffer.count
            unsafe buffer.append(
                contentsOf: UnsafeBufferPointer(start: texts[index].bytes, count: texts[index].count))
            append(argument: start..<buffer.count)
        }
    }
}

extension cgrid_lua_buffer {
    /// Memory safety: the bytes are those that C has appended.
    var copy: [UInt8] { unsafe Array(UnsafeBufferPointer(start: bytes, count: count)) }
}
