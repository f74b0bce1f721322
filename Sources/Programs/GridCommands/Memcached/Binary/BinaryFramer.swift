/// Finds the requests of the binary protocol of memcached in the receive buffer of a ``RESPParser``.
///
/// A request has four arguments: the name of its command, which is written over the header, the key, the extras and the value. A
/// defect is found as soon as the header is there, and makes a request that is answered with a refusal; memory follows the bytes that
/// have arrived and are wanted, never a length that a client claims.
struct BinaryFramer: Sendable {
    /// The header of the latest request; `nil` unless the client speaks this protocol.
    private(set) var frame: BinaryFrame?
    private var isText = false
    /// How many bytes of a refused value are still to come.
    private var unwantedByteCount = 0

    var isDiscarding: Bool { unwantedByteCount > 0 }

    /// Whether the client speaks this protocol, given the next unread byte: the first one of a connection decides.
    mutating func takes(_ byte: UInt8) -> Bool {
        guard frame == nil, !isText else { return !isText }
        if byte == BinaryFrame.requestMagic { frame = BinaryFrame() } else { isText = true }
        return !isText
    }

    /// Reads on from `position`; returns whether `request` is complete.
    mutating func read(_ request: inout RESPRequest, at position: inout Int, within limits: RESPLimits)
        -> Bool
    {
        let discardedByteCount = min(unwantedByteCount, request.buffer.count - position)
        unwantedByteCount -= discardedByteCount
        position += discardedByteCount
        request.start = position
        guard position < request.buffer.count else { return false }
        guard request.buffer[position] == BinaryFrame.requestMagic else {
            return refuse(BinaryFrame(defect: .wrongMagic), &request, at: &position)
        }
        let body = position + BinaryFrame.headerByteCount
        guard body <= request.buffer.count else { return false }

        var frame = BinaryFrame(
            opcodeByte: request.buffer[position + 1],
            opaque: request.buffer.bigEndian(UInt32.self, at: position + 12),
            token: request.buffer.bigEndian(UInt64.self, at: position + 16))
        let key = body + Int(request.buffer[position + 4])
        let value = key + Int(request.buffer.bigEndian(UInt16.self, at: position + 2))
        let end = body + Int(request.buffer.bigEndian(UInt32.self, at: position + 8))
        let command = frame.opcode.command
        if end < value || !command.accepts(extras: key - body, key: value - key, value: end - value) {
            frame.defect = .wrongLengths
        } else if end - body > limits.maximumBulkByteCount {
            frame.defect = .bodyTooLong
        } else if end - value > min(limits.maximumKeptBulkByteCount, limits.maximumRequestByteCount) {
            frame.defect = .valueTooLong
        }
        if frame.defect?.endsConnection == true { return refuse(frame, &request, at: &position) }

        let keptEnd = frame.defect == nil && command != .unknown ? end : value
        guard keptEnd <= request.buffer.count else { return false }
        let name = position..<position + command.name.utf8.count
        request.buffer.replaceSubrange(name, with: command.name.utf8)
        for argument in [name, key..<value, body..<key, value..<keptEnd] {
            request.append(argument: argument)
        }
        (self.frame, position, unwantedByteCount) = (frame, keptEnd, end - keptEnd)
        return true
    }

    /// Makes a request of empty arguments in place of all that has arrived.
    private mutating func refuse(_ frame: BinaryFrame, _ request: inout RESPRequest, at position: inout Int)
        -> Bool
    {
        for _ in 0..<4 { request.append(argument: position..<position) }
        (self.frame, position) = (frame, request.buffer.count)
        return true
    }
}
