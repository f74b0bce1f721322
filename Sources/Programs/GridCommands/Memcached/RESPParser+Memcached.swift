private import GridCollections

/// Requests of the memcached protocol: words in a line, and for some commands a block of data behind it.
///
/// Source: memcached, "protocol.txt".
extension RESPParser {
    /// Splits the line between the read position and `end` at its spaces.
    mutating func splitMemcachedLine(endingAt end: Int) throws(RESPProtocolError) {
        var end = end
        if end > position, request.buffer[end - 1] == UInt8(ascii: "\r") { end -= 1 }
        var start = position
        for index in position...end where index == end || request.buffer[index] == UInt8(ascii: " ") {
            guard request.count <= limits.maximumArgumentCount else { throw .invalidMultibulkLength }
            if index > start { request.append(argument: start..<index) }
            start = index + 1
        }
    }

    /// How many bytes of data follow the line that was read; `nil` when there is no block.
    var memcachedDataByteCount: Int? {
        guard request.count > 0 else { return nil }
        let place: Int
        if ["SET", "ADD", "REPLACE", "APPEND", "PREPEND", "CAS"].contains(where: {
            request.isKeyword($0, at: 0)
        }) {
            place = 4
        } else if request.isKeyword("MS", at: 0) {
            place = 2
        } else {
            return nil
        }
        // A `cas` without its token is invalid, so the data that follows is parsed as the next command.
        let wordCount = place + (request.isKeyword("CAS", at: 0) ? 2 : 1)
        guard request.count >= wordCount, let count = request.integer(at: place), count >= 0 else {
            return nil
        }
        return Int(count)
    }
}
