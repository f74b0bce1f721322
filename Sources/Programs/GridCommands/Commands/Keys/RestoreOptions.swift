import GridDeterminism
import GridStore

/// What may follow the payload of `RESTORE`.
///
/// `IDLETIME` and `FREQ` are checked, and have no effect.
struct RestoreOptions {
    private(set) var replaces = false
    /// From `TAGS`, which takes the third item of the reply to `TAG.DUMP`.
    private(set) var label: EntryLabel?
    private var isExpiryAbsolute = false

    init(_ request: RESPRequest) throws(CommandError) {
        var (index, hasIdleTime, hasFrequency) = (4, false, false)
        while index < request.count {
            let hasArgument = index + 1 < request.count
            if request.isKeyword("REPLACE", at: index) {
                replaces = true
            } else if request.isKeyword("ABSTTL", at: index) {
                isExpiryAbsolute = true
            } else if request.isKeyword("IDLETIME", at: index), hasArgument, !hasFrequency {
                (index, hasIdleTime) = (index + 1, true)
                guard let seconds = request.integer(at: index) else { throw .notAnInteger }
                guard seconds >= 0 else { throw CommandError("ERR Invalid IDLETIME value, must be >= 0") }
            } else if request.isKeyword("FREQ", at: index), hasArgument, !hasIdleTime {
                (index, hasFrequency) = (index + 1, true)
                guard let frequency = request.integer(at: index) else { throw .notAnInteger }
                guard (0...255).contains(frequency) else {
                    throw CommandError("ERR Invalid FREQ value, must be >= 0 and <= 255")
                }
            } else if request.isKeyword("TAGS", at: index), hasArgument {
                index += 1
                let bytes = request.bytes(at: index)
                guard EntryLabel.byteCount(beginning: bytes.span) == bytes.count else {
                    throw CommandError("ERR TAGS takes the third item of the reply to TAG.DUMP")
                }
                label = EntryLabel(beginning: bytes.span)?.portable
            } else {
                throw .syntax
            }
            index += 1
        }
    }

    /// `nil` for a TTL of 0.
    func expiry(of request: RESPRequest, at now: WallTime) throws(CommandError) -> WallTime? {
        guard let milliseconds = request.integer(at: 2) else { throw .notAnInteger }
        guard milliseconds >= 0 else { throw CommandError("ERR Invalid TTL value, must be >= 0") }
        guard milliseconds > 0 else { return nil }
        return WallTime(milliseconds: UInt64(milliseconds) + (isExpiryAbsolute ? 0 : now.milliseconds))
    }
}
