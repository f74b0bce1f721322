/// Counts the replies in a stream of RESP that has no arrays.
struct ReplyCounter {
    private(set) var errorCount = 0
    private(set) var firstError: String?
    private var line: [UInt8] = []
    /// How many bytes of a bulk string are still to come.
    private var remainingByteCount = 0

    /// Returns how many replies end within `bytes`.
    mutating func count(in bytes: Span<UInt8>) -> Int {
        var (position, count) = (0, 0)
        while position < bytes.count {
            guard remainingByteCount == 0 else {
                let skipped = min(remainingByteCount, bytes.count - position)
                (position, remainingByteCount) = (position + skipped, remainingByteCount - skipped)
                if remainingByteCount == 0 { count += 1 }
                continue
            }
            line.append(bytes[position])
            position += 1
            guard line.last == UInt8(ascii: "\n") else { continue }
            endLine()
            if remainingByteCount == 0 { count += 1 }
        }
        return count
    }

    private mutating func endLine() {
        defer { line.removeAll(keepingCapacity: true) }
        if line[0] == UInt8(ascii: "-") {
            errorCount += 1
            firstError = firstError ?? String(decoding: line.dropLast(2), as: UTF8.self)
        } else if line[0] == UInt8(ascii: "$"), line[1] != UInt8(ascii: "-") {
            remainingByteCount =
                line.dropFirst().dropLast(2).reduce(0) { $0 * 10 + Int($1 - UInt8(ascii: "0")) } + 2
        }
    }
}
