import GridCollections
import GridDeterminism
import GridIdentity
import GridReplication
import GridWire

/// A script on its way to the primary of its keys, with what it needs to know of its client.
///
///     ┌──────────┬───────────┬──────────┬─────┬──────┬──────┬──────┬──────┬───────────┐
///     │ protocol │ read-only │ database │ TTL │ seed │ user │ text │ keys │ arguments │
///     └──────────┴───────────┴──────────┴─────┴──────┴──────┴──────┴──────┴───────────┘
struct ForwardedScript: Hashable {
    /// What comes back.
    struct Result: Hashable {
        /// What the node of the client is to publish.
        var messages: [ChannelMessage] = []
        var reply: [UInt8] = []
    }

    let protocolVersion: RESPVersion
    let isReadOnly: Bool
    let keySpace: KeySpace
    let defaultTimeToLive: Duration?
    let seed: UInt64
    /// The rules of the user; empty for one who may do everything.
    let rules: [UInt8]
    let text: [UInt8]
    let keys: [[UInt8]]
    let arguments: [[UInt8]]
}

extension ForwardedScript {
    /// A longer one runs where its client is.
    static var maximumByteCount: Int { 1 << 20 }

    init(_ call: ScriptCall, of client: inout ClientState) {
        self.init(
            protocolVersion: client.reply.version, isReadOnly: call.isReadOnly, keySpace: client.keySpace,
            defaultTimeToLive: client.defaultTimeToLive, seed: client.random.next(),
            rules: client.isRestricted ? Array((client.user ?? .nobody).rules.utf8) : [],
            text: call.script.text,
            keys: call.keys, arguments: call.arguments)
    }

    /// `nil` unless the bytes are a whole script.
    init?(_ bytes: [UInt8]) {
        var reader = WireReader(bytes.span)
        do throws(WireError) {
            let (version, isReadOnly, space) = (
                try reader.readUInt8(), try reader.readUInt8(), try reader.readUInt8()
            )
            guard let version = RESPVersion(rawValue: .init(version)),
                let space = KeySpace(number: Int64(space))
            else { return nil }
            let milliseconds = try reader.readCount(of: "default TTL", maximum: 1 << 48)
            self.init(
                protocolVersion: version, isReadOnly: isReadOnly != 0, keySpace: space,
                defaultTimeToLive: milliseconds == 0 ? nil : .milliseconds(milliseconds),
                seed: try reader.readUInt64(), rules: try reader.readString(), text: try reader.readString(),
                keys: try reader.readStrings(), arguments: try reader.readStrings())
        } catch {
            return nil
        }
    }

    var bytes: [UInt8] {
        var writer = WireWriter(reservingByteCount: text.count + 256)
        writer.write(UInt8(protocolVersion.rawValue))
        writer.write(UInt8(isReadOnly ? 1 : 0))
        writer.write(keySpace.number)
        writer.writeCount(defaultTimeToLive.map { max(1, Int($0.wholeMilliseconds)) } ?? 0)
        writer.write(seed)
        writer.writeCountedBytes(rules.span)
        writer.writeCountedBytes(text.span)
        writer.write(strings: keys)
        writer.write(strings: arguments)
        return writer.takeBytes()
    }
}

extension ForwardedScript.Result {
    init?(_ bytes: [UInt8]) {
        var reader = WireReader(bytes.span)
        // Whoever has sent it is told by the caller.
        guard let parts = try? reader.readStrings(), !parts.count.isMultiple(of: 2) else { return nil }
        self.init(
            messages: stride(from: 1, to: parts.count, by: 2).map {
                ChannelMessage(channel: parts[$0], content: parts[$0 + 1])
            }, reply: parts[0])
    }

    var bytes: [UInt8] {
        var writer = WireWriter(reservingByteCount: reply.count + 16)
        writer.write(strings: [reply] + messages.flatMap { [$0.channel, $0.content] })
        return writer.takeBytes()
    }
}

extension WireWriter {
    fileprivate mutating func write(strings: [[UInt8]]) {
        writeCount(strings.count)
        for string in strings { writeCountedBytes(string.span) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    fileprivate mutating func readString() throws(WireError) -> [UInt8] {
        [UInt8](copying: try readCountedBytes("script text", maximum: remainingByteCount))
    }

    @_lifetime(self: copy self)
    fileprivate mutating func readStrings() throws(WireError) -> [[UInt8]] {
        var strings: [[UInt8]] = []
        for _ in 0..<(try readCount(of: "script arguments", maximum: remainingByteCount)) {
            strings.append(try readString())
        }
        return strings
    }
}
