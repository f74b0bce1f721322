private import GridCollections
package import GridWire

/// A place in the sequence of the messages that one process has published.
package struct MessagePosition: Hashable, Sendable {
    /// Identifies the process.
    package let stream: UInt64
    package let number: UInt64

    package init(stream: UInt64, number: UInt64) { (self.stream, self.number) = (stream, number) }
}

/// A published message on its way to one member.
package struct NumberedMessage: Hashable, Sendable {
    /// The ``reportNumber`` of a message that is for all subscriptions, however new.
    package static let anyReport = UInt64.max

    /// Its place in the publisher's sequence; a member that does not get every message sees gaps.
    package let number: UInt64
    /// The receiver's ``ClientReport`` by which the publisher counted the subscribers; later subscriptions do not get it.
    package let reportNumber: UInt64
    package let message: ChannelMessage

    package init(number: UInt64, reportNumber: UInt64, message: ChannelMessage) {
        (self.number, self.reportNumber, self.message) = (number, reportNumber, message)
    }
}

/// The next messages of one member for another, and perhaps its report about its own subscribers.
///
/// On the wire it is the stream in 64 bits; a count, and for each message its number and its report number in 64 bits each, a
/// byte of flags (1 is sharded, 2 an identity follows), the identity in 64 bits, and the channel and the content as bytes; and
/// optionally a ``ClientReport``.
package struct MessageBatch: Hashable, Sendable {
    package static let maximumCount = 65_536

    package let stream: UInt64
    package var messages: [NumberedMessage] = []
    package var report: ClientReport?

    package init(stream: UInt64) { self.stream = stream }
}

/// The answer to a ``MessageBatch``.
///
/// On the wire it is a byte of flags (1 has arrived, 2 has subscribers, 4 a position follows), and the stream and the number of
/// the position in 64 bits each.
package struct MessageReceipt: Hashable, Sendable {
    /// The answer of a member that cannot pass the batch on.
    package static let unreachable = MessageReceipt(hasArrived: false, hasSubscribers: false, counted: nil)

    package let hasArrived: Bool
    /// Whether anything subscribes to any channel at the receiver.
    package let hasSubscribers: Bool
    /// The last message for which the receiver has counted the sender's subscribers; `nil` unless it has taken a report.
    package let counted: MessagePosition?

    package init(hasArrived: Bool = true, hasSubscribers: Bool, counted: MessagePosition?) {
        (self.hasArrived, self.hasSubscribers, self.counted) = (hasArrived, hasSubscribers, counted)
    }
}

extension WireWriter {
    package mutating func write(_ batch: MessageBatch) {
        write(batch.stream)
        writeCount(batch.messages.count)
        for numbered in batch.messages {
            let message = numbered.message
            write(numbered.number, numbered.reportNumber)
            write(UInt8((message.isSharded ? 1 : 0) | (message.identity == nil ? 0 : 2)))
            if let identity = message.identity { write(identity) }
            writeCountedBytes(message.channel.span)
            writeCountedBytes(message.content.span)
        }
        if let report = batch.report { write(report) }
    }

    package mutating func write(_ receipt: MessageReceipt) {
        let flags = [receipt.hasArrived, receipt.hasSubscribers, receipt.counted != nil]
        write(flags.reversed().reduce(UInt8(0)) { $0 << 1 | ($1 ? 1 : 0) })
        if let counted = receipt.counted { write(counted.stream, counted.number) }
    }
}

extension MessageBatch {
    package static func read(from reader: inout WireReader) throws(WireError) -> MessageBatch {
        var batch = MessageBatch(stream: try reader.readUInt64())
        for _ in 0..<(try reader.readCount(of: "messages", maximum: MessageBatch.maximumCount)) {
            let (number, reportNumber, flags) = (
                try reader.readUInt64(), try reader.readUInt64(), try reader.readUInt8()
            )
            let identity = flags & 2 != 0 ? try reader.readUInt64() : nil
            let channel = [UInt8](copying: try reader.readCountedBytes("channel", maximum: Int(UInt32.max)))
            let content = [UInt8](copying: try reader.readCountedBytes("message", maximum: Int(UInt32.max)))
            let message = ChannelMessage(
                channel: channel, content: content, identity: identity, isSharded: flags & 1 != 0)
            batch.messages.append(
                NumberedMessage(number: number, reportNumber: reportNumber, message: message))
        }
        if reader.remainingByteCount > 0 { batch.report = try ClientReport.read(from: &reader) }
        return batch
    }
}

extension MessageReceipt {
    package static func read(from reader: inout WireReader) throws(WireError) -> MessageReceipt {
        let flags = try reader.readUInt8()
        let counted =
            flags & 4 != 0
            ? MessagePosition(stream: try reader.readUInt64(), number: try reader.readUInt64()) : nil
        return MessageReceipt(hasArrived: flags & 1 != 0, hasSubscribers: flags & 2 != 0, counted: counted)
    }
}
