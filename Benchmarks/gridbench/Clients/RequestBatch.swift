import GridCommandLine

#if canImport(Glibc)
    import Glibc
#else
    import Darwin
#endif

/// Requests that a client sends to one server at once, and the replies that they must get.
struct RequestBatch {
    private static let quotedByteCount = 100

    /// An index into ``Routing/ports``.
    let server: Int
    private(set) var requestCount = 0
    private(set) var requests: [UInt8] = []
    private(set) var replies: [UInt8] = []

    init(server: Int) { self.server = server }

    mutating func append(_ operation: ClientOperation, keys: [String], in form: RequestForm) {
        requestCount += 1
        requests += form.request(operation, keys: keys)
        replies += form.reply(to: operation, keys: keys)
    }

    /// Throws unless `received` continues the replies at `offset`.
    func check(_ received: ArraySlice<UInt8>, at offset: Int) throws(CommandProblem) {
        let expected = replies.dropFirst(offset).prefix(received.count)
        // Both slices outlive the call, and have that many bytes.
        let isEqual = unsafe received.withUnsafeBytes { received in
            unsafe expected.withUnsafeBytes { expected in
                guard received.count == expected.count, let left = received.baseAddress,
                    let right = expected.baseAddress
                else { return false }
                return unsafe memcmp(left, right, received.count) == 0
            }
        }
        if isEqual { return }
        var matchCount = 0
        for (byte, pattern) in zip(received, expected) {
            let isDigit = (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(byte)
            guard byte == pattern || pattern == RequestForm.anyDigit && isDigit else { break }
            matchCount += 1
        }
        guard matchCount < received.count else { return }
        let lineStart = received.prefix(matchCount).lastIndex(of: UInt8(ascii: "\n")).map { $0 + 1 }
        let skippedCount = (lineStart ?? received.startIndex) - received.startIndex
        let (found, wanted) = (received.dropFirst(skippedCount), replies.dropFirst(offset + skippedCount))
        throw CommandProblem(
            message: "the server replied '\(Self.line(of: found))', not '\(Self.line(of: wanted))'")
    }

    private static func line(of bytes: ArraySlice<UInt8>) -> String {
        String(decoding: bytes.prefix(quotedByteCount).prefix { $0 != UInt8(ascii: "\r") }, as: UTF8.self)
    }
}
