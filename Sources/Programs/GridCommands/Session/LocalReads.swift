package import GridReplication

/// Counts the values that a session reads from the store itself, because its command may hold them while it waits for other members.
package struct LocalReads: Sendable {
    private var commandNumber: UInt64 = 0
    private var byteCount = 0

    mutating func note(_ answer: CacheAnswer, to request: CacheRequest, ofCommand number: UInt64) {
        byteCount = take(ofCommand: number) + answer.valueByteCount * request.copyCount
        commandNumber = number
    }

    /// Returns the bytes that were noted for this command since the last call.
    package mutating func take(ofCommand number: UInt64) -> Int {
        defer { byteCount = 0 }
        return number == commandNumber ? byteCount : 0
    }
}

extension CacheRequest {
    /// How many times the answer counts; a command such as `SUNIONSTORE` holds a collection in several forms at once.
    package var copyCount: Int {
        if case .update(let update, _) = self, update.isRead { 4 } else { 1 }
    }
}
