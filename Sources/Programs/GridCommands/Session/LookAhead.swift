import GridNode
import GridStore

/// Has the entries fetched from memory that the next requests of a client are likely to need, sixteen at a time.
struct LookAhead: Sendable {
    /// For how many of the next requests that has been done.
    private var foreseenCount = 0

    /// The parser is about to look for the next request.
    @inline(__always)
    mutating func advance(_ parser: borrowing RESPParser, in replica: Replica) {
        if parser.isDrained {
            foreseenCount = 0
        } else if parser.isBetweenRequests {
            if foreseenCount == 0 { fetch(in: parser.request.buffer, from: parser.position, replica) }
            foreseenCount = max(0, foreseenCount - 1)
        }
    }

    private mutating func fetch(in buffer: [UInt8], from start: Int, _ replica: Replica) {
        var fingerprints = InlineArray<16, KeyFingerprint>(repeating: .placeholder)
        var (count, position, key) = (0, start, 0..<0)
        while foreseenCount < fingerprints.count,
            PlainRequest.findLikelyKey(in: buffer.span, at: &position, into: &key)
        {
            foreseenCount += 1
            guard let fingerprint = replica.fingerprint(ofOwned: buffer.span.extracting(key)) else {
                continue
            }
            fingerprints[count] = fingerprint
            count += 1
        }
        if count > 1 { replica.prefetch(fingerprints.span.extracting(first: count)) }
    }
}
