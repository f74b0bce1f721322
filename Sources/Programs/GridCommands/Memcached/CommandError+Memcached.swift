extension CommandError {
    static var itemTooLong: CommandError { CommandError("SERVER_ERROR object too large for cache") }

    static var itemNotNumeric: CommandError {
        CommandError("CLIENT_ERROR cannot increment or decrement non-numeric value")
    }

    static var itemUnsettled: CommandError {
        CommandError("SERVER_ERROR the owners disagree about this item; nothing was done, try again later")
    }

    /// The error as a line of the memcached text protocol; errors in Redis wording are translated.
    var memcachedLine: String {
        let text = String(decoding: message, as: UTF8.self)
        if text.hasPrefix("CLIENT_ERROR ") || text.hasPrefix("SERVER_ERROR ") { return text }
        if text.hasPrefix("ERR unknown command") || text.hasPrefix("ERR wrong number") { return "ERROR" }
        if text.hasPrefix("ERR string exceeds") { return CommandError.itemTooLong.memcachedLine }
        if text.hasPrefix("OOM ") { return "SERVER_ERROR out of memory storing object" }
        if text.hasPrefix("ERR Protocol error") { return "CLIENT_ERROR bad data chunk" }
        return "SERVER_ERROR " + text.trimmingPrefix("ERR ")
    }

    /// The same for the binary protocol.
    var binaryStatus: BinaryStatus {
        if self == .itemNotNumeric { return .notNumeric }
        if self == .itemUnsettled { return .busy }
        if memcachedLine == CommandError.itemTooLong.memcachedLine { return .tooLarge }
        if message.starts(with: "ERR invalid key".utf8) { return .invalidArguments }
        return switch String(decoding: message.prefix { $0 != UInt8(ascii: " ") }, as: UTF8.self) {
        case "CLIENT_ERROR": .invalidArguments
        case "NOAUTH", "NOPERM", "WRONGPASS": .authenticationError
        case "OOM": .outOfMemory
        case "BUSY": .busy
        case "LOADING", "TRYAGAIN", "CLUSTERDOWN": .temporaryFailure
        default: .internalError
        }
    }
}
