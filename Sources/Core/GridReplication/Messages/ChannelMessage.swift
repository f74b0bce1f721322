private import GridCollections
package import GridWire

/// A message to the current subscribers of a channel; it is not stored.
///
/// On the wire it is the channel and the content, each as bytes, and optionally the ``identity`` in 64 bits.
package struct ChannelMessage: Hashable, Sendable {
    package var channel: [UInt8]
    package var content: [UInt8]
    /// Identifies an `expired` event, which several members report, so that a node delivers it once; `nil` for any other message.
    package var identity: UInt64?
    /// Whether the channel is a shard channel, which no pattern matches; on the wire, the kind of the frame says so.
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
