import GridCollections
import GridCommands

/// Has each host answer a client of memcached's binary protocol, whose first byte is given so that no input is text.
func serveBinaryFrames(_ bytes: Span<UInt8>, at hosts: [ClientHost]) {
    let stream = [0x80] + [UInt8](copying: bytes)
    let whole = requests(in: stream, pieceByteCount: stream.count)
    precondition(requests(in: stream, pieceByteCount: 5) == whole, "it matters how a stream is cut")
    for host in hosts { requireFrames(in: host.serve(stream.span)) }
}

/// The arguments of the requests before the first damaged one, which has no name; short limits make refusals common.
private func requests(in stream: [UInt8], pieceByteCount: Int) -> [[[UInt8]]] {
    var parser = RESPParser(
        limits: RESPLimits(maximumBulkByteCount: 1_000, maximumKeptBulkByteCount: 20), dialect: .memcached)
    var requests: [[[UInt8]]] = []
    for start in stride(from: 0, to: stream.count, by: pieceByteCount) {
        parser.receive(stream.span.extracting(start..<min(start + pieceByteCount, stream.count)))
        // Damage to a binary stream is a request, never an error.
        while (try? parser.nextRequest()) == true {
            guard !parser.request.bytes(at: 0).isEmpty else { return requests }
            requests.append(parser.request.bytes(from: 0))
        }
        precondition(parser.bufferedByteCount <= 24 + 1_000, "\(parser.bufferedByteCount) bytes are kept")
    }
    return requests
}

/// Requires that the output is whole replies, and nothing between them.
private func requireFrames(in output: [UInt8]) {
    var rest = output[...]
    while !rest.isEmpty {
        precondition(
            rest.count >= 24 && rest.first == 0x81, "a reply has no header: \(Array(rest.prefix(24)))")
        let byteCount = 24 + rest.dropFirst(8).prefix(4).reduce(0) { $0 << 8 | Int($1) }
        precondition(byteCount <= rest.count, "a reply of \(byteCount) bytes has only \(rest.count)")
        rest = rest.dropFirst(byteCount)
    }
}
