import GridDocument

/// A reply in version 2 of the Redis protocol.
enum RedisReply: Equatable {
    case null
    case integer(Int64)
    /// A simple or a bulk string.
    case string([UInt8])
    /// A bulk string above the limit of the connection; it was skipped.
    case oversized
    case error(String)
    case array([RedisReply])

    var items: [RedisReply] { if case .array(let items) = self { items } else { [] } }

    var bytes: [UInt8]? { if case .string(let bytes) = self { bytes } else { nil } }

    var text: String? {
        if case .string(let bytes) = self { String(decoding: bytes, as: UTF8.self) } else { nil }
    }

    /// The first word of an error, such as `BUSYKEY`.
    var errorCode: Substring? { if case .error(let text) = self { text.prefix { $0 != " " } } else { nil } }

    /// Whether it is an error after which the same command may succeed.
    ///
    /// After `TIMEOUT` a `RESTORE` may have been applied; repeating it is harmless.
    var isTemporaryError: Bool {
        ["TRYAGAIN", "CLUSTERDOWN", "LOADING", "BUSY", "TIMEOUT"].contains(errorCode ?? "")
    }

    /// For a message about a reply that was not expected.
    var quotation: String {
        if case .error(let text) = self {
            JSONText.quoted(String(text.prefix(300)))
        } else {
            "an unexpected reply"
        }
    }
}
