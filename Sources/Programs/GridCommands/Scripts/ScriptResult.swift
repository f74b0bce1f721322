import GridCollections
import GridReplication
import GridWire

/// The encoded result of a script that has run at its primary.
///
/// It holds a count of messages; for each message a byte that is 1 for a shard channel, the channel and the content; and then the reply.
struct ScriptResult {
    private let bytes: [UInt8]

    static func bytes(reply: Span<UInt8>, messages: [ChannelMessage]) -> [UInt8] {
        // For the usual short reply, a `WireWriter` would cost twice as much.
        guard !messages.isEmpty || reply.count > 32 else {
            var bytes = [UInt8](repeating: 0, count: reply.count + 1)
            for index in reply.indices { bytes[index + 1] = reply[index] }
            return bytes
        }
        var writer = WireWriter(reservingByteCount: reply.count + 1)
        writer.writeCount(messages.count)
        for message in messages {
            writer.write(UInt8(message.isSharded ? 1 : 0))
            writer.writeCountedBytes(message.channel.span)
            writer.writeCountedBytes(message.content.span)
        }
        writer.writeBytes(reply)
        return writer.takeBytes()
    }

    /// `nil` when the primary has declined the script; it throws when the script or one of its changes has failed.
    init?(_ answer: CacheAnswer, isReadOnly: Bool) throws(CommandError) {
        if case .failed(let failure) = answer { throw CommandError(failure, isUpdate: !isReadOnly) }
        guard let steps = answer.steps else { return nil }
        try OptimisticTransaction.check(steps)
        guard case .found(let entry) = steps[steps.count - 1] else { throw .unreadableResult }
        bytes = entry.value
    }

    /// Whether the entry node has to publish messages for the script.
    var hasMessages: Bool { bytes.first != 0 }

    /// Writes the reply, and returns the messages that the caller must publish.
    func write(to reply: inout RESPWriter) throws(CommandError) -> [ChannelMessage] {
        let bytes = bytes
        var (reader, messages) = (WireReader(bytes.span), [ChannelMessage]())
        do throws(WireError) {
            for _ in 0..<(try reader.readCount(of: "messages", maximum: bytes.count)) {
                let isSharded = try reader.readUInt8() == 1
                messages.append(
                    ChannelMessage(
                        channel: [UInt8](
                            copying: try reader.readCountedBytes("channel", maximum: bytes.count)),
                        content: [UInt8](
                            copying: try reader.readCountedBytes("message", maximum: bytes.count)),
                        isSharded: isSharded))
            }
        } catch {
            throw .unreadableResult
        }
        reply.append(reader.rest)
        return messages
    }
}

extension CommandError {
    fileprivate static var unreadableResult: CommandError {
        CommandError("ERR the script has run, but the reply of its primary cannot be read")
    }
}
