import GridDeterminism
import GridStore

/// What a blocked command waits for: an element under one of these keys.
package struct Awaited: Hashable, Sendable {
    package let keys: [[UInt8]]
    let kind: CollectionKind

    /// One value for each distinct key.
    package var each: [Awaited] { Set(keys).map { Awaited(keys: [$0], kind: kind) } }
}

/// A command that has found nothing, and tries again whenever one of its keys may have changed.
struct Blocking: Sendable {
    let awaited: Awaited
    /// `nil` when it waits for ever.
    let end: WallTime?
    let attempt: @Sendable (inout ClientState) -> CommandOutcome
    private let isNullArray: Bool

    init(
        for awaited: Awaited, until end: WallTime?, isNullArray: Bool,
        _ attempt: @escaping @Sendable (inout ClientState) -> CommandOutcome
    ) {
        self.awaited = awaited
        self.end = end
        self.isNullArray = isNullArray
        self.attempt = attempt
    }

    /// Reads a timeout in seconds and returns the deadline; `nil`, as for a timeout of 0, means waiting forever.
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
