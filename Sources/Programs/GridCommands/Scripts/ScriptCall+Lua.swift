private import CGridLua

extension ScriptCall {
    /// How a script came to its end.
    enum Outcome: Hashable {
        /// The script finished: its changes count, and its reply or error was written.
        case replied
        /// A command could not be carried out yet.
        case interrupted
        /// A limit stopped the script, with this error message; none of its changes count.
        case refused([UInt8])
    }

    /// A command that a script calls, and the way back for its reply.
    @safe struct Command {
        // Memory safety: Lua owns all this memory, and keeps it alive for the duration of the command.
        fileprivate let arguments: UnsafeBufferPointer<cgrid_lua_text>
        fileprivate let weight: UnsafeMutablePointer<Int>
        fileprivate let reply: UnsafeMutablePointer<cgrid_lua_buffer>
        /// The version of the protocol that the script has chosen.
        let version: RESPVersion

        /// Overwrites `request` with this command, reusing the request's memory.
        func spell(into request: inout RESPRequest) {
            request.buffer.removeAll(keepingCapacity: request.buffer.capacity <= 64 << 10)
            request.removeArguments()
            for index in unsafe arguments.indices {
                let (start, text) = unsafe (request.buffer.count, arguments[index])
                unsafe request.buffer.append(
                    contentsOf: UnsafeBufferPointer(start: text.bytes, count: text.count))
                request.append(argument: start..<request.buffer.count)
            }
        }

        /// Passes the reply to Lua, with the ``Workspace/weight`` of the run so far, which extends the script's time limit.
        func answer(_ bytes: Span<UInt8>, weight: Int) -> Bool {
            unsafe self.weight.pointee = weight
            return unsafe bytes.withUnsafeBytes {
                unsafe cgrid_lua_append(reply, $0.baseAddress, $0.count) != 0
            }
        }
    }

    /// The context that the C code passes back to Swift when the script calls a command.
    private struct Caller {
        let carryOut: (Command) -> Bool
    }

    /// Runs the script that was read from `bytes`, and adds its processor time to `nanoseconds`.
    ///
    /// `carryOut` returns `false` to interrupt it. A node that has to keep its replies short gives the script less memory too.
    func run(
        _ bytes: Span<UInt8>, speaking version: RESPVersion, as redisVersion: String, seed: UInt64,
        timeLimitInMilliseconds: Int32, maximumReplyByteCount: Int, nanoseconds: inout Int,
        replyingTo writer: inout RESPWriter, carryOut: (Command) -> Bool
    ) -> Outcome {
        var reply = unsafe cgrid_lua_buffer()
        defer { unsafe cgrid_lua_free(&reply) }
        // Safe because all pointers stay valid during the call, and only this thread uses them.
        let outcome = withoutActuallyEscaping(carryOut) { carryOut in
            var caller = Caller(carryOut: carryOut)
            return unsafe withUnsafeMutablePointer(to: &caller) { caller in
                unsafe redisVersion.withCString { redisVersion in
                    unsafe withTask(in: bytes) { task in
                        unsafe (task.protocol_version, task.redis_version, task.seed) = (
                            Int32(version.rawValue), redisVersion, seed
                        )
                        unsafe task.time_limit_in_milliseconds = timeLimitInMilliseconds
                        unsafe task.memory_limit = min(
                            max(maximumReplyByteCount, 8 << 20), CGRID_LUA_MEMORY_LIMIT)
                        unsafe task.context = UnsafeMutableRawPointer(caller)
                        return unsafe cgrid_lua_run(&task, &nanoseconds, &reply)
                    }
                }
            }
        }
        if outcome == CGRID_LUA_ENDED { return .interrupted }
        guard outcome == CGRID_LUA_REPLIED else { return .refused(unsafe reply.copy) }
        writer.append(unsafe UnsafeBufferPointer(start: reply.bytes, count: reply.count).span)
        return .replied
    }

    private func withTask(in bytes: Span<UInt8>, _ body: (inout cgrid_lua_task) -> Int32) -> Int32 {
        func call(with texts: UnsafeMutableBufferPointer<cgrid_lua_text>) -> Int32 {
            unsafe bytes.withUnsafeBufferPointer { buffer in
                func text(_ range: Range<Int>) -> cgrid_lua_text {
                    unsafe cgrid_lua_text(
                        bytes: buffer.baseAddress?.advanced(by: range.lowerBound), count: range.count)
                }
                forEachText(in: unsafe buffer.span) { unsafe texts[$0] = text($1) }
                var task = unsafe cgrid_lua_task(
                    script: text(code), digest: text(digest), keys: texts.baseAddress, key_count: keyCount,
                    arguments: texts.baseAddress?.advanced(by: keyCount),
                    argument_count: textCount - keyCount,
                    seed: 0, protocol_version: 0, redis_version: nil, time_limit_in_milliseconds: 0,
                    memory_limit: 0,
                    spell: { number, digits in
                        let text = DoubleSpelling.text(of: number).utf8
                        // Safe because the caller has that much room, and the buffer takes no more.
                        let room = unsafe UnsafeMutableRawBufferPointer(
                            start: digits, count: Int(CGRID_LUA_NUMBER_ROOM))
                        unsafe room.copyBytes(from: text)
                        return text.count
                    },
                    command: { context, arguments, count, speaksThree, weight, reply in
                        guard let context = unsafe context, let weight = unsafe weight,
                            let reply = unsafe reply
                        else { return 0 }
                        let command = unsafe Command(
                            arguments: UnsafeBufferPointer(start: arguments, count: count), weight: weight,
                            reply: reply,
                            version: speaksThree != 0 ? .three : .two)
                        return unsafe context.assumingMemoryBound(to: Caller.self).pointee.carryOut(command)
                            ? 1 : 0
                    }, context: nil)
                return unsafe body(&task)
            }
        }
        // A constant capacity lets the compiler allocate on the stack.
        return textCount <= 32
            ? unsafe withUnsafeTemporaryAllocation(of: cgrid_lua_text.self, capacity: 32, call)
            : unsafe withUnsafeTemporaryAllocation(of: cgrid_lua_text.self, capacity: textCount, call)
    }
}

extension cgrid_lua_buffer {
    /// Memory safety: the bytes are those that C has appended.
    var copy: [UInt8] { unsafe Array(UnsafeBufferPointer(start: bytes, count: count)) }
}
