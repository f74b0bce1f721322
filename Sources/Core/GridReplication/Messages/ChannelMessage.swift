/// A message to the current subscribers of a channel; it is not stored.
package struct ChannelMessage: Hashable, Sendable {
    package var channel: [UInt8]
    package var content: [UInt8]
    /// Identifies an `expired` event, which several members report, so that a node delivers it once; `nil` for any other message.
    package var identity: UInt64?
    /// Whether the channel is a shard channel, which no pattern matches.
    package var isSharded: Bool

    package init(channel: [UInt8], content: [UInt8], identity: UInt64? = nil, isSharded: Bool = false) {
        self.isSharded = isSharded
        self.identity = identity
        self.channel = channel
        self.content = content
    }
}
