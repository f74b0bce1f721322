private import GridDeterminism
import GridReplication

// Commands that report and change when entries expire.
extension CommandTable {
    static func expire(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) throws(CommandError) -> KeyedCommand {
        try changeExpiry(request, unit: .seconds, after: client.now, at: client.now)
    }

    static func expireInMilliseconds(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) throws(CommandError) -> KeyedCommand {
        try changeExpiry(request, unit: .milliseconds, after: client.now, at: client.now)
    }

    static func expireAt(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) throws(CommandError) -> KeyedCommand {
        try changeExpiry(request, unit: .seconds, after: nil, at: client.now)
    }

    static func expireAtMilliseconds(
        _ request: RESPRequest, _ client: borrowing ClientState
    ) throws(CommandError) -> KeyedCommand {
        try changeExpiry(request, unit: .milliseconds, after: nil, at: client.now)
    }

    /// Sets the expiry of an existing key, or deletes the key if the time has passed; the reply is 1 in both cases.
    private static func changeExpiry(
        _ request: RESPRequest, unit: TimeUnit, after start: WallTime?, at now: WallTime
    ) throws(CommandError) -> KeyedCommand {
        let condition = request.count > 3 ? try expiryCondition(request) : .ifPresent
        guard let amount = request.integer(at: 2) else { throw .notAnInteger }
        guard let milliseconds = request.expiryMilliseconds(amount, unit: unit, after: start) else {
            throw .invalidExpiry(in: request)
        }
        let expiry = WallTime(milliseconds: UInt64(max(0, milliseconds)))
        return .change(
            UpdateRule(.keep, condition: condition, expiry: .requested(expiry, at: now)), then: .isApplied)
    }

    /// Parses `[NX | XX] [GT | LT]` into a condition on the key's current expiry.
    @inline(never)
    private static func expiryCondition(
        _ request: RESPRequest
    ) throws(CommandError) -> EntryUpdate.Condition {
        var (isAbsent, isPresent, isEarlier, isLater) = (false, false, false, false)
        for index in 3..<request.count {
            if request.isKeyword("NX", at: index) {
                isAbsent = true
            } else if request.isKeyword("XX", at: index) {
                isPresent = true
            } else if request.isKeyword("GT", at: index) {
                isEarlier = true
            } else if request.isKeyword("LT", at: index) {
                isLater = true
            } else {
                throw CommandError(
                    message: Array("ERR Unsupported option ".utf8)
                        + request.excerpt(at: index, maximumByteCount: 128))
            }
        }
        if isAbsent, isPresent || isEarlier || isLater {
            throw CommandError("ERR NX and XX, GT or LT options at the same time are not compatible")
        }
        if isEarlier, isLater {
            throw CommandError("ERR GT and LT options at the same time are not compatible")
        }
        if isAbsent { return .ifExpiry(.absent) }
        if isEarlier { return .ifExpiry(.earlier) }
        if isLater { return .ifExpiry(isPresent ? .presentAndLater : .later) }
        return isPresent ? .ifExpiry(.present) : .ifPresent
    }

    /// Removes the expiry, the configured default included.
    static func persist(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .change(UpdateRule(.keep, condition: .ifExpiry(.present)), then: .isApplied)
    }

    static func timeToLive(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .read(then: .expiry(ExpiryReply(unit: .seconds, now: client.now)))
    }

    static func timeToLiveInMilliseconds(_ request: RESPRequest, _ client: borrowing ClientState)
        -> KeyedCommand
    {
        .read(then: .expiry(ExpiryReply(unit: .milliseconds, now: client.now)))
    }

    static func expireTime(_ request: RESPRequest, _ client: borrowing ClientState) -> KeyedCommand {
        .read(then: .expiry(ExpiryReply(unit: .seconds, now: nil)))
    }

    static func expireTimeInMilliseconds(_ request: RESPRequest, _ client: borrowing ClientState)
        -> KeyedCommand
    {
        .read(then: .expiry(ExpiryReply(unit: .milliseconds, now: nil)))
    }

}
