import GridCollections
import GridDeterminism
import GridIdentity
import GridWire

/// The parsed layout of an encoded script call, which holds all that the primary needs to know about the call and its client.
///
///     ┌──────────┬───────────┬──────────┬─────┬──────┬────────┬──────┬───────────┬────────────────────┐
///     │ protocol │ read-only │ database │ TTL │ user │ digest │ code │ key count │ keys and arguments │
///     └──────────┴───────────┴──────────┴─────┴──────┴────────┴──────┴───────────┴────────────────────┘
///
/// The first three fields have 8 bits each, and the protocol is the client's RESP version. The TTL is the
/// default one in milliseconds, as a variable integer, or 0 for none. The user is its ACL rules as text, and
/// the digest is the 40 digits of the script's SHA-1. The code is written as bytes, and so are the keys and
/// arguments, after a count of both together.
struct ScriptCall: Hashable {
    static var digestByteCount: Int { 40 }

    let protocolVersion: RESPVersion
    /// Whether commands that write are refused.
    let isReadOnly: Bool
    let keySpace: KeySpace
    let defaultTimeToLive: Duration?
    /// The range of the user's ACL rules; empty for an unrestricted user.
    let rules: Range<Int>
    let digest: Range<Int>
    let code: Range<Int>
    let keyCount: Int
    /// How many keys and arguments there are together, and where the first begins.
    let textCount: Int
    private let firstText: Int

    /// The bytes of a call whose keys and arguments are those of `request` from the fourth on.
    static func bytes(
        of script: Script, _ request: borrowing RESPRequest, keyCount: Int, isReadOnly: Bool,
        for client: borrowing ClientState
    ) -> [UInt8] {
        var writer = WireWriter(reservingByteCount: script.code.count + request.byteCount + 64)
        writer.write(client.reply.version.rawValue, isReadOnly ? 1 : 0, client.keySpace.number)
        writer.writeCount(client.defaultTimeToLive.map { max(1, Int($0.wholeMilliseconds)) } ?? 0)
        if client.isRestricted {
            writer.writeText((client.user ?? .nobody).rules)
        } else {
            writer.writeCount(0)
        }
        let (digest, code) = (script.digest, script.code)
        writer.writeBytes(digest.utf8.span)
        writer.writeCountedBytes(code.span)
        writer.writeCount(keyCount)
        writer.writeCount(request.count - 3)
        for index in 3..<request.count { writer.writeCountedBytes(request.span(at: index)) }
        return writer.takeBytes()
    }

    /// `nil` unless the bytes are a whole call.
    init?(_ bytes: Span<UInt8>) {
        var reader = WireReader(bytes)
        do throws(WireError) {
            let (version, isReadOnly, space) = (
                try reader.readUInt8(), try reader.readUInt8(), try reader.readUInt8()
            )
            guard let version = RESPVersion(rawValue: version), let space = KeySpace(number: Int64(space))
            else { return nil }
            let milliseconds = try reader.readCount(of: "default TTL", maximum: 1 << 48)
            (protocolVersion, self.isReadOnly, keySpace) = (version, isReadOnly != 0, space)
            defaultTimeToLive = milliseconds == 0 ? nil : .milliseconds(milliseconds)
            rules = try reader.skipText(in: bytes.count)
            digest = rules.upperBound..<rules.upperBound + (try reader.readBytes(Self.digestByteCount).count)
            code = try reader.skipText(in: bytes.count)
            keyCount = try reader.readCount(of: "keys", maximum: bytes.count)
            textCount = try reader.readCount(of: "arguments", maximum: bytes.count)
            firstText = bytes.count - reader.remainingByteCount
            for _ in 0..<textCount { _ = try reader.skipText(in: bytes.count) }
        } catch {
            return nil
        }
        guard keyCount <= textCount else { return nil }
    }

    /// Calls `body` with the range of each key and then each argument; `bytes` must be those that this call was parsed from.
    @inline(__always)
    func forEachText(in bytes: Span<UInt8>, _ body: (_ index: Int, Range<Int>) -> Void) {
        var reader = WireReader(bytes.extracting(droppingFirst: firstText))
        // Reading cannot fail, because the initializer has validated these bytes.
        for index in 0..<textCount { body(index, (try? reader.skipText(in: bytes.count)) ?? 0..<0) }
    }
}

extension WireReader {
    /// Skips a length-prefixed string; returns its range in a buffer of `byteCount` bytes that ends where the reader's bytes end.
    @_lifetime(self: copy self)
    fileprivate mutating func skipText(in byteCount: Int) throws(WireError) -> Range<Int> {
        let count = try readCountedBytes("script text", maximum: remainingByteCount).count
        return byteCount - remainingByteCount - count..<byteCount - remainingByteCount
    }
}
