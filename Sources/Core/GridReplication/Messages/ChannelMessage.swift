private import GridCollections
package import GridWire

/// A message to whoever listens to a channel at the moment; it is not kept.
package struct ChannelMessage: Hashable, Sendable {
    package var channel: [UInt8]
    package var content: [UInt8]
    /// The same for all members that tell of one event, so that a node passes only the first of them on; `nil` for any other message.
    package var identity: UInt64?
    /// Shard channels have names of their own, and no pattern matches them; the kind of the frame tells it.
    package var isSharded: Bool

    package init(channel: [UInt8], content: [UInt8], identity: UInt64? = nil, isSharded: Bool = false) {
        self.isSharded = isSharded
        self.identity = identity
        self.channel = channel
        self.content = content
    }
}

extension WireWriter {
    package mutating func write(_ message: ChannelMessage) {
        writeCountedBytes(message.channel.span)
        writeCountedBytes(message.content.span)
        if let identity = message.identity { write(identity) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    package mutating func readChannelMessage(isSharded: Bool = false) throws(WireError) -> ChannelMessage {
        let channel = [UInt8](copying: try readCountedBytes("channel", maximum: Int(UInt32.max)))
        let content = [UInt8](copying: try readCountedBytes("message", maximum: Int(UInt32.max)))
        return ChannelMessage(
            channel: channel, content: content, identity: remainingByteCount > 0 ? try readUInt64() : nil,
            isSharded: isSharded)
    }
}
