import GridDeterminism

/// A command that has found nothing, and tries again whenever one of its keys may have changed.
struct Blocking: Sendable {
    let keys: [[UInt8]]
    /// `nil` when it waits for ever.
    let end: WallTime?
    let attempt: @Sendable (inout ClientState) -> CommandOutcome
    private let isNullArray: Bool

    init(
        on keys: [[UInt8]], until end: WallTime?, isNullArray: Bool,
        _ attempt: @escaping @Sendable (inout ClientState) -> CommandOutcome
    ) {
        self.keys = keys
        self.end = end
        self.isNullArray = isNullArray
        self.attempt = attempt
    }

    /// Reads a timeout in seconds, of which 0 is none.
    static func end(_ request: RESPRequest, at index: Int, after now: WallTime) throws(CommandError)
        -> WallTime?
    {
        guard let seconds = request.decimal(at: index) else {
            throw CommandError("ERR timeout is not a float or out of range")
        }
        guard seconds >= 0 else { throw CommandError("ERR timeout is negative") }
        let milliseconds = (seconds * 1_000).rounded(.up)
        guard milliseconds < Double(Int64.max / 2) else { throw CommandError("ERR timeout is out of range") }
        return milliseconds == 0 || milliseconds > 1e14 ? nil : now + .milliseconds(Int64(milliseconds))
    }

    /// Writes the reply of a command that may not wait, because it is a part of a transaction or a script.
    func writeNothing(to reply: inout RESPWriter) {
        if isNullArray { reply.writeNullArray() } else { reply.writeNull() }
    }
}
