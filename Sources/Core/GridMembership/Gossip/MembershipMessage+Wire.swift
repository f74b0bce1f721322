import GridDeterminism
import GridIdentity
package import GridWire

// A message is a byte for its kind and then three areas, each preceded by its byte count, so that a later version
// can append fields to any of them and this one skips what it does not know:
//
//      ┌──────┬────────┬─────────┬───────────────────────┬─ ─ ─ ─
//      │ kind │ sender │ content │ claims: claim claim … │ later
//      └──────┴────────┴─────────┴───────────────────────┴─ ─ ─ ─
//
// The sender is a claim, and each claim in the third area is preceded by its byte count too. A claim has:
//
//      node, address
//      state                 8 bits: a `MemberState`
//      incarnation           variable integer
//      zone, weight          text, 16 bits
//      time since departure  variable integer, in seconds
//      accusers              8 bits
//      trial                 8 bits: the relapse count; the highest bit is set while the member is on trial
//      capabilities          variable integer; absent when none are known
//
// The content depends on the kind. A sequence number has 32 bits, and the fingerprint of a view 128.
//
//      1     sequence number
//      2     sequence number, fingerprint, and the number of live members in 32 bits
//      3     sequence number, node, address, and milliseconds as a variable integer
//      4, 7  nothing
//      5     fingerprint, a count, and 64 bits for each part of the view
//      6     the number of parts in 16 bits, a count, and 64-bit words with a bit for each part that differs
//      8     the sequence number of the ping request
//      9     the same, and a byte that is 1 if a connection was refused

extension MembershipMessage.Content {
    /// The first byte of a message.
    enum Kind: UInt8, CaseIterable {
        case ping = 1
        case acknowledgement = 2
        case pingRequest = 3
        case gossip = 4
        case pushPullRequest = 5
        case pushPullReply = 6
        case pushPullRemainder = 7
        case relayedAcknowledgement = 8
        case negativeAcknowledgement = 9
    }

    var kind: Kind {
        switch self {
        case .ping: .ping
        case .acknowledgement: .acknowledgement
        case .pingRequest: .pingRequest
        case .relayedAcknowledgement: .relayedAcknowledgement
        case .negativeAcknowledgement: .negativeAcknowledgement
        case .gossip: .gossip
        case .pushPullRequest: .pushPullRequest
        case .pushPullReply: .pushPullReply
        case .pushPullRemainder: .pushPullRemainder
        }
    }
}

extension MembershipMessage {
    /// Whether the receiver of an encoded message answers it.
    package static func expectsAnswer(_ payload: Span<UInt8>) -> Bool {
        guard !payload.isEmpty, let kind = Content.Kind(rawValue: payload[0]) else { return false }
        return switch kind {
        case .ping, .pingRequest, .pushPullRequest: true
        case .acknowledgement, .gossip, .relayedAcknowledgement, .negativeAcknowledgement, .pushPullReply,
            .pushPullRemainder:
            false
        }
    }

    /// Reads a message; `nil` when its kind is one that only a newer version knows.
    ///
    /// Members that `table` holds with the same description are copied from it instead of being decoded in full.
    package static func decode(
        _ payload: Span<UInt8>, knowing table: MemberTable? = nil
    ) throws(WireError) -> MembershipMessage? {
        guard payload.count <= maximumByteCount else {
            throw .limitExceeded(
                field: "membership message", value: UInt64(payload.count), maximum: UInt64(maximumByteCount))
        }
        var reader = WireReader(payload)
        guard let kind = Content.Kind(rawValue: try reader.readUInt8()) else { return nil }
        var area = WireReader(try reader.readCountedBytes("sender", maximum: maximumByteCount))
        let sender = try area.readMemberClaim(knowing: table).member
        guard sender.state != .suspect, sender.state != .deaf else {
            throw .invalidValue(field: "sender state", value: UInt64(sender.state.rawValue))
        }
        area = WireReader(try reader.readCountedBytes("content", maximum: maximumByteCount))
        let content = try area.readContent(of: kind)
        area = WireReader(try reader.readCountedBytes("claims", maximum: maximumByteCount))
        var claims: [MemberClaim] = []
        while area.remainingByteCount > 0 {
            var claim = WireReader(try area.readCountedBytes("claim", maximum: maximumByteCount))
            claims.append(try claim.readMemberClaim(knowing: table))
        }
        return MembershipMessage(sender: sender, content: content, claims: claims)
    }

    /// The bytes of the message.
    package func encoded() -> [UInt8] {
        var writer = ClaimsWriter()
        for claim in claims {
            let fits = writer.append(claim, byteLimit: Self.maximumByteCount)
            precondition(fits, "\(claims.count) claims exceed the largest message")
        }
        return Self.encoded(sender: sender.encodedAsSender, content, writer)
    }

    /// Assembles a message from an already encoded sender and claims, which the caller can reuse.
    static func encoded(sender: [UInt8], _ content: Content, _ claims: ClaimsWriter) -> [UInt8] {
        // The counts before the areas have three bytes at most, and most contents fit into 40.
        var message = WireWriter(reservingByteCount: sender.count + claims.byteCount + 48)
        message.write(content.kind.rawValue)
        message.writeCountedBytes(sender.span)
        message.write(content)
        message.writeCountedBytes(claims.claims.span)
        return message.takeBytes()
    }
}

/// A reusable buffer that encodes the claims of one message, up to a size limit.
struct ClaimsWriter: Sendable {
    private(set) var claims = WireWriter()
    private var scratch = WireWriter()

    var byteCount: Int { claims.count }
    var bytes: [UInt8] { claims.bytes }

    /// Adds `claim`; does nothing and returns `false` when more than `byteLimit` bytes would be taken.
    ///
    /// The first claim is added whatever its size, or a long one would never be sent and would block the updates behind it.
    mutating func append(_ claim: MemberClaim, byteLimit: Int) -> Bool {
        scratch.removeAll()
        scratch.write(claim)
        // The claim's length prefix takes up to four bytes.
        guard byteCount == 0 || byteCount + scratch.count + 4 <= byteLimit else { return false }
        let encoded = scratch
        claims.writeCountedBytes(encoded.span)
        return true
    }

    mutating func removeAll() {
        claims.removeAll()
    }
}

extension Member {
    /// The area of a message in which its sender introduces itself.
    var encodedAsSender: [UInt8] {
        var writer = WireWriter(reservingByteCount: 64)
        writer.write(MemberClaim(self))
        return writer.takeBytes()
    }
}

extension WireWriter {
    /// The bit in the byte of the relapse count that marks a quarantined member.
    fileprivate static let trialBit: UInt8 = 0x80

    fileprivate mutating func write(_ claim: MemberClaim) {
        let member = claim.member
        write(member.id)
        write(member.address)
        write(member.state.rawValue)
        writeVariableInteger(member.incarnation)
        writeText(member.zone)
        write(member.weight)
        writeVariableInteger(claim.secondsSinceDeparture)
        write(claim.accuserCount)
        write(member.relapseCount | (member.isOnTrial ? Self.trialBit : 0))
        if !member.capabilities.isEmpty { writeVariableInteger(member.capabilities.rawValue) }
    }

    /// Writes the content after its byte count.
    fileprivate mutating func write(_ content: MembershipMessage.Content) {
        switch content {
        case .ping(let sequence), .relayedAcknowledgement(let sequence):
            writeCount(4)
            write(sequence)
        case .acknowledgement(let sequence, let view, let liveMemberCount):
            writeCount(24)
            write(sequence)
            write(view.high)
            write(view.low)
            write(UInt32(liveMemberCount))
        case .negativeAcknowledgement(let sequence, let wasRefused):
            writeCount(5)
            write(sequence)
            write(UInt8(wasRefused ? 1 : 0))
        case .gossip, .pushPullRemainder:
            writeCount(0)
        case .pingRequest(let sequence, let target, let address, let nackTimeout):
            var area = WireWriter(reservingByteCount: 64)
            area.write(sequence)
            area.write(target)
            area.write(address)
            area.writeVariableInteger(nackTimeout.wholeMilliseconds)
            writeCountedBytes(area.span)
        case .pushPullRequest(let view, let parts):
            var area = WireWriter(reservingByteCount: 24 + parts.count * 8)
            area.write(view.high)
            area.write(view.low)
            area.write(parts)
            writeCountedBytes(area.span)
        case .pushPullReply(let differing):
            var area = WireWriter(reservingByteCount: 40)
            area.write(UInt16(differing.partCount))
            area.write(differing.words)
            writeCountedBytes(area.span)
        }
    }

    private mutating func write(_ words: [UInt64]) {
        writeCount(words.count)
        for word in words { write(word) }
    }
}

extension WireReader {
    @_lifetime(self: copy self)
    fileprivate mutating func readMemberClaim(
        knowing table: MemberTable?
    ) throws(WireError) -> MemberClaim {
        var claim = MemberClaim(try readMember(knowing: table))
        claim.secondsSinceDeparture = try readVariableInteger()
        claim.accuserCount = try readUInt8()
        let trial = try readUInt8()
        claim.member.relapseCount = trial & ~WireWriter.trialBit
        claim.member.isOnTrial = trial & WireWriter.trialBit != 0
        if remainingByteCount > 0 {
            claim.member.capabilities.formUnion(Capabilities(rawValue: try readVariableInteger()))
        }
        return claim
    }

    /// Reads the description of a member.
    ///
    /// Almost always `table` already has the same description. Then only the state and incarnation are taken from the
    /// message, and no strings are allocated.
    @_lifetime(self: copy self)
    fileprivate mutating func readMember(knowing table: MemberTable?) throws(WireError) -> Member {
        var reader = self
        let name = try reader.readCountedBytes("node name", maximum: 255)
        guard let table, let place = table.place(named: name) else { return try readUnknownMember() }
        let known = table[place].member
        let epoch = try reader.readUInt64()
        let host = try reader.readCountedBytes("host", maximum: 255)
        let port = try reader.readUInt16()
        guard epoch == known.id.epoch, port == known.address.port, known.address.host.hasBytes(host) else {
            return try readUnknownMember()
        }
        let state = try reader.readState()
        let incarnation = try reader.readIncarnation()
        let zone = try reader.readCountedBytes("zone", maximum: Member.maximumZoneByteCount)
        guard known.zone.hasBytes(zone), try reader.readUInt16() == known.weight else {
            return try readUnknownMember()
        }
        self = reader
        var member = known
        member.state = state
        member.incarnation = incarnation
        return member
    }

    @_lifetime(self: copy self)
    private mutating func readUnknownMember() throws(WireError) -> Member {
        let id = try readNodeID()
        let address = try readNodeAddress()
        let state = try readState()
        let incarnation = try readIncarnation()
        let zone = try readText("zone", maximumByteCount: Member.maximumZoneByteCount)
        let weight = try readUInt16()
        guard weight >= 1 else { throw .invalidValue(field: "weight", value: UInt64(weight)) }
        return Member(
            id: id, address: address, state: state, incarnation: incarnation, zone: zone, weight: weight)
    }

    @_lifetime(self: copy self)
    private mutating func readState() throws(WireError) -> MemberState {
        let rawState = try readUInt8()
        guard let state = MemberState(rawValue: rawState) else {
            throw .invalidValue(field: "member state", value: UInt64(rawState))
        }
        return state
    }

    @_lifetime(self: copy self)
    fileprivate mutating func readContent(
        of kind: MembershipMessage.Content.Kind
    ) throws(WireError) -> MembershipMessage.Content {
        switch kind {
        case .ping:
            .ping(sequence: try readUInt32())
        case .acknowledgement:
            .acknowledgement(
                sequence: try readUInt32(), view: try readFingerprint(),
                liveMemberCount: Int(try readUInt32()))
        case .pingRequest:
            .pingRequest(
                sequence: try readUInt32(), target: try readNodeID(), address: try readNodeAddress(),
                nackTimeout: .milliseconds(try readCount(of: "patience", maximum: 3_600_000)))
        case .relayedAcknowledgement:
            .relayedAcknowledgement(sequence: try readUInt32())
        case .negativeAcknowledgement:
            .negativeAcknowledgement(sequence: try readUInt32(), wasRefused: try readUInt8() == 1)
        case .gossip: .gossip
        case .pushPullRequest:
            .pushPullRequest(view: try readFingerprint(), parts: try readParts())
        case .pushPullReply:
            .pushPullReply(differing: try readPartSet())
        case .pushPullRemainder: .pushPullRemainder
        }
    }

    @_lifetime(self: copy self)
    private mutating func readFingerprint() throws(WireError) -> ViewFingerprint {
        ViewFingerprint(high: try readUInt64(), low: try readUInt64())
    }

    @_lifetime(self: copy self)
    private mutating func readPartSet() throws(WireError) -> PartSet {
        let partCount = Int(try readUInt16())
        guard partCount.nonzeroBitCount == 1, partCount <= MembershipMessage.maximumPartCount else {
            throw .invalidValue(field: "parts", value: UInt64(partCount))
        }
        return PartSet(partCount: partCount, words: try readWords(maximum: (partCount + 63) / 64))
    }

    @_lifetime(self: copy self)
    private mutating func readParts() throws(WireError) -> [UInt64] {
        let parts = try readWords(maximum: MembershipMessage.maximumPartCount)
        guard parts.isEmpty || parts.count.nonzeroBitCount == 1 else {
            throw .invalidValue(field: "parts", value: UInt64(parts.count))
        }
        return parts
    }

    @_lifetime(self: copy self)
    private mutating func readWords(maximum: Int) throws(WireError) -> [UInt64] {
        let count = try readCount(of: "words", maximum: maximum)
        var words: [UInt64] = []
        words.reserveCapacity(count)
        for _ in 0..<count { words.append(try readUInt64()) }
        return words
    }

    @_lifetime(self: copy self)
    private mutating func readIncarnation() throws(WireError) -> UInt64 {
        let incarnation = try readVariableInteger()
        guard incarnation <= Member.maximumIncarnation else {
            throw .limitExceeded(
                field: "incarnation", value: incarnation, maximum: Member.maximumIncarnation)
        }
        return incarnation
    }
}
